package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.kit.Console;
import skep.shell.kit.Console.Keyboard;
import skep.tui.live.Dashboard;
import skep.tui.live.Dashboard.CommandRunner.Dialog;

/// The console of one command in the dashboard. Its output and its questions go to a dialog, in the
/// order in which a terminal would show them.
final class DashConsole implements Keyboard {
  private final Dialog dialog;
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

  private DashConsole(Dialog dialog) {
    this.dialog = dialog;
  }

  static Dashboard.CommandRunner.Outcome run(
      ToIntFunction<Console> command, Map<String, String> environment, Dialog dialog) {
    var console = new DashConsole(dialog);
    try {
      return captured(command, environment, console, console::printed);
    } finally {
      console.send();
    }
  }

  /// Nobody can be asked.
  static Dashboard.CommandRunner.Outcome run(
      ToIntFunction<Console> command, Map<String, String> environment) {
    return captured(command, environment, Keyboard.NOBODY, _ -> {});
  }

  private static Dashboard.CommandRunner.Outcome captured(
      ToIntFunction<Console> command,
      Map<String, String> environment,
      Keyboard keyboard,
      Consumer<byte[]> both) {
    var out = new Kept(both);
    var err = new Kept(both);
    int exit =
        command.applyAsInt(
            new Console(
                    new PrintStream(out, false, UTF_8),
                    new PrintStream(err, false, UTF_8),
                    false,
                    environment,
                    keyboard)
                .forPerson());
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
    send();
    return dialog
        .ask(prompt, isSecret)
        .orElseThrow(() -> new UserError(Exit.INTERRUPTED, "interrupted", ""));
  }

  /// Passes on whole lines, so that no character is split.
  private synchronized void printed(byte[] bytes) {
    int whole = bytes.length;
    while (whole > 0 && bytes[whole - 1] != '\n') {
      whole--;
    }
    if (whole > 0) {
      pending.write(bytes, 0, whole);
      send();
    }
    pending.write(bytes, whole, bytes.length - whole);
  }

  private synchronized void send() {
    if (pending.size() > 0) {
      dialog.printed(pending.toString(UTF_8).lines().toList());
      pending.reset();
    }
  }

  /// Keeps what is written, and passes it on.
  private static final class Kept extends ByteArrayOutputStream {
    private final Consumer<byte[]> next;

    Kept(Consumer<byte[]> next) {
      this.next = next;
    }

    @Override
    public synchronized void write(int octet) {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) {
      super.write(bytes, from, length);
      next.accept(Arrays.copyOfRange(bytes, from, from + length));
    }
  }
}
