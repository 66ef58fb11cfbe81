package skep.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.base.testing.Await;

class LogPatternTest {

  @Test
  void a_match_is_marked_whatever_its_case() {
    assertThat(LogPattern.of("refused|x*").marked("Connection REFUSED $1", "<", ">"))
        .isEqualTo("Connection <REFUSED> $1");
  }

  /// Without a limit the first takes hours, and the second ends the stack.
  @Test
  @Timeout(Await.LIMIT_SECONDS)
  void a_line_that_takes_too_long_counts_as_found() {
    assertThat(LogPattern.of("(.*a){20}b").isIn("a".repeat(60))).isTrue();
    assertThat(LogPattern.of("(a|b)*c").isIn("ab".repeat(8000))).isTrue();
    assertThat(LogPattern.of("(.*a){20}b").isIn("b")).isFalse();
  }

  @Test
  void a_long_line_is_searched_to_its_end() {
    var line = "x".repeat(256 << 10);

    assertThat(LogPattern.of("timeout|refused").isIn(line)).isFalse();
    assertThat(LogPattern.of("timeout|refused").isIn(line + "refused")).isTrue();
  }
}
