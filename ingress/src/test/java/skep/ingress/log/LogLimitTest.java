package skep.ingress.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

class LogLimitTest {
  private static final Instant T = Instant.parse("2026-01-01T00:00:00Z");

  private final LogLimit limit = new LogLimit();

  private static LogRecord line(String method, int second) {
    var line = new LogRecord(Level.WARNING, "an unknown peer connected");
    line.setSourceClassName("Some");
    line.setSourceMethodName(method);
    line.setInstant(T.plusSeconds(second));
    return line;
  }

  @Test
  void one_cause_fills_no_disk_and_hides_no_other() {
    int logged = 0;
    for (int i = 0; i < 1_000; i++) {
      logged += limit.isLoggable(line("one", 1)) ? 1 : 0;
    }
    var next = line("one", 62);

    assertThat(logged).isEqualTo(LogLimit.LINES_MAX);
    assertThat(limit.isLoggable(line("other", 1))).isTrue();
    assertThat(limit.isLoggable(next)).isTrue();
    assertThat(next.getMessage())
        .isEqualTo("an unknown peer connected (980 more lines like this were left out)");
  }
}
