package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FileReader;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.base.Subprocess;

/// The process's terminal while another program has it: every key goes to that program, Ctrl-C too.
/// `stty` does it, which every Unix has. Closing it puts the terminal back as it was.
public final class RawTerminal implements AutoCloseable {

  private static final File TERMINAL = new File("/dev/tty");

  private final String before;
  private final Thread hook;

  /// @param rows and `columns`: at least 1
  public record Size(int rows, int columns) {}

  private RawTerminal(String before) {
    this.before = before;
    this.hook = new Thread(this::restore, "skep-terminal");
  }

  /// Empty when there is no terminal to have.
  public static Optional<RawTerminal> open() {
    return open("raw", "-echo");
  }

  public static boolean exists() {
    return stty("-g").isPresent();
  }

  /// Asks at the terminal whatever the standard streams are, and does not show what is typed.
  ///
  /// @return empty without a terminal
  public static Optional<char[]> readSecret(String prompt) {
    return ask(prompt, "-echo", "echonl").map(String::toCharArray);
  }

  /// The same, but shows what is typed.
  public static Optional<String> readLine(String prompt) {
    return ask(prompt, "echo");
  }

  /// Drops what was typed and has not been read, also a line without its end.
  ///
  /// @return whether there was anything
  public static boolean discardInput() {
    var terminal = open("-icanon", "min", "0", "time", "0");
    if (terminal.isEmpty()) {
      return false;
    }
    try (var _ = terminal.get();
        var in = new FileInputStream(TERMINAL)) {
      return in.transferTo(OutputStream.nullOutputStream()) > 0;
    } catch (IOException _) {
      return false;
    }
  }

  private static Optional<String> ask(String prompt, String... settings) {
    var terminal = open(settings);
    if (terminal.isEmpty()) {
      return Optional.empty();
    }
    try (var _ = terminal.get();
        var out = new FileOutputStream(TERMINAL);
        var in = new BufferedReader(new FileReader(TERMINAL, UTF_8))) {
      out.write(prompt.getBytes(UTF_8));
      return Optional.ofNullable(in.readLine());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Optional<RawTerminal> open(String... settings) {
    var before = stty("-g");
    if (before.isEmpty() || stty(settings).isEmpty()) {
      return Optional.empty();
    }
    var terminal = new RawTerminal(before.get().strip());
    Runtime.getRuntime().addShutdownHook(terminal.hook);
    return Optional.of(terminal);
  }

  public static Optional<Size> size() {
    var words = stty("size").orElse("").strip().split(" ");
    try {
      var size = new Size(Integer.parseInt(words[0]), Integer.parseInt(words[words.length - 1]));
      return Optional.of(size).filter(given -> given.rows() > 0 && given.columns() > 0);
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }

  private void restore() {
    var _ = stty(before);
  }

  @Override
  public void close() {
    restore();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The process ends anyway, and the hook runs.
    }
  }

  /// What it prints; empty when it fails.
  private static Optional<String> stty(String... words) {
    var command = new ArrayList<String>();
    command.add("stty");
    command.addAll(List.of(words));
    var result = Subprocess.system(command).stdin(Redirect.from(TERMINAL)).run();
    return result.isOk() ? Optional.of(result.stdout()) : Optional.empty();
  }
}
