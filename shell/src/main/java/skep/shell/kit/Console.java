package skep.shell.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.util.Map;
import java.util.Optional;
import skep.view.SafeText;

/// Input and output of a command. What is *printed* to `out` and `err` cannot change the terminal
/// (`SafeText`); what is *written* as bytes arrives as it is.
///
/// @param isTerminal whether `out` is a terminal: only then may it be redrawn
/// @param environment of the process
/// @param keyboard the one to ask
/// @param pager for long output of commands that read
/// @param table present while a rollout is shown as a table, see [LiveTable#around]
/// @param showsBuilds whether the output of a build that succeeds is shown
public record Console(
    PrintStream out,
    PrintStream err,
    boolean isTerminal,
    Map<String, String> environment,
    Keyboard keyboard,
    Pager pager,
    Optional<LiveTable> table,
    boolean showsBuilds) {

  public Console {
    out = SafePrintStream.of(out);
    err = SafePrintStream.of(err);
  }

  /// Without a table.
  public Console(
      PrintStream out,
      PrintStream err,
      boolean isTerminal,
      Map<String, String> environment,
      Keyboard keyboard,
      Pager pager) {
    this(out, err, isTerminal, environment, keyboard, pager, Optional.empty(), isTerminal);
  }

  /// Without a pager.
  public Console(
      PrintStream out,
      PrintStream err,
      boolean isTerminal,
      Map<String, String> environment,
      Keyboard keyboard) {
    this(out, err, isTerminal, environment, keyboard, Pager.NONE);
  }

  public Console with(Pager pager) {
    return new Console(out, err, isTerminal, environment, keyboard, pager, table, showsBuilds);
  }

  /// The same streams with another keyboard, and without a pager or a table.
  public Console with(Keyboard other) {
    return new Console(out, err, isTerminal, environment, other);
  }

  /// The same streams with another environment, and without a table.
  public Console withEnvironment(Map<String, String> other) {
    return new Console(out, err, isTerminal, other, keyboard, pager);
  }

  Console with(LiveTable live, PrintStream outAbove, PrintStream errAbove) {
    return new Console(
        outAbove, errAbove, true, environment, keyboard, pager, Optional.of(live), true);
  }

  /// The same console with a line for each change and all output of builds. Nothing is redrawn.
  public Console plain() {
    return new Console(out, err, false, environment, keyboard, pager, Optional.empty(), true);
  }

  /// Prints what a program may read, such as the output of a template: unchanged, unless a person
  /// looks at it.
  public void data(String text) {
    if (isTerminal) {
      out.print(text);
    } else {
      raw(out, text);
    }
  }

  /// Writes text with control sequences in it. Whatever else is in the text must be safe already.
  public static void raw(PrintStream to, String text) {
    to.writeBytes(text.getBytes(UTF_8));
  }

  /// Prints and ends the line.
  public void line(String text) {
    out.print(text);
    out.print('\n');
  }

  /// Says something on stderr at once.
  public void warn(String text) {
    out.flush();
    err.print(text);
    err.print('\n');
    err.flush();
  }

  /// The user's input. By default there is none.
  public interface Keyboard {
    Keyboard NOBODY = new Keyboard() {};

    /// Whether a user can answer.
    default boolean isAttended() {
      return false;
    }

    /// Whether a user can type a password, or a [#line] that goes with it. That also works while
    /// input or output is redirected.
    default boolean canAskSecret() {
      return isAttended();
    }

    /// Asks and waits.
    ///
    /// @return the line typed, without its end; empty at the end of input
    default String line(String prompt) {
      return "";
    }

    /// The same without showing what is typed.
    default char[] secret(String prompt) {
      return new char[0];
    }

    /// The first line of what a program or a file sends instead of a person; empty when there is
    /// none.
    default String piped() {
      return "";
    }

    /// All lines of it, up to 64 KiB.
    default String pipedText() {
      return piped();
    }
  }

  /// A print stream for people: control characters in what is printed become visible escapes. Bytes
  /// are written as they are: output of containers, backups, skep's own control sequences.
  static final class SafePrintStream extends PrintStream {
    private SafePrintStream(PrintStream out) {
      super(out, false, UTF_8);
    }

    static PrintStream of(PrintStream out) {
      return out instanceof SafePrintStream ? out : new SafePrintStream(out);
    }

    @Override
    public void print(char c) {
      print(String.valueOf(c));
    }

    @Override
    public void print(char[] text) {
      print(String.valueOf(text));
    }

    @Override
    public void print(Object object) {
      print(String.valueOf(object));
    }

    @Override
    public void print(String text) {
      super.print(SafeText.of(String.valueOf(text)));
    }
  }
}
