package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOError;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jline.terminal.Attributes.LocalFlag;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.Terminal.Signal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.ShutdownHooks;
import org.jline.utils.Signals;
import org.jline.utils.Status;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.tui.cells.Area;
import skep.tui.terminal.TerminalDevice;

/// The terminal of this process, which the shell, the dashboard and the built-in pager share. JLine
/// reads its keys and signals, and [RawTerminal] sets its modes. Whatever else needs it gets it
/// through [#lend].
public final class SharedTerminal implements TerminalDevice, AutoCloseable {
  /// How long a command has after Ctrl-C before it is left running in the background.
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(2);

  private static final Duration POLL = Duration.ofMillis(100);
  private static final List<Signal> HANDLED = List.of(Signal.INT, Signal.WINCH, Signal.CONT);

  /// Plain text, a cursor and no mouse reports, which a program that was killed may have changed.
  private static final String RESET = "\033[0m\033[?25h\033[?1000l\033[?1002l\033[?1003l";

  /// JLine ends the scrolling region at the last row that it knows of.
  private static final String SCROLL_ALL_ROWS = "\0337\033[r\0338";

  private static Optional<SharedTerminal> open = Optional.empty();

  private final Terminal terminal;
  private final OutputStream out;
  private final Optional<RawTerminal> original;
  private final ShutdownHooks.Task exit = this::exiting;
  private final AtomicBoolean hasExited = new AtomicBoolean();
  private volatile Runnable onExit = () -> {};
  private volatile String modes = "";
  private boolean hadNoSize;
  private int users = 1;

  /// @param original the modes to put back; empty if `terminal` is not that of this process
  SharedTerminal(Terminal terminal, Optional<RawTerminal> original) {
    this.terminal = terminal;
    this.out = terminal.output();
    this.original = original;
  }

  /// Opens the terminal, or returns it if it is open. Each caller closes it.
  public static synchronized SharedTerminal open(Map<String, String> environment)
      throws IOException {
    if (open.isPresent()) {
      open.get().users++;
      return open.get();
    }
    var original = CompletableFuture.supplyAsync(RawTerminal::save);
    var terminal = builder(type(environment)).dumb(true).build();
    var shared = new SharedTerminal(terminal, original.join());
    ShutdownHooks.add(shared.exit);
    if (shared.isDumb()) {
      // JLine does not connect a dumb terminal to the signals.
      Signals.register(Signal.INT.name(), () -> terminal.raise(Signal.INT));
    } else if (terminal.getWidth() == 0 || terminal.getHeight() == 0) {
      // A serial console does not know its size.
      shared.hadNoSize = true;
      terminal.setSize(new Size(80, 24));
    }
    if (!shared.isDumb()) {
      // JLine's default would end the process without its shutdown hooks.
      terminal.handle(Signal.INT, _ -> System.exit(Exit.INTERRUPTED.code()));
    }
    open = Optional.of(shared);
    return shared;
  }

  /// A terminal that shows nothing, for a training run of the JVM.
  public static SharedTerminal unseen(InputStream keys) throws IOException {
    var terminal =
        builder("xterm-256color")
            .system(false)
            .streams(keys, OutputStream.nullOutputStream())
            .build();
    terminal.setSize(new Size(120, 40));
    // A real terminal handles signals, for which JLine generates a class.
    Signals.register(Signal.WINCH.name(), () -> {});
    // `stty` cannot reach this terminal, so it stays raw, with Ctrl-C as a key.
    terminal.enterRawMode();
    var raw = terminal.getAttributes();
    raw.setLocalFlag(LocalFlag.ISIG, false);
    terminal.setAttributes(raw);
    return new SharedTerminal(terminal, Optional.empty());
  }

  /// JLine would take the encodings from the locale, which often says nothing.
  private static TerminalBuilder builder(String type) {
    return TerminalBuilder.builder()
        .name("skep")
        .provider("jni")
        .type(type)
        .encoding(UTF_8)
        .stdinEncoding(UTF_8)
        .stdoutEncoding(UTF_8);
  }

  /// Many hosts have no description of newer terminals, which understand what xterm does.
  public static String type(Map<String, String> environment) {
    var type = environment.getOrDefault("TERM", "dumb");
    boolean isDescribed =
        type.isEmpty()
            || type.equals("dumb")
            || Stream.of("/etc/terminfo", "/lib/terminfo", "/usr/share/terminfo")
                .anyMatch(all -> Files.exists(Path.of(all, type.substring(0, 1), type)));
    return isDescribed ? type : "xterm-256color";
  }

  public Terminal jline() {
    return terminal;
  }

  /// Whether it can neither move its cursor nor read single keys.
  public boolean isDumb() {
    return Editor.isDumb(terminal);
  }

