package skep.tui.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class InputDecoderTest {
  private static final long MS = 1_000_000;

  /// `^` is Esc, `|` separates two blocks that arrive 5 ms apart, and `_` is a pause of 100 ms.
  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "^[B# Down",
        "^|[B# Down",
        "^|[|B# Down",
        "^[|_|_|B# Down",
        "^|O|A# Up",
        "j^|[B^[|Ak# j Down Up k",
        "^[5|~# PageUp",
        "^|_|[# Esc [",
        "^|j# Esc j",
        "^|^[B# Esc Down",
        "^# Esc",
        "^^# Esc Esc",
        "^j# Alt-j",
        "^[H^OH^[1~^[7~# Home Home Home Home",
        "^[F^OF^[4~^[8~# End End End End",
        "^[1;3D^[1;5C^^[D^Od^[1;9C^b# Alt-Left Ctrl-Right Alt-Left Ctrl-Left Alt-Right Alt-b",
        "^OQ^[12~^[[B^[15~^[Z# F2 F2 F2 F5 Shift-Tab",
        "a^[?62;4cb^[99;5u^[I^[12;40R^[>0;1;0cc# a b c",
        "a^]11;rgb:0000/0000/0000^\\b^P1$r0m^\\c# a b c",
        "^[1;|_|_|_|_|_|_|y# y",
        "^[<0;5;7M^[<0;5;7m^[<65;1;1M^[<64;1;1M^[<2;1;1M# click(4,6) down up",
        "^[M !!# click(0,0)",
        "^[200~Sent by^[A Ann^[201~j# paste(Sent by^[A Ann) j",
        "^[20|0~a|_|_|b^[2|01~# paste(ab)",
        "é蜂🐝# é 蜂 🐝",
      })
  void an_input_is_one_input_however_its_characters_arrive(String blocks, String expected) {
    assertThat(decoded(blocks)).isEqualTo(expected);
  }

  @Test
  void control_characters_are_keys_also_inside_a_sequence() {
    assertThat(decoded("a\r\nb\n\t\177\b\0^[1;\003"))
        .isEqualTo("a Enter b Enter Tab Backspace Backspace Ctrl-Space Ctrl-C");
  }

  @Test
  void a_paste_that_never_ends_is_given_up_and_a_huge_one_is_not_kept() {
    assertThat(decoded("^[200~ab" + "|_".repeat(25) + "|q")).isEqualTo("paste(ab) q");
    assertThat(decoded("^[200~" + "x".repeat(1_000_000) + "^[201~"))
        .hasSize("paste()".length() + Input.Pasted.LIMIT + 1);
  }

  private static String decoded(String blocks) {
    var names = new ArrayList<String>();
    var decoder = new InputDecoder(keystroke -> names.add(name(keystroke.input())));
    long now = 0;
    for (var block : (blocks + "|_").replace('^', '\033').split("\\|", -1)) {
      now += block.equals("_") ? 100 * MS : 5 * MS;
      if (block.equals("_")) {
        decoder.idle(now);
        continue;
      }
      for (int i = 0; i < block.length(); i++) {
        decoder.accept(block.charAt(i), now, i < block.length() - 1);
      }
    }
    return String.join(" ", names).replace('\033', '^');
  }

  private static String name(Input input) {
    return switch (input) {
      case Input.Pressed(var key) -> key.name();
      case Input.Pasted(var text) -> "paste(" + text + ")";
      case Input.Clicked(var x, var y) -> "click(%d,%d)".formatted(x, y);
      case Input.Scrolled(var isDown) -> isDown ? "down" : "up";
    };
  }
}
