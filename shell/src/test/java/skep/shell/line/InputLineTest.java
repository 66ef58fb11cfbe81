package skep.shell.line;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InputLineTest {

  /// Words in brackets, then `< FILE`, then the part for `/bin/sh` in braces; lines by `;`.
  private static String shown(String source) {
    return InputLine.parse(source, 1).stream()
        .map(InputLineTest::shown)
        .collect(Collectors.joining(" ; "));
  }

  private static String shown(InputLine line) {
    if (line.problem().isPresent()) {
      var problem = line.problem().get();
      return "%s at %d%s"
          .formatted(
              problem.message(), problem.number(), problem.isIncomplete() ? ", incomplete" : "");
    }
    var words = line.words().stream().map(InputLine.Word::text).toList();
    return (line.isLocal() ? "!" : words.toString())
        + line.answers().map(file -> " < " + file.text()).orElse("")
        + line.shell().map(rest -> " {" + rest.text() + "}").orElse("")
        + (" " + line.operator().symbol).stripTrailing();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '`',
      textBlock =
          """
          node ls                          ~ [node, ls]
          node  ls   # all of them         ~ [node, ls]
          node ls#x                        ~ [node, ls#x]
          a 'b c' "d  e" f\\ g             ~ [a, b c, d  e, f g]
          a '' b                           ~ [a, , b]
          a --x='{{.ID}}'                  ~ [a, --x={{.ID}}]
          a "{{.ID}}\\t{{.Name}}"          ~ [a, {{.ID}}\\t{{.Name}}]
          a "\\"q\\" \\$x"                 ~ [a, "q" $x]
          a $HOME x=1                      ~ [a, $HOME, x=1]
          a 'b;c' "d|e" f\\>g              ~ [a, b;c, d|e, f>g]
          a | grep b | wc -l               ~ [a] {| grep b | wc -l}
          a|grep b>f                       ~ [a] {|grep b>f}
          a >> 'my file'                   ~ [a] {>> 'my file'}
          a 2>&1 | less                    ~ [a] {2>&1 | less}
          a 2 > f                          ~ [a, 2] {> f}
          a '2'> f                         ~ [a, 2] {> f}
          a | awk '{print $1; x}' && b     ~ [a] {| awk '{print $1; x}' && b}
          a <f | wc >g                     ~ [a] < f {| wc >g}
          a < 'my file' --force            ~ [a, --force] < my file
          !ls -l | wc > x; echo            ~ ! {ls -l | wc > x; echo}
          a&&b||c&d                        ~ [a] && ; [b] || ; [c] & ; [d]
          a > f 2>&1 & # later             ~ [a] {> f 2>&1} &
          a | grep \\&                     ~ [a] {| grep \\&}
          !a &                             ~ ! {a &}
          a !b                             ~ [a, !b]
          """)
  void parses(String source, String expected) {
    assertThat(shown(source)).isEqualTo(expected);
  }

  @Test
  void a_line_goes_on_behind_a_backslash_a_pipe_and_in_quotes() {
    assertThat(shown("service create \\\n  --name web \\\r\n nginx"))
        .isEqualTo("[service, create, --name, web, nginx]");
    assertThat(shown("a |\n\n wc\nb")).isEqualTo("[a] {|\n\n wc} ; [b]");
    assertThat(shown("a 'b\nc'\nd")).isEqualTo("[a, b\nc] ; [d]");
    assertThat(shown("a | awk '{\n}' \\\n x\nd")).isEqualTo("[a] {| awk '{\n}' \\\n x} ; [d]");
    assertThat(shown("a | wc # that's all\nd")).isEqualTo("[a] {| wc # that's all} ; [d]");
  }

  @Test
  void a_line_knows_its_number_and_its_text() {
    assertThat(InputLine.parse("a\n\n# no\nb 'x\ny' |\n wc\r\nc  d", 10))
        .extracting(line -> line.number() + ": " + line.text())
        .containsExactly("10: a", "13: b 'x\ny' |\n wc", "16: c  d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "   ", "\n\n", "# only a comment"})
  void nothing_is_nothing(String source) {
    assertThat(InputLine.parse(source, 1)).isEmpty();
    assertThat(InputLine.last(source).words()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '`',
      textBlock =
          """
          a 'b                ~ unclosed quote ' at 1, incomplete
          a "b                ~ unclosed quote " at 1, incomplete
          a | grep 'b         ~ unclosed quote ' at 1, incomplete
          a \\                ~ nothing follows the last \\ at 1, incomplete
          a |                 ~ a command must follow | at 1, incomplete
          | a                 ~ no command before | at 1
          > a                 ~ no command before > at 1
          a &&                ~ [a] && ; a command must follow && at 1, incomplete
          a || ; b            ~ [a] || ; no command before ; at 1
          && a                ~ no command before && at 1
          a & &               ~ [a] & ; no command before & at 1
          a &> f              ~ &> is not supported at 1
          a <                 ~ a file name must follow < at 1
          a << f              ~ << is not supported by skep yet at 1
          a <(b)              ~ <( is not supported by skep yet at 1
          !                   ~ ! needs a command of this machine at 1
          """)
  void says_what_is_wrong(String source, String expected) {
    assertThat(shown(source)).isEqualTo(expected);
  }
}
