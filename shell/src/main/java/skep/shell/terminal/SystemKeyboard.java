package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.commons.io.function.Uncheck;
import skep.health.SafeText;
import skep.shell.terminal.Console.Keyboard;

/// The process's own terminal.
public final class SystemKeyboard implements Keyboard {
  private static Optional<java.io.Console> console() {
    return Optional.ofNullable(System.console()).filter(java.io.Console::isTerminal);
  }

  @Override
  public boolean isAttended() {
    return console().isPresent();
  }

  @Override
  public InputStream input() {
    try {
      // If standard input was closed, the JVM's first file has taken its descriptor.
      var modules = Path.of(System.getProperty("java.home"), "lib", "modules");
      return Files.isSameFile(Path.of("/dev/stdin"), modules) ? Keyboard.super.input() : System.in;
    } catch (IOException _) {
      return System.in;
    }
  }

  @Override
  public String line(String prompt) {
    return canAskSecret() ? ask(prompt) : "";
  }

  /// Asks at the terminal, also if the standard streams are redirected.
  private String ask(String prompt) {
    if (isAttended()) {
      return console().map(terminal -> terminal.readLine("%s", SafeText.of(prompt))).orElse("");
    }
    try (var out = new FileOutputStream(RawTerminal.DEVICE);
        var in = new FileInputStream(RawTerminal.DEVICE)) {
      out.write(SafeText.of(prompt).getBytes(UTF_8));
      return firstLine(in);
    } catch (IOException | UncheckedIOException _) {
      return "";
    }
  }

  @Override
  public boolean confirms(String prompt) {
    boolean wasEarly = isAttended() && RawTerminal.discardInput();
    return Keyboard.super.confirms(
        wasEarly ? "\n(what was typed before this question is ignored)\n" + prompt : prompt);
  }

  @Override
  public char[] secret(String prompt) {
    return RawTerminal.read("-echo echonl", () -> ask(prompt)).orElse("").toCharArray();
  }

  /// A person who pipes a command leaves standard error on the terminal, and can still be asked. A
  /// script that redirects standard error is not asked.
  @Override
  public boolean canAskSecret() {
    return isAttended() || (Terminals.isTerminal(2) && Terminals.isForeground());
  }

  @Override
  public String pipedText() {
    return new String(Uncheck.get(() -> System.in.readNBytes(64 << 10)), UTF_8);
  }

  @Override
  public String piped() {
    return firstLine(System.in);
  }

  private static String firstLine(InputStream in) {
    return new BufferedReader(new InputStreamReader(in, UTF_8)).lines().findFirst().orElse("");
  }
}
