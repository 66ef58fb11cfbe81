package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.commons.io.output.TeeOutputStream;
import skep.shell.kit.Console;
import skep.shell.kit.Console.Keyboard;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.tui.live.Dashboard;
import skep.tui.live.Dashboard.CommandRunner.Dialog;

/// The console of one command in the dashboard. Its output and its questions go to a dialog, in the
/// order in which a terminal would show them.
final class DashConsole implements Keyboard {
  private final Dialog dialog;
  private final Lines lines = new Lines();

  private DashConsole(Dialog dialog) {
    this.dialog = dialog;
  }

  static Dashboard.CommandRunner.Outcome run(
      ToIntFunction<Console> command, Map<String, String> environment, Dialog dialog) {
    var console = new DashConsole(dialog);
    try {
      return captured(command, environment, console, console.lines);
    } finally {
      console.lines.send();
    }
  }

  /// Nobody can be asked.
  static Dashboard.CommandRunner.Outcome run(
      ToIntFunction<Console> command, Map<String, String> environment) {
    return captured(command, environment, Keyboard.NOBODY, OutputStream.nullOutputStream());
  }

  private static Dashboard.CommandRunner.Outcome captured(
      ToIntFunction<Console> command,
      Map<String, String> environment,
      Keyboard keyboard,
      OutputStream both) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int exit =
        command.applyAsInt(
            new Console(
                new PrintStream(new TeeOutputStream(out, both), false, UTF_8),
                new PrintStream(new TeeOutputStream(err, both), false, UTF_8),
                false,
                environment,
                keyboard));
    return new Dashboard.CommandRunner.Outcome(exit, out.toString(UTF_8), err.toString(UTF_8));
  }

  @Override
  public boolean isAttended() {
    return true;
  }

  @Override
  public String line(String prompt) {
    return ask(prompt, false);
  }

  @Override
  public char[] secret(String prompt) {
    return ask(prompt, true).toCharArray();
  }

  private String ask(String prompt, boolean isSecret) {
    lines.send();
    return dialog
        .ask(prompt, isSecret)
        .orElseThrow(() -> new UserError(Exit.INTERRUPTED, "interrupted", ""));
  }

  /// Passes on whole lines, so that no character is split.
  private final class Lines extends OutputStream {
    private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

    @Override
    public void write(int octet) {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) {
      int whole = length;
      while (whole > 0 && bytes[from + whole - 1] != '\n') {
        whole--;
      }
      if (whole > 0) {
        pending.write(bytes, from, whole);
        send();
      }
      pending.write(bytes, from + whole, length - whole);
    }

    synchronized void send() {
      if (pending.size() > 0) {
        dialog.printed(pending.toString(UTF_8).lines().toList());
        pending.reset();
      }
    }
  }
}
