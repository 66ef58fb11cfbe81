package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneOffset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonLogLineTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          pino    | {"level":50,"time":1767236400250,"pid":7,"msg":"no db"}                         | 2026-01-01 03:00:00.250 ERROR no db pid=7
          bunyan  | {"name":"my app","level":30,"msg":"up","time":"2026-01-01T03:00:00.250Z"}       | 2026-01-01 03:00:00.250 INFO  up name="my app"
          zap     | {"level":"warn","ts":1767236400.25,"msg":"slow","db":{"ms":9}}                  | 2026-01-01 03:00:00.250 WARN  slow db={"ms":9}
          zap ISO | {"level":"info","ts":"2026-01-01T04:00:00.250+0100","msg":"up"}                 | 2026-01-01 03:00:00.250 INFO  up
          nanos   | {"ts":1767236400250000000,"msg":"up"}                                           | 2026-01-01 03:00:00.250 up
          logrus  | {"level":"warning","msg":"slow","time":"2026-01-01T04:00:00+01:00"}             | 2026-01-01 03:00:00.000 WARN  slow
          slog    | {"time":"2026-01-01T03:00:00.250123456Z","level":"ERROR","msg":"x","err":"EOF"} | 2026-01-01 03:00:00.250 ERROR x err=EOF
          CLEF    | {"@t":"2026-01-01T03:00:00.25Z","@mt":"hi {Name} {@No}","Name":"$1"}            | 2026-01-01 03:00:00.250 INFO  hi $1 {@No}
          Serilog | {"Timestamp":"2026-01-01T03:00:00Z","Level":"Information","MessageTemplate":"{N:0} left","Properties":{"N":3,"A":true}} | 2026-01-01 03:00:00.000 INFO  3 left A=true
          odd     | {"time":"noon\\u0007","level":"\\u001b[2J","message":"a\\nb\\u001b[31m","\\u009b":1} | noon\\u0007 \\u001b[2J a b\\u001b[31m \\u009b=1
          """)
  void known_fields_become_time_level_and_message(String library, String line, String shown) {
    assertThat(JsonLogLine.of(line).map(json -> json.text(ZoneOffset.UTC)))
        .as(library)
        .contains(shown);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "plain",
        "{",
        "{\"msg\":\"a\"} b",
        "{\"level\":30}",
        "[\"msg\"]",
        "{\"msg\":\"\\u12"
      })
  void other_lines_are_left_alone(String line) {
    assertThat(JsonLogLine.of(line)).isEmpty();
  }
}
