package skep.shell.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.text.YamlText;
import skep.shell.format.TextTable.Spacing;
import skep.text.JsonText;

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
    assertThat(LISTING.render("", 20, false).replaceAll("\\s+", " "))
        .contains("image:1.2.3", "error: a long error that nobody may cut, however narrow it gets");
    assertThat(LISTING.render("", 0, false)).contains("registry.example.com/team/image");
  }

  @Test
  void at_80_columns_an_error_stands_below_its_task() {
    var tasks = new TextTable("ID  NAME  IMAGE  NODE  DESIRED STATE  CURRENT STATE  ERROR  PORTS");
    tasks.row(
        "7nyusgxtigat",
        "shop_web.1",
        "shop/web:1.4",
        "docker-node01",
        "Running",
        "Running about a minute ago",
        "",
        "");
    tasks.row(
        "dh3s2skylwge",
        "shop_web.2",
        "shop/web:1.4",
        "docker-node02",
        "Shutdown",
        "Failed 2 minutes ago",
        "task: non-zero exit (1)",
        "");

    assertThat(tasks.fitted(80))
        .isEqualTo(
            """
            NAME        IMAGE         NODE           CURRENT STATE               PORTS
            shop_web.1  shop/web:1.4  docker-node01  Running about a minute ago
            shop_web.2  shop/web:1.4  docker-node02  Failed 2 minutes ago
                error: task: non-zero exit (1)
            """);
    assertThat(tasks.fitted(0)).isEqualTo(tasks.toString());
  }

  @Test
  void at_80_columns_the_preflight_loses_nothing() {
    var hosts =
        new TextTable("HOST  SSH  KEY  SUDO  OS/ARCH  DOCKER  CPU/RAM/DISK  CLOCK  SKEP  PORTS TO");
    var cells =
        List.of(
            "docker-node01",
            "42ms",
            "known",
            "password",
            "debian12/amd64",
            "20.10.24",
            "16/64G/400G",
            "+0.1s",
            "no swarm",
            "docker-node02 ok  docker-node03 X");
    hosts.row(cells);

    assertThat(hosts.fitted(80)).contains(cells);
    assertThat(hosts.fitted(80).lines()).allMatch(line -> line.length() <= 80);
  }

  @Test
  void the_heading_of_errors_is_not_red() {
    var table = List.of(List.of("NAME", "ERROR"), List.of("web.1", ""));

    assertThat(TextTable.render(table, Spacing.DOCKER, true)).doesNotContain("\033");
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
