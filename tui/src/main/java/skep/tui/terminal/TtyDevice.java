package skep.tui.terminal;

import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import skep.base.Subprocess;
import skep.tui.cells.Area.Size;

/// The terminal this process was started on, through `/dev/tty` and `stty`.
public final class TtyDevice implements TerminalDevice {
  private static final File TTY = new File("/dev/tty");

  /// Reads give up after a tenth of a second: a read that waits forever could not be ended, and
  /// would take the first key from the next program on the terminal.
  private static final String RAW =
      "stty -icanon -echo -isig -iexten -ixon icrnl -inlcr min 0 time 1";

  private final InputStream in;
  private final OutputStream out;
  private final String saved;

  private TtyDevice(InputStream in, OutputStream out, String saved) {
    this.in = in;
    this.out = out;
    this.saved = saved;
  }

  /// @throws IOException when there is no terminal
  public static TtyDevice open() throws IOException {
    var saved = shell("stty -g").strip();
    return new TtyDevice(new FileInputStream(TTY), new FileOutputStream(TTY), saved);
  }

  @Override
  public InputStream in() {
    return in;
  }

  @Override
  public OutputStream out() {
    return out;
  }

  @Override
  public Size size() throws IOException {
    var words = shell("stty size").strip().split(" ");
    try {
      return new Size(Integer.parseInt(words[1]), Integer.parseInt(words[0]));
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
      throw new IOException("stty size says " + String.join(" ", words), e);
    }
  }

  @Override
  public void raw() throws IOException {
    shell(RAW);
  }

  @Override
  public void restore() throws IOException {
    shell("stty " + saved);
  }

  @Override
  public void watch(Runnable changed) {
    Signals.on("WINCH", changed);
    Signals.on("CONT", changed);
  }

  /// The whole process group, as the terminal would: a launcher that waits for this process stops
  /// with it. The child that sends the signal is stopped too, so its end is the sign to resume.
  @Override
  public void suspend() throws IOException {
    Subprocess.of("/bin/sh", "-c", "kill -TSTP 0").inheritStreams().noTimeout().run();
  }

  private static String shell(String command) throws IOException {
    var result = Subprocess.system("/bin/sh", "-c", command).stdin(Redirect.from(TTY)).run();
    if (!result.isOk()) {
      throw new IOException("no terminal: `" + command + "` failed");
    }
    return result.stdout();
  }

  /// Signals of the operating system. The JDK has no supported way to hear of them, but one that
  /// all terminal libraries use; it is reached by name, so that its absence costs only the signal.
  static final class Signals {
    private Signals() {}

    /// Has `handler` run, on a thread of the JVM's, whenever the signal comes. Does nothing where
    /// signals cannot be had.
    static void on(String name, Runnable handler) {
      try {
        var signalType = Class.forName("sun.misc.Signal");
        var handlerType = Class.forName("sun.misc.SignalHandler");
        var signal = signalType.getConstructor(String.class).newInstance(name);
        var proxy =
            Proxy.newProxyInstance(
                Signals.class.getClassLoader(),
                new Class<?>[] {handlerType},
                (self, method, arguments) -> handled(self, method, arguments, handler));
        signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, proxy);
      } catch (ClassNotFoundException
          | NoSuchMethodException
          | InstantiationException
          | IllegalAccessException
          | InvocationTargetException e) {
        System.getLogger(Signals.class.getName())
            .log(System.Logger.Level.DEBUG, "no signal " + name, e);
      }
    }

    private static Object handled(
        Object self, Method method, Object[] arguments, Runnable handler) {
      return switch (method.getName()) {
        case "handle" -> {
          handler.run();
          yield self;
        }
        case "equals" -> System.identityHashCode(self) == System.identityHashCode(arguments[0]);
        case "hashCode" -> System.identityHashCode(self);
        default -> "signal handler";
      };
    }
  }
}
