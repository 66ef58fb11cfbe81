package skep.shell.service;

import static skep.shell.command.Command.Option.flag;

import java.io.IOException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.terminal.Console;
import skep.shell.terminal.Terminals;

/// Whether the command of `exec` or `run` gets the input and a terminal.
record ExecStreams(boolean hasInput, boolean isTty) {
  static final Option INTERACTIVE =
      flag("--interactive", "-i", "Send standard input to the command");
  static final Option NO_TTY = flag("--no-tty", "-T", "Send standard input, without a terminal");
  static final Option TTY =
      flag(
          "--tty",
          "-t",
          "Give the command a terminal (on a terminal, -it is the default for a command without arguments)");

  static ExecStreams of(Arguments arguments, Console console) {
    boolean isAttended = console.isTerminal() && console.keyboard().isAttended();
    return of(
        arguments,
        console.isTerminal(),
        isAttended && Terminals.isTerminal(2) && Terminals.isForeground());
  }

  /// Input is not sent unasked, because it may belong to a `while read` loop around skep.
  ///
  /// @param isTerminal whether the output is a terminal
  /// @param ownsTerminal whether all three streams are the terminal, with skep in its foreground
  static ExecStreams of(Arguments arguments, boolean isTerminal, boolean ownsTerminal) {
    if (Stream.of(INTERACTIVE, NO_TTY, TTY).map(Option::name).noneMatch(arguments::has)) {
      boolean isShell = ownsTerminal && ServiceExec.command(arguments.positionals()).size() == 1;
      return new ExecStreams(isShell, isShell);
    }
    boolean isTty = arguments.isOn(TTY.name());
    if (isTty && arguments.isOn(NO_TTY.name())) {
      throw UserError.usage("-T and -t exclude each other", "use -T for data, or -it to type");
    }
    boolean hasInput =
        arguments.isOn((arguments.has(INTERACTIVE.name()) ? INTERACTIVE : NO_TTY).name());
    if (hasInput && isTty && !isTerminal) {
      throw UserError.usage(
          "the input device is not a TTY", "leave out --tty, or run it in a terminal");
    }
    return new ExecStreams(hasInput, isTty);
  }

  /// Runs the command, and warns once if input is waiting that the command does not get. It checks
  /// again at the end, because a slow producer may have written nothing at the start.
  ///
  /// @throws UserError if the input is a file that nothing has read yet. Such a file belongs to no
  ///   loop around skep, and a restore would succeed without its dump
  Exit watching(Console console, Supplier<Exit> command) {
    if (!hasInput && Terminals.isUnreadFile(console.keyboard().input())) {
      throw UserError.usage(
          "standard input is a file, which the command would not get",
          "-T sends it, and </dev/null runs the command without it");
    }
    boolean isSettled = hasInput || warnOfInput(console);
    try {
      return command.get();
    } finally {
      if (!isSettled) {
        warnOfInput(console);
      }
    }
  }

  private static boolean warnOfInput(Console console) {
    var in = console.keyboard().input();
    try {
      if (in.available() == 0 || Terminals.isTyped(in)) {
        return false;
      }
    } catch (IOException _) {
      return false;
    }
    console.warn(
        "warning: the command does not get standard input; -T sends it, and </dev/null hides this warning");
    return true;
  }
}
