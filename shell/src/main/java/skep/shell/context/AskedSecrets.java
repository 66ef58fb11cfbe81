package skep.shell.context;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import skep.bootstrap.ssh.Secrets;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;

/// Asks the operator, one thing at a time, and remembers the answers as long as the process lives.
/// Without a terminal the only secret there is is the one that was given on standard input.
public final class AskedSecrets implements Secrets {
  private static final int MAX_ATTEMPTS = 3;

  private final Supplier<Console> console;
  private final Optional<char[]> given;
  private final Map<String, char[]> known = new HashMap<>();

  /// @param given the password that came on standard input
  public AskedSecrets(Supplier<Console> console, Optional<char[]> given) {
    this.console = console;
    this.given = given.map(char[]::clone);
  }

  /// Whether a password can be had when a host wants one.
  public boolean canAnswer() {
    return given.isPresent() || keyboard().canAskSecret();
  }

  @Override
  public synchronized Optional<char[]> passphrase(Path key, Check check) {
    var kept = Optional.ofNullable(known.get("key " + key));
    if (kept.isPresent() || !keyboard().canAskSecret()) {
      return kept;
    }
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var secret = keyboard().secret("Passphrase of " + key + ": ");
      if (secret.length == 0) {
        break;
      }
      if (check.isRight(secret)) {
        known.put("key " + key, secret);
        return Optional.of(secret);
      }
    }
    return Optional.empty();
  }

  @Override
  public synchronized Optional<char[]> password(String login, String question, int attempt) {
    var user = login.substring(0, login.indexOf('@') + 1);
    var kept = Optional.ofNullable(known.get(user)).or(() -> given);
    if (attempt == 0 && kept.isPresent()) {
      return kept;
    }
    if (!keyboard().canAskSecret()) {
      return Optional.empty();
    }
    var secret = keyboard().secret(question.endsWith(":") ? question + " " : question + ": ");
    // A one-time code after the password must not replace it.
    if (attempt == 0 || question.toLowerCase(Locale.ROOT).contains("password")) {
      known.put(user, secret);
    }
    return secret.length == 0 ? Optional.empty() : Optional.of(secret);
  }

  @Override
  public synchronized Optional<char[]> remembered(String prompt, char[] rejected) {
    var name = "prompt " + prompt;
    var reply =
        Optional.ofNullable(known.get(name))
            .filter(kept -> !Arrays.equals(kept, rejected))
            .or(() -> once(prompt));
    reply.ifPresent(secret -> known.put(name, secret));
    return reply;
  }

  @Override
  public synchronized Optional<char[]> once(String prompt) {
    return keyboard().canAskSecret()
        ? Optional.of(keyboard().secret(prompt + " ")).filter(secret -> secret.length > 0)
        : Optional.empty();
  }

  @Override
  public void notice(String text) {
    console.get().warn(text);
  }

  @Override
  public synchronized Optional<char[]> sudo(String user, String host) {
    var name = "sudo " + user;
    var kept = Optional.ofNullable(known.get(name)).or(() -> given);
    if (host.isEmpty() && kept.isPresent()) {
      return kept;
    }
    if (!keyboard().canAskSecret()) {
      return Optional.empty();
    }
    var secret =
        keyboard()
            .secret(
                host.isEmpty()
                    ? "sudo password of %s (asked once, kept in memory): ".formatted(user)
                    : "sudo password of " + host + ": ");
    known.put(name, secret);
    return secret.length == 0 ? Optional.empty() : Optional.of(secret);
  }

  private Keyboard keyboard() {
    return console.get().keyboard();
  }
}
