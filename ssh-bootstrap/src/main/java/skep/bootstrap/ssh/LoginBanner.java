package skep.bootstrap.ssh;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/// What a server says during one login. Most banners are legal notices, so the text is shown only
/// if the login waits, asks for a password or is refused. Thread-safe.
final class LoginBanner implements AutoCloseable {
  private static final Duration DELAY = Duration.ofSeconds(2);
  private static final int LINES_MAX = 100;
  private static final int LINE_CHARS_MAX = 2000;

  private final String host;
  private final Secrets secrets;
  private final Set<String> lines = new LinkedHashSet<>();
  private final Deadline delay;
  private boolean isShown;

  LoginBanner(String host, Secrets secrets) {
    this.host = host;
    this.secrets = secrets;
    this.delay = new Deadline(this::show, DELAY);
  }

  /// Ignores repeated lines, because the second client receives the same banner.
  synchronized void add(String text) {
    for (var whole : text.lines().map(OpenSshPrompts::printable).toList()) {
      var line = whole.substring(0, Math.min(whole.length(), LINE_CHARS_MAX));
      if (!line.isEmpty() && lines.size() < LINES_MAX && lines.add(line) && isShown) {
        secrets.notice(host + ": " + line);
      }
    }
  }

  /// Shows the lines so far, and later ones as they arrive.
  synchronized void show() {
    if (!isShown) {
      isShown = true;
      lines.forEach(line -> secrets.notice(host + ": " + line));
    }
  }

  @Override
  public synchronized void close() {
    lines.clear();
    delay.close();
  }
}
