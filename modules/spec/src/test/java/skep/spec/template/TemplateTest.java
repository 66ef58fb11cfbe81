package skep.spec.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.spec.template.Template.FormatLimit;
import skep.spec.template.Template.TemplateException;
import skep.text.JsonText;
import skep.text.Value;

class TemplateTest {
  private static final Value DATA =
      JsonText.read(
          """
          {"ID":"abc","N":3,"On":true,"Off":false,"Empty":"","Labels":{"disk":"ssd","a.b":"x"},
           "Ports":[{"P":80},{"P":443}],"Names":["web","api"],"Spec":{"Role":"manager"}}\
          """);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "{{.ID}}|abc",
        "{{ .Spec.Role }}!|manager!",
        "{{.Missing}}|<no value>",
        "{{index .Labels \"a.b\"}}|x",
        "{{(index .Ports 1).P}}|443",
        "{{json .Ports}}|[{\"P\":80},{\"P\":443}]",
        "{{.Ports}}|[map[P:80] map[P:443]]",
        "{{upper .ID}} {{lower \"ABC\"}} {{title .Spec.Role}}|ABC abc Manager",
        "{{join .Names \",\"}}|web,api",
        "{{index (split \"a-b\" \"-\") 1}}|b",
        "{{truncate .Spec.Role 3}}|man",
        "{{if .On}}yes{{else}}no{{end}}|yes",
        "{{if .Empty}}yes{{else if eq .N 3}}three{{else}}no{{end}}|three",
        "{{range .Names}}<{{.}}>{{end}}|<web><api>",
        "{{range $k, $v := .Labels}}{{$k}}={{$v}};{{end}}|a.b=x;disk=ssd;",
        "{{range .Nothing}}x{{else}}none{{end}}|none",
        "{{range .Ports}}{{.P}}/{{$.ID}} {{end}}.|80/abc 443/abc .",
        "{{with .Spec}}{{.Role}}{{end}}|manager",
        "{{and .On .N}} {{or .Empty .ID}} {{not .Off}}|3 abc true",
        "{{eq .ID \"x\" \"abc\"}} {{ne .N 4}} {{gt .N 2}}|true true true",
        "{{len .Names}}|2",
        "a {{- .ID -}} b|aabcb",
        "{{/* nothing */}}x|x",
        "{{$x := .N}}{{$x}}|3",
        "{{pad .ID 1 2}}.| abc  .",
        "{{printf \"%-s,%-5s,%5s\" .ID .ID .ID}}|abc,abc  ,  abc",
        "{{printf \"%03d %d%% %\" .N .N}}|003 3% %",
      },
      ignoreLeadingAndTrailingWhitespace = false,
      maxCharsPerColumn = 200)
  void renders(String source, String expected) {
    assertThat(Template.compile(source).render(DATA)).isEqualTo(expected);
  }

  @Test
  void a_pipe_hands_its_value_on_as_the_last_argument() {
    var template = Template.compile("{{.Spec.Role | upper | printf \"%q\"}}");

    assertThat(template.render(DATA)).isEqualTo("\"MANAGER\"");
  }

  @Test
  void printf_pads() {
    assertThat(Template.compile("{{printf \"%-5s%d\" .ID .N}}").render(DATA)).isEqualTo("abc  3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "{{.ID |unclosed action",
        "{{if .ID}}x|missing {{end}}",
        "{{end}}|unexpected {{end}}",
        "{{frobnicate .ID}}|function \"frobnicate\" not defined",
        "{{\"open}}|unclosed action"
      })
  void says_what_is_wrong_with_a_template(String source, String complaint) {
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> Template.compile(source))
        .withMessageContaining(complaint);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{{pad .ID -1 0}}",
        "{{pad .ID 0 99999999999}}",
        "{{printf \"%99999999999s\" .ID}}",
        "{{printf \"%f\" .N}}",
        "{{truncate .ID}}",
        "{{printf}}"
      })
  void says_what_is_wrong_with_a_call(String source) {
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> Template.compile(source).render(DATA));
  }

  @Test
  void a_row_without_the_field_names_those_it_has() {
    var row = new Value.Fields(Map.of("ID", Value.of("a")));

    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> Template.compile("{{.Nam}}").renderRows(List.of(row)))
        .withMessage("template: no field .Nam, there are: .ID");
  }

  /// Each of them doubles a text.
  private static final String DOUBLING =
      "{{with print . .}}".repeat(26) + "{{len .}}" + "{{end}}".repeat(26);

  @Test
  void a_text_that_doubles_again_and_again_is_refused_before_it_fills_the_memory() {
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> Template.compile(DOUBLING).render(DATA))
        .withMessageContaining("too long a text");
  }

  @Test
  void all_rows_have_one_limit_together() {
    var row = (Value.Fields) DATA;
    var template = Template.compile("{{printf \"%10000s\" .ID}}");

    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> template.renderRows(Collections.nCopies(2_000, row)))
        .withMessageContaining("too long a text");
  }

  @Test
  void a_process_with_others_to_serve_has_a_limit_of_its_own() {
    var limit = new FormatLimit(3_000, () -> new IllegalStateException("elsewhere"));
    var template = Template.compile("{{printf \"%600s\" .ID}}");

    assertThat(Template.limited(limit, () -> template.render(DATA))).hasSize(600);
    assertThatIllegalStateException()
        .isThrownBy(() -> Template.limited(limit, () -> template.render(List.of(DATA, DATA))));
  }

  @Test
  void steps_that_write_nothing_count_against_the_limit() {
    var limit = new FormatLimit(3_000, () -> new IllegalStateException("too many steps"));
    var template = Template.compile("{{range $.Names}}".repeat(16) + "{{end}}".repeat(16));

    assertThatIllegalStateException()
        .isThrownBy(() -> Template.limited(limit, () -> template.render(DATA)));
  }
}
