package skep.tui.terminal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.googlecode.lanterna.TerminalSize;
import com.googlecode.lanterna.input.KeyStroke;
import com.googlecode.lanterna.input.KeyType;
import com.googlecode.lanterna.input.MouseAction;
import com.googlecode.lanterna.terminal.MouseCaptureMode;
import com.googlecode.lanterna.terminal.ansi.ANSITerminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.keys.Key;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;
import skep.view.TerminalAlert;

/// A terminal that shows frames. While it is shown the terminal is raw and on its alternate screen;
/// whatever ends it, a signal included, everything is put back. Thread-safe.
public final class DashScreen implements AutoCloseable {
  private static final int BUFFER = 1 << 16;

  /// Attributes off, cursor on, no mouse, main screen.
  private static final String FAREWELL =
      "\u001b[0m\u001b[?25h\u001b[?1003l\u001b[?1002l\u001b[?1000l\u001b[?1005l\u001b[?1049l";

  private final TerminalDevice device;
  private final Map<String, String> environment;
  private final Painter painter;
  private final KeyBytes keys;
  private final OutputStream out;
  private final DeviceTerminal terminal;
  private final Thread hook = Thread.ofPlatform().unstarted(this::putBack);
  private boolean hasMouse = true;
  private boolean isOpen;
  private boolean isOver;

  private DashScreen(
      TerminalDevice device, Map<String, String> environment, Theme theme, String typed, Size size)
      throws IOException {
    this.device = device;
    this.environment = environment;
    this.painter = new Painter(theme);
    this.keys = new KeyBytes(device, typed);
    this.out = new BufferedOutputStream(device.out(), BUFFER);
    this.terminal = new DeviceTerminal(keys, out, size);
  }

  /// Takes the terminal over, in the colours that it has.
  public static DashScreen open(TerminalDevice device, Map<String, String> environment)
      throws IOException {
    var response = BackgroundQuery.response(device, environment);
    boolean isLight = Theme.isLight(environment).or(response::isLight).orElse(false);
    var theme = new Theme(Colours.of(environment), isLight);
    var screen = new DashScreen(device, environment, theme, response.typed(), device.size());
    Runtime.getRuntime().addShutdownHook(screen.hook);
    screen.enter();
    return screen;
  }

  /// The terminal's size, as last asked for.
  public Size size() throws IOException {
    var size = terminal.getTerminalSize();
    return new Size(size.getColumns(), size.getRows());
  }

  /// Asks for the size again and returns it.
  public synchronized Size resize() throws IOException {
    var size = device.size();
    if (isOpen) {
      terminal.resized(size);
    }
    return size;
  }

  /// `changed` is called, on any thread, when the size may have changed or all may be gone.
  public void watch(Runnable changed) {
    device.watch(changed);
  }

  /// Draws what is different from what is there.
  public synchronized void show(Frame frame) throws IOException {
    if (!isOpen) {
      return;
    }
    painter.paint(terminal, frame);
    out.flush();
  }

  /// Forgets what is there, so that the next frame is drawn as a whole.
  public synchronized void forget() {
    painter.forget();
  }

  /// What a person does at the terminal.
  public sealed interface Input {
    record Pressed(Key key) implements Input {}

    /// @param x column, 0-based
    /// @param y row, 0-based
    record Clicked(int x, int y) implements Input {}

    record Scrolled(boolean isDown) implements Input {}
  }

  /// Waits for a key or the mouse; empty when it was something else.
  ///
  /// @throws IOException when the terminal is gone
  public Optional<Input> input() throws IOException {
    var stroke = terminal.readInput();
    if (stroke.getKeyType() == KeyType.EOF) {
      throw new IOException("the terminal is gone");
    }
    if (stroke instanceof MouseAction mouse) {
      return switch (mouse.getActionType()) {
        case CLICK_DOWN ->
            Optional.of(
                new Input.Clicked(mouse.getPosition().getColumn(), mouse.getPosition().getRow()));
        case SCROLL_UP -> Optional.of(new Input.Scrolled(false));
        case SCROLL_DOWN -> Optional.of(new Input.Scrolled(true));
        case CLICK_RELEASE, DRAG, MOVE -> Optional.empty();
      };
    }
    return KeyNames.of(stroke).map(Input.Pressed::new);
  }

  /// Puts text into the terminal's clipboard, where it lets programs do that (OSC 52).
  public synchronized void copy(String text) throws IOException {
    var coded = Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    out.write(("\u001b]52;c;" + coded + "\u0007").getBytes(US_ASCII));
    out.flush();
  }

  /// Alerts the user.
  public synchronized void alert(String text) throws IOException {
    out.write(TerminalAlert.of(text, environment).getBytes(UTF_8));
    out.flush();
  }

  /// Whether the terminal sends clicks and the wheel; then text is selected with Shift held down.
  public synchronized void mouse(boolean isOn) throws IOException {
    hasMouse = isOn;
    terminal.setMouseCaptureMode(isOn ? MouseCaptureMode.CLICK : null);
    out.flush();
  }

