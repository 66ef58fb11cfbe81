package skep.shell.terminal;

import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Path;
import java.util.Map;
import org.jline.builtins.Less;
import org.jline.builtins.Source;
import org.jline.terminal.Terminal;
import org.jline.utils.InfoCmp.Capability;

/// Pager of JLine, for hosts without `less`.
public final class JLinePager {
  private static final int KEPT = 1 << 16;

  private JLinePager() {}

  /// The user's pager program, or else this one.
  public static Pager orProgram(Map<String, String> environment) {
    return new TerminalPager(() -> new Pages(SharedTerminal.open(environment)));
  }

  private static final class Pages extends PipedOutputStream {
    private final Thread reader;
    private final SharedTerminal terminal;

    Pages(SharedTerminal terminal) throws IOException {
      var in = new PipedInputStream(this, KEPT);
      this.terminal = terminal;
      this.reader = Thread.ofPlatform().name("skep-pager").start(() -> show(terminal.jline(), in));
    }

    private static void show(Terminal terminal, InputStream in) {
      try (in) {
        var less = new Less(terminal, Path.of(""));
        less.noInit = true;
        less.run(new Source.InputStreamSource(in, false, "output"));
        // the pager's own last line
        terminal.puts(Capability.carriage_return);
        terminal.puts(Capability.clr_eol);
        terminal.flush();
      } catch (IOException e) {
        System.getLogger(JLinePager.class.getName()).log(System.Logger.Level.DEBUG, "pager", e);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    /// Waits until the user leaves.
    @Override
    public void close() throws IOException {
      super.close();
      try {
        reader.join();
      } catch (InterruptedException _) {
        reader.interrupt();
        Thread.currentThread().interrupt();
      }
      terminal.close();
    }
  }
}