  /// Runs `work` on a thread of its own, with the modes that the terminal had at first and without
  /// the status row. Afterwards the modes and the signal handlers are as they were before.
  ///
  /// Ctrl-C interrupts the work. If it does not end then, it is left running, unless a program that
  /// it has started still has the keyboard.
  @Override
  public void lend(Runnable work) {
    Status.getExistingStatus(terminal).ifPresent(Status::hide);
    var before = modes;
    var thread = Thread.ofPlatform().daemon().name("skep-command").unstarted(work);
    var handlers = new EnumMap<Signal, Terminal.SignalHandler>(Signal.class);
    HANDLED.forEach(signal -> handlers.put(signal, terminal.handle(signal, _ -> {})));
    var interrupted = new AtomicLong();
    terminal.handle(Signal.INT, _ -> interrupt(thread, interrupted));
    long programs = TerminalProgram.started();
    try {
      restore();
      thread.start();
      while (!thread.join(POLL)) {
        if (TerminalProgram.isRunning()) {
          interrupted.set(0);
        } else if (interrupted.get() != 0
            && System.nanoTime() - interrupted.get() > GRACE_PERIOD.toNanos()) {
          send("the command does not stop; it goes on in the background\n");
          break;
        }
      }
    } catch (InterruptedException _) {
      thread.interrupt();
    } finally {
      setModes(before);
      handlers.forEach(terminal::handle);
      send(programs == TerminalProgram.started() || isDumb() ? "" : RESET);
    }
  }

  private void interrupt(Thread thread, AtomicLong since) {
    if (since.compareAndSet(0, System.nanoTime()) && !TerminalProgram.isRunning()) {
      send("\n"); // behind the ^C that the terminal shows
    }
    thread.interrupt();
  }

  /// Stops the whole process group, as the terminal would, so that a launcher stops too. The child
  /// that sends the signal is stopped as well, so its end is the sign to resume.
  @Override
  public void suspend() {
    lend(() -> {
      original.ifPresent(RawTerminal::resetLineDiscipline);
      Subprocess.of("/bin/sh", "-c", "kill -TSTP 0").inheritStreams().noTimeout().run();
    });
  }

  /// Makes Ctrl-Z a key, so that the shell can clear its rows away before it is stopped.
  public void readSuspendAsKey() {
    setModes(isDumb() ? "" : "susp undef");
  }

  /// Drops what was typed ahead, which cannot be the answer to a question that is not shown yet.
  void discardInput() {
    if (original.isPresent() && !isDumb()) {
      RawTerminal.discardInput();
    }
  }

  @Override
  public int read() throws IOException {
    try {
      return terminal.reader().read(POLL.toMillis() / 2);
    } catch (IOError | IllegalStateException e) {
      throw new IOException("the terminal is gone", e);
    }
  }

  @Override
  public boolean hasInput() throws IOException {
    return original.isPresent() && RawTerminal.INPUT.available() > 0;
  }

  @Override
  public OutputStream out() {
    return out;
  }

  @Override
  public Area.Size size() {
    var size = terminal.getSize();
    return new Area.Size(size.getColumns(), size.getRows());
  }

  @Override
  public void raw() {
    // JLine expects a read to return after a tenth of a second.
    setModes("-icanon -echo -iexten -isig -ixon -icrnl -inlcr min 0 time 1");
  }

  @Override
  public void restore() {
    setModes("");
  }

  @Override
  public void watch(Runnable changed, Runnable exiting) {
    terminal.handle(Signal.WINCH, _ -> changed.run());
    terminal.handle(Signal.CONT, _ -> changed.run());
    onExit = exiting;
  }

  private void setModes(String wanted) {
    modes = wanted;
    original.ifPresent(it -> it.set(wanted));
  }

  private void send(String text) {
    try {
      out.write(text.getBytes(UTF_8));
      out.flush();
    } catch (IOException _) {
      // The terminal has hung up, which the next read reports.
    }
  }

  @Override
  public void close() throws IOException {
    synchronized (SharedTerminal.class) {
      if (--users > 0) {
        return;
      }
      open = Optional.empty();
    }
    ShutdownHooks.remove(exit);
    exiting();
  }

  /// After a signal, both the shutdown hook and the main thread get here. Only the first may act,
  /// because each close of JLine sets the terminal's speed to 0, which is repaired only once.
  private void exiting() throws IOException {
    if (hasExited.getAndSet(true)) {
      return;
    }
    try {
      onExit.run();
      if (hadNoSize) {
        terminal.setSize(new Size(0, 0));
      }
      terminal.close();
      send(hadNoSize ? SCROLL_ALL_ROWS : "");
    } catch (IOError _) {
      // The terminal has hung up, so there is nothing to put back.
    } finally {
      original.ifPresent(RawTerminal::close);
      original.ifPresent(RawTerminal::resetLineDiscipline);
    }
  }
}
