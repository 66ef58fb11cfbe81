package skep.tui.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.googlecode.lanterna.TerminalSize;
import com.googlecode.lanterna.terminal.ansi.ANSITerminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import skep.base.Subprocess;
import skep.health.TerminalAlert;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.keys.InputDecoder;
import skep.tui.keys.Keystroke;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// A terminal that shows frames and reports input. While it is shown the terminal is raw and on its
/// alternate screen; whatever ends it, a signal included, everything is put back. Thread-safe.
public final class DashScreen implements AutoCloseable {
  private static final int BUFFER = 1 << 16;

  /// Alternate screen, no cursor, bracketed paste.
  private static final String ENTER = "\033[?1049h\033[?25l\033[?2004h";

  /// Buttons and the wheel, in SGR reports.
  private static final String MOUSE_ON = "\033[?1000h\033[?1006h";

  private static final String MOUSE_OFF = "\033[?1006l\033[?1000l";
  private static final String LEAVE = "\033[0m\033[?2004l" + MOUSE_OFF + "\033[?25h\033[?1049l";

  private final TerminalDevice device;
  private final Map<String, String> environment;
  private final OutputStream out;
  private final Canvas canvas;
  private Painter painter = new Painter(new Theme(Colours.NONE, false));
  private Optional<Listener> listener = Optional.empty();
  private Optional<Thread> reader = Optional.empty();
  private boolean hasMouse = true;
  private volatile boolean isOpen;
  private boolean isOver;
  private boolean isPaused;

  /// Receives what happens at the terminal, on any thread. No method may wait.
  public interface Listener {
    void typed(Keystroke keystroke);

    /// The size may have changed, or another program may have drawn on the screen.
    void changed();

    void failed(IOException cause);
  }

  public DashScreen(TerminalDevice device, Map<String, String> environment) {
    this.device = device;
    this.environment = environment;
    this.out = new BufferedOutputStream(device.out(), BUFFER);
    this.canvas = new Canvas(out, device);
  }

  /// Takes the terminal over, in the colours that it has.
  public synchronized void open(Listener to) throws IOException {
    listener = Optional.of(to);
    device.watch(to::changed, this::close);
    device.raw();
    var response = BackgroundQuery.response(device, environment);
    boolean isLight = Theme.isLight(environment).or(response::isLight).orElse(false);
    painter = new Painter(new Theme(Colours.of(environment), isLight));
    enter(response.typed());
  }

  public Size size() {
    return device.size();
  }

  /// Draws what is different from what is there.
  ///
  /// @return the [System#nanoTime] before which nobody can have seen the frame
  public synchronized long show(Frame frame) throws IOException {
    if (isOpen) {
      painter.paint(canvas, frame);
    }
    long nanos = System.nanoTime();
    out.flush();
    return nanos;
  }

  /// Forgets what is there, so that the next frame is drawn as a whole.
  public synchronized void forget() {
    painter.forget();
  }

  /// Sets the modes again, which the parent shell has changed if this process was stopped.
  public synchronized void refresh() throws IOException {
    if (isOpen) {
      device.raw();
      send(ENTER + (hasMouse ? MOUSE_ON : ""));
    }
  }

  /// Puts text into the terminal's clipboard, where it lets programs do that (OSC 52). By default
  /// tmux ignores that from a program, but passes on its own buffers.
  public synchronized void copy(String text) throws IOException {
    send("\033]52;c;" + Base64.getEncoder().encodeToString(text.getBytes(UTF_8)) + "\007");
    var server = environment.getOrDefault("TMUX", "");
    if (!server.isEmpty()) {
      var tmux =
          Subprocess.of("tmux", "load-buffer", "-w", "-").environment(Map.of("TMUX", server));
      Thread.ofVirtual()
          .start(() -> {
            var _ = tmux.input(text).timeout(Duration.ofSeconds(5)).run();
          });
    }
  }

  /// Alerts the user.
  public synchronized void alert(String text) throws IOException {
    send(TerminalAlert.of(text, environment));
  }

