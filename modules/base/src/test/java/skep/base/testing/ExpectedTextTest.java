package skep.base.testing;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ExpectedTextTest {
  @Test
  void a_failure_has_the_differing_lines_and_the_command() {
    assertThatThrownBy(() -> ExpectedText.check("f", "a\nb\nd\n", "a\nc\nc\nd\n", "SomeTest"))
        .hasMessage(
            """
            the output differs from f
            f, from line 2:
            - b
            + c
            + c
            If that is intended, run `./test SomeTest -Dskep.rewrite=true`, and review the diff.\
            """);
  }

  @Test
  void only_the_same_files_with_the_same_texts_pass() {
    var files = Map.of("f", "a\n", "empty", "");

    assertThatCode(() -> ExpectedText.check(files, files, "T")).doesNotThrowAnyException();
    for (var other : List.of(Map.of("f", "a\n"), Map.of("f", "a", "empty", ""))) {
      assertThatThrownBy(() -> ExpectedText.check(files, other, "T"))
          .hasMessageContaining("differs");
      assertThatThrownBy(() -> ExpectedText.check(other, files, "T"))
          .hasMessageContaining("differs");
    }
  }
}
