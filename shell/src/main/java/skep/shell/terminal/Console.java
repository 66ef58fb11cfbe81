package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.Optional;
import skep.health.DifferenceText;
import skep.health.SafeText;

/// Input and output of a command. What is *printed* to `out` and `err` cannot change the terminal
/// (`SafeText`); what is *written* as bytes arrives as it is.
///
/// @param isTerminal whether `out` is a terminal: only then may it be redrawn
/// @param environment of the process
/// @param keyboard the one to ask
/// @param pager for long output of commands that read
/// @param table present while a rollout is shown as a table, see [LiveTable#around]
/// @param showsBuilds whether the output of a build that succeeds is shown
/// @param isForPerson whether a person reads the output, on a terminal or in the dashboard. Any
///   other output keeps its released wording, because programs may read it
public record Console(
    PrintStream out,
    PrintStream err,
    boolean isTerminal,
    Map<String, String> environment,
    Keyboard keyboard,
    Pager pager,
    Optional<LiveTable> table,
    boolean showsBuilds,
    boolean isForPerson) {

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
    this(
        out,
        err,
        isTerminal,
        environment,
        keyboard,
        pager,
        Optional.empty(),
        isTerminal,
        isTerminal);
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
    return new Console(
        out, err, isTerminal, environment, keyboard, pager, table, showsBuilds, isForPerson);
  }

  /// The same streams with another keyboard, and without a pager or a table.
  public Console with(Keyboard other) {
    return copy(err, environment, other, Pager.NONE);
  }

  /// The same streams with another environment, and without a table.
  public Console withEnvironment(Map<String, String> other) {
    return copy(err, other, keyboard, pager);
  }

  /// The same console with another stream for errors, and without a table.
  public Console withErr(PrintStream other) {
    return copy(other, environment, keyboard, pager);
  }

  private Console copy(
      PrintStream errors, Map<String, String> variables, Keyboard keys, Pager pages) {
    return new Console(
        out, errors, isTerminal, variables, keys, pages, Optional.empty(), isTerminal, isForPerson);
  }

  /// The same console for a person who reads it without a terminal.
  public Console forPerson() {
    return new Console(
        out, err, isTerminal, environment, keyboard, pager, table, showsBuilds, true);
  }

  /// The terminal's width in columns, or 0 if there is no terminal or its width is unknown.
  public int width() {
    if (!isTerminal) {
      return 0;
    }
    try {
      return Integer.parseInt(environment.getOrDefault("COLUMNS", ""));
    } catch (NumberFormatException _) {
      return environment.containsKey("TERM")
          ? RawTerminal.size().map(RawTerminal.Size::columns).orElse(0)
          : 0;
    }
  }

  public boolean hasColours() {
    return isTerminal && Terminals.hasColours(environment);
  }

  /// A line of a [DifferenceText] for the reader of this console.
  public String difference(String line) {
    return isForPerson ? DifferenceText.withoutDigests(line) : line;
  }

  /// Sends the warnings of every console with this `out` to `target`, or with an empty one to their
  /// own `err` again. The connection got its console before a table began, and the table's next
  /// frame would draw over its notes.
  void divertWarnings(Optional<PrintStream> target) {
    ((SafePrintStream) out).warnings = target;
  }

  Console with(LiveTable live, PrintStream outAbove, PrintStream errAbove) {
    return new Console(
        outAbove, errAbove, true, environment, keyboard, pager, Optional.of(live), true, true);
  }

  /// The same console with a line for each change and all output of builds. Nothing is redrawn.
  public Console plain() {
    return new Console(
        out, err, false, environment, keyboard, pager, Optional.empty(), true, false);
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
    var target = ((SafePrintStream) out).warnings.orElse(err);
    target.print(text + '\n');
    target.flush();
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

    /// Asks a question whose default is no. `y` and `yes` agree, in either case.
    default boolean confirms(String prompt) {
      return line(prompt).strip().matches("(?i)y|yes");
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

    /// The standard input for a command in a container. The caller does not close it.
    default InputStream input() {
      return InputStream.nullInputStream();
    }
  }

  /// A print stream for people: control characters in what is printed become visible escapes. Bytes
  /// are written as they are: output of containers, backups, skep's own control sequences.
  static final class SafePrintStream extends PrintStream {
    private volatile Optional<PrintStream> warnings = Optional.empty();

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
