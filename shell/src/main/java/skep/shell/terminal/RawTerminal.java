package skep.shell.terminal;

import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.util.Optional;
import org.apache.commons.io.function.IOSupplier;
import skep.base.Subprocess;
import skep.common.Exit;

/// Sets the modes of this process's terminal. Closing it puts them back as they were.
///
/// It runs `stty`, which every Unix has, so a single command needs no terminal library.
public final class RawTerminal implements AutoCloseable {
  static final File DEVICE = new File("/dev/tty");

  /// Standard input without the buffer and the lock of `System.in`, which a command may hold.
  static final InputStream INPUT = new FileInputStream(FileDescriptor.in);

  private final String before;
  private final Thread hook = new Thread(this::close, "skep-terminal");
  private boolean isClosed;

  /// @param rows and `columns`: at least 1
  public record Size(int rows, int columns) {}

  private RawTerminal(String before) {
    this.before = before;
  }

  /// Remembers the current modes; empty without a terminal.
  static Optional<RawTerminal> save() {
    return stty("-g").map(RawTerminal::new);
  }

  /// Passes on every key, Ctrl-C too, as a program in a container needs it.
  public static Optional<RawTerminal> open() {
    return open("raw -echo");
  }

  /// Sets the modes until the result is closed or the process ends; empty without a terminal.
  private static Optional<RawTerminal> open(String modes) {
    var terminal = save();
    terminal.ifPresent(it -> Runtime.getRuntime().addShutdownHook(it.hook));
    return terminal.filter(it -> it.set(modes));
  }

  /// Reads with other modes. The result is empty without a terminal, or if reading fails.
  static <T> Optional<T> read(String modes, IOSupplier<T> input) {
    try (var terminal = open(modes).orElse(null)) {
      return terminal == null ? Optional.empty() : Optional.of(input.get());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// Drops what was typed on standard input and has not been read, also a line without its end.
  ///
  /// @return whether there was anything
  static boolean discardInput() {
    var nowhere = OutputStream.nullOutputStream();
    return read("-icanon min 0 time 0", () -> INPUT.transferTo(nowhere) > 0).orElse(false);
  }

  /// @param modes the differences from the saved modes, as words of `stty`
  /// @return whether they were set
  synchronized boolean set(String modes) {
    return !isClosed && stty(before + " " + modes).isPresent();
  }

  /// JLine leaves garbage in Linux's line discipline, which is not among the saved modes.
  void resetLineDiscipline() {
    var _ = stty("line 0");
  }

  public static Optional<Size> size() {
    return stty("size").flatMap(RawTerminal::size);
  }

  /// @param text the rows, a space and the columns
  static Optional<Size> size(String text) {
    var words = text.split(" ", -1);
    return text.matches("[1-9]\\d{0,8} [1-9]\\d{0,8}")
        ? Optional.of(new Size(Integer.parseInt(words[0]), Integer.parseInt(words[1])))
        : Optional.empty();
  }

  @Override
  public synchronized void close() {
    set("");
    isClosed = true;
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The process is ending.
    }
  }

  /// Returns what `stty` prints; empty when it fails. Ctrl-C reaches this child too, and must not
  /// leave the modes unset.
  private static Optional<String> stty(String words) {
    var terminal = Terminals.isTerminal(0) ? Redirect.INHERIT : Redirect.from(DEVICE);
    var result = Subprocess.system(("stty " + words).split(" ")).stdin(terminal).run();
    if (result.code() == Exit.INTERRUPTED.code()) {
      return stty(words);
    }
    return result.isOk() ? Optional.of(result.stdout().strip()) : Optional.empty();
  }
}
