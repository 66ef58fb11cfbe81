package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.terminal.BackgroundQuery.Response;
import skep.tui.terminal.Palette.Theme;

/// Whether a terminal's background is light.
final class ThemeTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          light, 15;0,         true
          dark,  0;15,         false
          '',    0;15,         true
          '',    0;default;15, true
          '',    15;0,         false
          '',    15;default;8, false
          """)
  void the_environment_tells_and_the_setting_goes_first(
      String setting, String colours, boolean isLight) {
    assertThat(Theme.isLight(Map.of("SKEP_THEME", setting, "COLORFGBG", colours)))
        .contains(isLight);
  }

  @Test
  void an_environment_may_not_tell() {
    assertThat(Theme.isLight(Map.of())).isEmpty();
    assertThat(Theme.isLight(Map.of("COLORFGBG", "0;default"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          rgb:ffff/ffff/ffff, true
          rgb:fd/f6/e3,       true
          rgb:0000/2b2b/3636, false
          rgb:0/0/0,          false
          """)
  void a_terminal_answers(String colour, boolean isLight) {
    var response = Response.of("\u001b]11;" + colour + "\u001b\\\u001b[?62;4c");

    assertThat(response.isLight()).contains(isLight);
    assertThat(response.typed()).isEmpty();
  }

  @Test
  void keys_that_are_typed_meanwhile_are_kept() {
    var response = Response.of("j\u001b[?62;4cq");

    assertThat(response.isLight()).isEqualTo(Optional.empty());
    assertThat(response.typed()).isEqualTo("jq");
  }
}
