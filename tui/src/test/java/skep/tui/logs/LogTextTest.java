package skep.tui.logs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.tui.SampleLogs;
import skep.tui.cells.Line.Span;
import skep.tui.cells.Style;

final class LogTextTest {
  private static LogEntry entry(String raw) {
    return LogEntry.of(
        new LineId(Instant.EPOCH, "t", 1), SampleLogs.line(Instant.EPOCH, "web.1", raw));
  }

  private static List<Span> spans(String raw) {
    return LogText.coloured(entry(raw)).orElseThrow().spans();
  }

  @Test
  void colours_are_kept() {
    assertThat(spans("\033[1;31mno\033[0m, \033[92myes\033[39m \033[1mloud\033[m"))
        .containsExactly(
            new Span("no", Style.RED),
            new Span(", ", Style.PLAIN),
            new Span("yes", Style.GREEN),
            new Span(" ", Style.PLAIN),
            new Span("loud", Style.STRONG));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"38;5;1", "38;5;196", "38;2;250;40;30", "38:2::250:40:30", "97;41", "4:3;31"})
  void other_forms_of_a_colour_get_the_nearest_one(String codes) {
    assertThat(spans("\033[" + codes + "mx")).containsExactly(new Span("x", Style.RED));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10%\r55%\rdone",
        "done\r",
        "\033[2K\033[1G10%\r\033[2K\033[1Gdone",
        "10%\033[Gdone\033[K",
        "dox\bne",
        "\033]0;title\007do\033[2J\033[10;10Hne",
        "\033]8;;http://example.com\033\\done\033]8;;\033\\",
        "\033]52;c;eA==\007\033Pq#0\033\\\033(B\033cdone\033[?25l",
        "do\u202e\u009b\007ne\033",
        "done\033[38;5",
        "\033[38m\033[38;2;1m\033[99999999999mdone"
      })
  void other_codes_are_removed_and_a_progress_line_shows_its_last_state(String raw) {
    assertThat(entry(raw).text()).isEqualTo("done");
  }

  @Test
  void a_line_is_formatted_whole_and_then_cut_for_the_screen() {
    var entry = entry("{\"level\":50,\"msg\":\"%s\"}\r".formatted("x".repeat(100_000)));

    assertThat(entry.text())
        .startsWith("ERROR xxx")
        .endsWith("shows the rest)")
        .hasSizeLessThan(8_100);
    assertThat(entry.raw()).hasSizeLessThan(64_100);
  }

  @Test
  void the_fields_of_a_json_line_stand_one_below_the_other() {
    assertThat(
            LogText.whole(
                entry(
                    "{\"a\":[1,2],\"err\":{\"stack\":\"Error\\n at \\u001b[2Jpay\"},\"b\":\"\"}")))
        .containsExactly("a: [1,2]", "err.stack: Error", "     at pay", "b: ");
    assertThat(LogText.whole(entry("42"))).containsExactly("42");
  }

  private static List<String> troubles(String text) {
    var shown = new ArrayList<String>();
    var sieve = LogFilter.NONE.withIsTroubles(true).before(entry -> shown.add(entry.raw()));
    text.lines().map(LogTextTest::entry).forEach(sieve);
    return shown;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Traceback (most recent call last):\n  File \"app.py\", line 3\n    run()\nKeyError: 'a'",
        "panic: index out of range\n\ngoroutine 1 [running]:\nmain.(*S).run(0xc000, {0x1, 0x2})\n\t/app/main.go:8\nmain.main()",
        "SEVERE: no\njava.io.IOException\n\tat A.b(A.java:1)\nCaused by: x\n\t... 3 more",
        "time=1 level=warn msg=slow",
        "2026-01-01T14:02:01Z 0 [Warning] [MY-010068] [Server] ca.pem is self signed.",
        "PHP Warning:  Undefined variable $a in /app/index.php on line 3",
        "(node:1) [DEP0005] DeprecationWarning: Buffer() is deprecated",
        "E0101 14:02:01.000 1 main.go:3] no",
        "connection refused",
        "exits with code 1"
      })
  void an_error_is_shown_with_its_whole_trace(String error) {
    assertThat(troubles("ready\n  indented\n" + error + "\nINFO retry after an Error\n  indented"))
        .isEqualTo(error.lines().toList());
  }
}
