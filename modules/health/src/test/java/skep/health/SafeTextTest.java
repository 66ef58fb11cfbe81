package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SafeTextTest {
  @Test
  void control_characters_are_written_as_json_writes_them() {
    assertThat(SafeText.of("a\u001b]0;title\u0007b\u007f\u009b2J\r"))
        .isEqualTo("a\\u001b]0;title\\u0007b\\u007f\\u009b2J\\u000d");
  }

  @Test
  void characters_that_reorder_what_is_read_are_shown() {
    assertThat(SafeText.of("web\u202egnp\u2066x\u2069")).isEqualTo("web\\u202egnp\\u2066x\\u2069");
  }

  @Test
  void other_text_stays_as_it_is() {
    var text = "蜂巢 é עברית 🐝 …\tx\n";
    assertThat(SafeText.of(text)).isSameAs(text);
  }

  @Test
  void text_for_one_line_has_no_second_line() {
    assertThat(SafeText.line("node\nforged\trow\u2028x")).isEqualTo("node forged row\\u2028x");
  }

  @Test
  void of_what_a_program_wrote_only_colours_stay() {
    assertThat(SafeText.coloured("\u001b[1;31mred\u001b[0m \u001b[2Jx \u001b]0;t\u0007\u001b["))
        .isEqualTo("\u001b[1;31mred\u001b[0m \\u001b[2Jx \\u001b]0;t\\u0007\\u001b[");
  }

  @Test
  void what_a_program_wrote_is_quoted_without_its_colours() {
    assertThat(SafeText.quoted("\u001b[1;31mred\u001b[0m \u001b[2Jx\r"))
        .isEqualTo("red \\u001b[2Jx\\u000d");
  }
}