  /// Whether the terminal sends clicks and the wheel; then text is selected with Shift held down.
  public synchronized void mouse(boolean isOn) throws IOException {
    hasMouse = isOn;
    send(isOn ? MOUSE_ON : MOUSE_OFF);
  }

  /// Gives the terminal back, stops the process, and takes the terminal again when it is resumed.
  public void suspend() throws IOException {
    leave();
    device.suspend();
    enter("");
  }

  /// Gives the terminal to `work` and takes it again.
  public void lend(Runnable work) throws IOException {
    leave();
    device.lend(work);
    enter("");
  }

  /// Waits until the screen is shown, and gives the terminal back until [#resume], so that another
  /// thread can ask the user. Returns false if the screen was closed instead.
  public synchronized boolean pause() {
    try {
      while (!isOpen && !isPaused && !isOver) {
        wait();
      }
      if (isOpen) {
        isPaused = true;
        leave();
      }
      return !isOver;
    } catch (IOException | InterruptedException _) {
      return false;
    }
  }

  /// Ends a pause, if there is one. What was typed meanwhile may be a secret, and is dropped.
  public synchronized void resume() {
    try {
      if (isPaused && !isOver) {
        isPaused = false;
        device.raw();
        while (device.hasInput() && device.read() >= 0) {
          // The input is dropped.
        }
        enter("");
        listener.orElseThrow().changed();
      }
    } catch (IOException e) {
      listener.orElseThrow().failed(e);
    }
  }

  @Override
  public synchronized void close() {
    if (isOver) {
      return;
    }
    isOver = true;
    notifyAll();
    try {
      leave();
    } catch (IOException e) {
      System.getLogger(DashScreen.class.getName())
          .log(System.Logger.Level.DEBUG, "the terminal could not be put back", e);
    }
  }

  private void send(String sequence) throws IOException {
    out.write(sequence.getBytes(UTF_8));
    out.flush();
  }

  /// @param typed what was read before
  private synchronized void enter(String typed) throws IOException {
    if (isOver) {
      return;
    }
    isOpen = true;
    notifyAll();
    refresh();
    painter.forget();
    reader =
        listener.map(
            to -> Thread.ofPlatform().daemon().name("dash-keys").start(() -> read(typed, to)));
  }

  /// Returns when nothing reads the terminal any more, so that the next program gets all its keys.
  private synchronized void leave() throws IOException {
    boolean wasOpen = isOpen;
    isOpen = false;
    try {
      if (wasOpen) {
        send(LEAVE);
        reader.orElseThrow().join(Duration.ofSeconds(1));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      device.restore();
    }
  }

  private void read(String typed, Listener to) {
    var decoder = new InputDecoder(to::typed);
    for (int i = 0; i < typed.length(); i++) {
      decoder.accept(typed.charAt(i), System.nanoTime(), i < typed.length() - 1);
    }
    try {
      while (isOpen) {
        int next = device.read();
        if (next == TerminalDevice.GONE) {
          throw new IOException("the terminal is gone");
        } else if (next == TerminalDevice.NO_INPUT) {
          decoder.idle(System.nanoTime());
        } else {
          decoder.accept((char) next, System.nanoTime(), device.hasInput());
        }
      }
    } catch (IOException e) {
      to.failed(e);
    }
  }

  /// Lanterna's terminal, for drawing only. It writes strings whole, because character by character
  /// it breaks what lies beyond the basic plane.
  private static final class Canvas extends ANSITerminal {
    private final TerminalDevice device;

    Canvas(OutputStream out, TerminalDevice device) {
      super(InputStream.nullInputStream(), out, UTF_8);
      this.device = device;
    }

    @Override
    public void putString(String text) throws IOException {
      writeToTerminal(text.getBytes(UTF_8));
    }

    @Override
    protected TerminalSize findTerminalSize() {
      return new TerminalSize(device.size().width(), device.size().height());
    }
  }
}