  /// Gives the terminal back, stops the process, and takes the terminal again when it is resumed.
  public void suspend() throws IOException {
    leave();
    device.suspend();
    enter();
  }

  /// Gives the terminal to `work` and takes it again.
  public void lend(Runnable work) throws IOException {
    leave();
    work.run();
    enter();
  }

  @Override
  public void close() throws IOException {
    keys.end();
    leave();
    synchronized (this) {
      isOver = true;
    }
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The process is ending: the hook has nothing left to do.
      System.getLogger(DashScreen.class.getName()).log(System.Logger.Level.DEBUG, "ending", e);
    }
  }

  private synchronized void enter() throws IOException {
    if (isOpen || isOver) {
      return;
    }
    device.raw();
    isOpen = true;
    terminal.enterPrivateMode();
    terminal.setCursorVisible(false);
    mouse(hasMouse);
    terminal.resized(device.size());
    painter.forget();
    keys.start();
  }

  private synchronized void leave() throws IOException {
    if (!isOpen) {
      return;
    }
    isOpen = false;
    keys.stop();
    terminal.exitPrivateMode();
    out.write(FAREWELL.getBytes(US_ASCII));
    out.flush();
    device.restore();
  }

  /// At the process's end, whatever it was.
  private void putBack() {
    try {
      leave();
      synchronized (this) {
        isOver = true;
      }
    } catch (IOException e) {
      System.getLogger(DashScreen.class.getName())
          .log(System.Logger.Level.DEBUG, "the terminal could not be put back", e);
    }
  }

  /// Lanterna's terminal on a device. Unlike its own it asks nobody for the size by escape
  /// sequences, which some never answer, and writes strings whole: piece by piece it breaks what
  /// lies beyond the basic plane.
  static final class DeviceTerminal extends ANSITerminal {
    private volatile TerminalSize size;

    DeviceTerminal(InputStream in, OutputStream out, Size size) {
      super(in, out, UTF_8);
      this.size = of(size);
    }

    void resized(Size size) {
      this.size = of(size);
      onResized(size.width(), size.height());
    }

    @Override
    public void putString(String text) throws IOException {
      writeToTerminal(text.getBytes(UTF_8));
    }

    @Override
    protected TerminalSize findTerminalSize() {
      return size;
    }

    private static TerminalSize of(Size size) {
      return new TerminalSize(Math.max(1, size.width()), Math.max(1, size.height()));
    }
  }

  /// Lanterna's keys by their names.
  static final class KeyNames {
    private KeyNames() {}

    /// Empty for what is not a key: mouse, positions, the end of input.
    static Optional<Key> of(KeyStroke stroke) {
      return switch (stroke.getKeyType()) {
        case Character -> Optional.of(character(stroke));
        case Escape -> Optional.of(Key.ESC);
        case Enter -> Optional.of(named(stroke, "Enter"));
        case Backspace -> Optional.of(named(stroke, "Backspace"));
        case Tab -> Optional.of(Key.TAB);
        case ReverseTab -> Optional.of(Key.BACK_TAB);
        case ArrowUp -> Optional.of(named(stroke, "Up"));
        case ArrowDown -> Optional.of(named(stroke, "Down"));
        case ArrowLeft -> Optional.of(named(stroke, "Left"));
        case ArrowRight -> Optional.of(named(stroke, "Right"));
        case Home -> Optional.of(named(stroke, "Home"));
        case End -> Optional.of(named(stroke, "End"));
        case PageUp -> Optional.of(named(stroke, "PageUp"));
        case PageDown -> Optional.of(named(stroke, "PageDown"));
        case Insert -> Optional.of(named(stroke, "Insert"));
        case Delete -> Optional.of(named(stroke, "Delete"));
        case F1, F2, F3, F4, F5, F6, F7, F8, F9, F10, F11, F12 ->
            Optional.of(new Key(stroke.getKeyType().name()));
        default -> Optional.empty();
      };
    }

    private static Key character(KeyStroke stroke) {
      char typed = stroke.getCharacter();
      if (typed < ' ') {
        // Lanterna leaves some control characters as they are.
        return typed == '\r' || typed == '\n'
            ? Key.ENTER
            : new Key("Ctrl-" + (typed == 0 ? "Space" : Character.toString(typed + '@')));
      }
      var key = Key.of(typed);
      if (stroke.isCtrlDown() && (typed == 'm' || typed == 'j')) {
        return Key.ENTER;
      }
      if (stroke.isCtrlDown()) {
        return new Key("Ctrl-" + Key.of(Character.toUpperCase(typed)).name());
      }
      return stroke.isAltDown() ? new Key("Alt-" + key.name()) : key;
    }

    private static Key named(KeyStroke stroke, String name) {
      if (stroke.isCtrlDown()) {
        return new Key("Ctrl-" + name);
      }
      return new Key(stroke.isAltDown() ? "Alt-" + name : name);
    }
  }
}
