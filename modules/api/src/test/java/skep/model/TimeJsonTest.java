package skep.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimeJsonTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-24T20:19:18Z",
        "2026-12-24T20:19:18.5Z",
        "2024-02-29T23:59:59.123456789Z",
        "0001-01-01T00:00:00Z",
        "1969-12-31T23:59:59.000000001Z",
        "2026-12-24T20:19:18+01:00",
        "2026-12-24T24:00:00Z",
        "+12026-12-24T20:19:18Z",
      })
  void a_time_is_read_as_the_jdk_reads_it(String text) {
    assertThat(TimeJson.read(text)).isEqualTo(Instant.parse(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Z",
        "2026-12-24T20:19Z",
        "2026-02-30T00:00:00Z",
        "2026-12-24T20:60:18Z",
        "2026-12-24T20:19:18.1234567890Z",
        "2026-12-24T20:19:1xZ",
        "2026-12-24 20:19:18Z",
      })
  void an_invalid_time_is_refused(String text) {
    assertThatThrownBy(() -> TimeJson.read(text)).isInstanceOf(DateTimeException.class);
  }
}
