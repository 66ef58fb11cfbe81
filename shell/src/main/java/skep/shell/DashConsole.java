package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.commons.io.output.TeeOutputStream;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.tui.live.Dashboard;
import skep.tui.live.Dashboard.CommandRunner.Dialog;

/// The console of one command in the dashboard. Its output and its questions go to a dialog, in the
/// order in which a terminal would show them.
final class DashConsole extends OutputStream implements Keyboard {
  private final Consumer<List<String>> output;
  private final BiFunction<String, Boolean, Optional<String>> questions;
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

  private DashConsole(
      Consumer<List<String>> output, BiFunction<String, Boolean, Optional<String>> questions) {
    this.output = output;
    this.questions = questions;
  }

  /// @param afterAnswer throws if the command must not go on
  static Dashboard.CommandRunner.Outcome run(
      ToIntFunction<Console> command,
      Map<String, String> environment,
      Dialog dialog,
      Runnable afterAnswer) {
    var console =
        new DashConsole(
            dialog::printed,
            (prompt, isSecret) -> {
              var answer = dialog.ask(prompt, isSecret);
              afterAnswer.run();
              return answer;
            });
    try {
      return captured(command, environment, console, console);
    } finally {
      console.send();
    }
  }

  /// Keeps nothing of the output, which may never end. Nobody can be asked.
  static int stream(
      ToIntFunction<Console> command,
      Map<String, String> environment,
      Consumer<List<String>> output) {
    var lines = new DashConsole(output, (_, _) -> Optional.empty());
    var both = new PrintStream(lines, false, UTF_8);
    return command.applyAsInt(
        new Console(both, both, false, environment, Keyboard.NOBODY).forPerson());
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
    var toOut = new PrintStream(new TeeOutputStream(out, both), false, UTF_8);
    var toErr = new PrintStream(new TeeOutputStream(err, both), false, UTF_8);
    int exit =
        command.applyAsInt(new Console(toOut, toErr, false, environment, keyboard).forPerson());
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
    return questions
        .apply(prompt, isSecret)
        .orElseThrow(() -> new UserError(Exit.INTERRUPTED, "interrupted", ""));
  }

  @Override
  public void write(int octet) {
    write(new byte[] {(byte) octet}, 0, 1);
  }

  /// Passes on whole lines, so that no character is split.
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

  private synchronized void send() {
    if (pending.size() > 0) {
      output.accept(pending.toString(UTF_8).lines().toList());
      pending.reset();
    }
  }
}
