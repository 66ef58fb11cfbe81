package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import skep.shell.terminal.Console.Keyboard;
import skep.view.SafeText;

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
    if (!isAttended() && canAskSecret()) {
      return RawTerminal.readLine(SafeText.of(prompt)).orElse("");
    }
    return console().map(terminal -> terminal.readLine("%s", SafeText.of(prompt))).orElse("");
  }

  @Override
  public boolean confirms(String prompt) {
    boolean wasEarly = isAttended() && RawTerminal.discardInput();
    return Keyboard.super.confirms(
        wasEarly ? "\n(what was typed before this question is ignored)\n" + prompt : prompt);
  }

  @Override
  public char[] secret(String prompt) {
    return console()
        .map(terminal -> terminal.readPassword("%s", SafeText.of(prompt)))
        .or(() -> RawTerminal.readSecret(SafeText.of(prompt)))
        .orElse(new char[0]);
  }

  /// Standard error tells a person at a terminal from a script that was only started at one.
  @Override
  public boolean canAskSecret() {
    return isAttended()
        || (Terminals.isTerminal(2) && Terminals.isForeground() && RawTerminal.exists());
  }

  @Override
  public String pipedText() {
    try {
      return new String(System.in.readNBytes(64 << 10), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String piped() {
    try {
      var line = new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine();
      return Optional.ofNullable(line).orElse("");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
