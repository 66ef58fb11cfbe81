package skep.tui.logs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SeverityTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '>',
      textBlock =
          """
          INFO    > 192.0.2.7 - - "GET /static/NotFoundError.js HTTP/1.1" 200 615
          INFO    > 192.0.2.7 - - "GET /?level=error HTTP/2.0" 404 5 "-" "ERROR bot"
          ERROR   > 192.0.2.7 - - "GET /INFO HTTP/1.1" 502 157
          ERROR   > INFO: 192.0.2.7:80 - "POST / HTTP/1.1" 500 Internal Server Error
          WARNING > WARNING "GET /x HTTP/1.1" 404 179
          INFO    > GET /NotFoundError.js 200 3.1 ms
          INFO    > INFO GET /slow 512 ms
          INFO    > {"uri":"/NotFoundError.js","method":"GET","status":200}
          ERROR   > method=POST path=/pay status=402 level=error
          WARNING > {"method":"GET","status":404,"level":"warn"}
          ERROR   > level=info method=GET path=/ status=503
          ERROR   > [GIN] 2026/01/01 - 14:02:02 | 500 | 1ms | 192.0.2.7 | GET "/"
          UNKNOWN > loaded /static/NotFoundError.js
          ERROR   > java.io.IOException: GET /x failed
          WARNING > 2:02PM WRN the disk is slow
          ERROR   > [14:02:02 FTL] the host has stopped
          ERROR   > FATA[0000] no configuration
          INFO    > 2:02PM INF retry after an Error
          INFO    > 2:02PM DBG connected
          """)
  void a_line_has_the_level_of_its_status_or_its_words(Severity expected, String line) {
    assertThat(Severity.of(line)).isEqualTo(expected);
  }

  @Test
  void the_status_counts_after_a_long_url() {
    assertThat(Severity.of("\"GET /" + "a".repeat(900) + " HTTP/1.1\" 500 0"))
        .isEqualTo(Severity.ERROR);
  }
}
