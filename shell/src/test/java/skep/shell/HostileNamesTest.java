package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.text.ShellWords;
import skep.health.SafeText;
import skep.shell.terminal.Console;
import skep.text.JsonText;

/// Names, labels and errors that hold escape sequences do nothing to the terminal, and programs
/// still read them as they are.
class HostileNamesTest {
  private final SampleSwarm swarm = SampleSwarm.hostile();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node ls",
        "node ls --format 'table {{.Hostname}}'",
        "node inspect --pretty m1",
        "node inspect m1",
        "node inspect --format yaml m1",
        "node ps m1",
        "service ls",
        "service ps web",
        "service why web",
        "service inspect --pretty web",
        "ingress ls",
        "ingress inspect 8080",
        "swarm status",
        "doctor",
        "info",
        "node inspect '\u001b[2J'"
      })
  void a_terminal_gets_no_control_character(String line) {
    var shown = run(line, true);

    assertThat(shown).isNotEmpty();
    assertThat(shown.codePoints().filter(c -> SafeText.isControl(c) && c != '\n' && c != '\t'))
        .as(shown)
        .isEmpty();
    assertThat(shown.lines().filter(text -> text.startsWith("forged"))).as(shown).isEmpty();
  }

  @Test
  void a_template_and_a_list_of_names_are_safe_on_a_terminal() {
    for (var line : List.of("node ls --format '{{.Hostname}}'", "node ls --format name")) {
      assertThat(run(line, true)).contains("m1\\u001b]0;title").doesNotContain("\u001b");
    }
  }

  @Test
  void a_program_reads_names_as_they_are() {
    assertThat(run("node inspect --format '{{.Description.Hostname}}' m1", false))
        .isEqualTo("m1" + SampleSwarm.HOSTILE + "\n");

    var json = JsonText.read(run("node inspect --format json m1", false));
    assertThat(json.at("Description.Hostname").text()).isEqualTo("m1" + SampleSwarm.HOSTILE);

    var shown = JsonText.read(run("node inspect --format json m1", true));
    assertThat(shown).isEqualTo(json);
  }

  @Test
  void logs_keep_the_colours_of_containers_but_not_those_of_names() {
    var api =
        new FakeApi()
            .on(
                "GET /services/web",
                "{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{}}}}")
            .on(
                "GET /services/s1/logs",
                """
                {"Time":"2026-01-01T12:00:00Z","Stream":"stdout","TaskID":"t1","Task":"web.1",\
                "NodeID":"n1","Node":"m1\\u001b[2J","Text":"\\u001b[31mred\\u001b[0m"}
                {"Time":"2026-01-01T12:00:00Z","Stream":"end"}\
                """);

    assertThat(Run.of(api, "service logs web", true).exits(0).out())
        .isEqualTo("web.1.t1@m1\\u001b[2J    | \u001b[31mred\u001b[0m\n");
  }

  private String run(String line, boolean isTerminal) {
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, false, UTF_8);
    var console =
        new Console(out, out, isTerminal, Map.of("HOME", "/nowhere"), FakeKeyboard.NOBODY);
    swarm.run(ShellWords.split(line), console);
    return bytes.toString(UTF_8);
  }
}
