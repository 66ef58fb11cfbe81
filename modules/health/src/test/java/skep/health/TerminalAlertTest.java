package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TerminalAlertTest {

  @ParameterizedTest
  @CsvSource({
    "TERM=xterm-256color, <BEL>",
    "TERM=xterm-kitty, <ESC>]9;skep: web fails<BEL>",
    "TERM=xterm-256color TERM_PROGRAM=iTerm.app, <ESC>]9;skep: web fails<BEL>",
    "TERM=foot, <ESC>]777;notify;skep;web fails<BEL>",
    "TERM=xterm-256color VTE_VERSION=7600, <ESC>]777;notify;skep;web fails<BEL>",
    "TERM=tmux-256color TERM_PROGRAM=WezTerm, <BEL>",
    "TERM=xterm-kitty SKEP_ALERTS=bell, <BEL>",
    "TERM=xterm-kitty SKEP_ALERTS=off, ''",
  })
  void a_terminal_is_called_in_the_way_it_understands(String environment, String expected) {
    assertThat(TerminalAlert.of("web fails", variables(environment)))
        .isEqualTo(expected.replace("<BEL>", "\u0007").replace("<ESC>", "\u001b"));
  }

  @ParameterizedTest
  @CsvSource({"TERM=xterm-kitty", "TERM=foot"})
  void a_text_cannot_end_the_sequence(String environment) {
    var alert = TerminalAlert.of("a\u0007b\u001b\\c", variables(environment));

    assertThat(alert.substring(1, alert.length() - 1)).doesNotContain("\u0007", "\u001b");
  }

  private static Map<String, String> variables(String text) {
    return Stream.of(text.split(" "))
        .map(pair -> pair.split("=", 2))
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }
}
