package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.apache.commons.io.output.ProxyOutputStream;
import skep.base.Closeables;

/// Pager on the terminal of this process: the program that the user has chosen, else `less`. What
/// fits on the screen is printed as without a pager.
public final class TerminalPager implements Pager {
  private static final String LESS = "less";

  private final BuiltIn builtIn;

  /// Pager that needs no program.
  @FunctionalInterface
  public interface BuiltIn {
    /// Starts it. What is written is shown; closing waits until the user leaves.
    OutputStream start() throws IOException;
  }

  /// @param builtIn for hosts without `less`
  public TerminalPager(BuiltIn builtIn) {
    this.builtIn = builtIn;
  }

  @Override
  public int run(Console console, ToIntFunction<Console> command) {
    if (!console.isTerminal() || !Pager.isWanted(console.environment())) {
      return command.applyAsInt(console);
    }
    try (var screen = new Screen(console)) {
      var out = new PrintStream(screen, false, UTF_8);
      // Errors between the pages would destroy them.
      var err = Terminals.isTerminal(2) ? out : console.err();
      return command.applyAsInt(
          new Console(out, err, true, console.environment(), console.keyboard()));
    }
  }

  private OutputStream start(Map<String, String> environment) throws IOException {
    var chosen = Pager.chosen(environment).orElse(LESS);
    return isThere(chosen.split(" ")[0], environment)
        ? new Program(chosen, environment)
        : builtIn.start();
  }

  private static boolean isThere(String program, Map<String, String> environment) {
    if (program.contains("/") || program.contains("=")) {
      return true;
    }
    for (var directory : environment.getOrDefault("PATH", "").split(File.pathSeparator)) {
      if (Files.isExecutable(Path.of(directory, program))) {
        return true;
      }
    }
    return false;
  }

  /// Output that is held back until it is longer than the screen, or at its end.
  private final class Screen extends OutputStream {
    private final Console console;
    private final ScreenRows rows;
    private final ByteArrayOutputStream held = new ByteArrayOutputStream();
    private Optional<OutputStream> pager = Optional.empty();

    Screen(Console console) {
      this.console = console;
      this.rows =
          new ScreenRows(() -> ScreenRows.size(console.environment()).or(RawTerminal::size));
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      if (pager.isPresent()) {
        pager.get().write(bytes, from, length);
        return;
      }
      held.write(bytes, from, length);
      if (!rows.fits(bytes, from, length)) {
        console.out().flush();
        pager = Optional.of(start(console.environment()));
        held.writeTo(pager.get());
      }
    }

    @Override
    public void flush() throws IOException {
      if (pager.isPresent()) {
        pager.get().flush();
      }
    }

    /// Waits until the user leaves the pager.
    @Override
    public void close() {
      if (pager.isEmpty()) {
        console.out().writeBytes(held.toByteArray());
        return;
      }
      Closeables.closeQuietly(pager.get());
    }
  }

  /// A pager's process. It reads keys from the terminal itself.
  private static final class Program extends ProxyOutputStream {
    private final Process process;

    Program(String command, Map<String, String> environment) throws IOException {
      var started =
          TerminalProgram.start(
              TerminalProgram.shell(command)
                  .stdout(Redirect.INHERIT)
                  .stderr(Redirect.INHERIT)
                  // Colours, short text left on the screen.
                  .environmentDefault("LESS", environment.getOrDefault("LESS", "FIRX")));
      super(started.getOutputStream());
      process = started;
    }

    @Override
    public void close() throws IOException {
      try {
        super.close();
      } finally {
        TerminalProgram.await(process);
      }
    }
  }
}
