package skep.shell.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.format.TextTable.Spacing;
import skep.text.JsonText;
import skep.text.YamlText;

class FormatsTest {
  private static final Listing<String> LISTING =
      Listing.of(List.of("a1"))
          .column("ID", id -> id)
          .column("Image", _ -> "registry.example.com/team/image:1.2.3")
          .column("Error", _ -> "a long error that nobody may cut, however narrow it gets")
          .wide("Name", _ -> "web");

  @Test
  void a_narrow_terminal_cuts_the_image_and_never_the_error() {
    assertThat(LISTING.render("", 90, false))
        .isEqualTo(
            """
            ID  IMAGE                         ERROR
            a1  …xample.com/team/image:1.2.3  a long error that nobody may cut, however narrow it gets
            """);
    assertThat(LISTING.render("", 20, false)).contains("…age:1.2.3", "narrow it gets");
    assertThat(LISTING.render("", 0, false)).contains("registry.example.com/team/image");
  }

  @ParameterizedTest
  @CsvSource({
    "REPLICAS, 2/3, true",
    "REPLICAS, 3/3, false",
    "REPLICAS, 10/9 (max 2 per node), false",
    "REPLICAS, 0/1 (3/3 completed), false",
    "STATUS, Down, true",
    "STATUS, Ready, false",
    "MANAGER STATUS, Unreachable, true",
    "CURRENT STATE, Rejected 3 seconds ago, true",
    "CURRENT STATE, Running 3 seconds ago, false",
    "NAME, Down, false"
  })
  void on_a_terminal_what_is_wrong_is_red_and_takes_no_more_room(
      String header, String cell, boolean isRed) {
    var table = List.of(List.of(header, "NEXT"), List.of(cell, "x"));

    var coloured = TextTable.render(table, Spacing.DOCKER, true);

    assertThat(coloured.contains("\033[1;31m" + cell + "\033[0m")).isEqualTo(isRed);
    assertThat(coloured.replaceAll("\033\\[[0-9;]*m", "")).isEqualTo(TextTable.render(table));
  }

  @Test
  void wide_has_all_columns_and_name_only_the_name() {
    assertThat(LISTING.render("wide", 20, false))
        .startsWith("ID        IMAGE ")
        .contains("NAME")
        .contains("registry.example.com/team/image:1.2.3");
    assertThat(LISTING.render("name", 20, false)).isEqualTo("web\n");
  }

  @Test
  void yaml_quotes_what_it_must() {
    var value =
        JsonText.read(
            """
            {"Name":"web","Version":"1.10","On":"yes","Empty":"","Count":3,"None":[],\
            "Labels":{"a b":"x: y","z":"plain/value"},"List":[{"A":1,"B":["c","d e"]},"f"]}\
            """);

    assertThat(YamlText.write(value))
        .isEqualTo(
            """
            Name: web
            Version: "1.10"
            "On": "yes"
            Empty: ""
            Count: 3
            None: []
            Labels:
              "a b": "x: y"
              z: plain/value
            List:
              - A: 1
                B:
                  - c
                  - "d e"
              - f
            """);
  }
}
