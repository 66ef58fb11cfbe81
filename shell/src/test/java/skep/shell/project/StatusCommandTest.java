package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.text.JsonText;
import skep.text.Value;

/// `skep status` with the sample project of `ProjectCheckTest`. `-Dskep.rewrite=true` writes the
/// golden files again.
final class StatusCommandTest {
  private static final Path SAMPLES = Path.of("../modules/health/src/test/resources/status");
  private static final Path GOLDEN = Path.of("src/test/resources/status");

  /// The responses by path. A sample has only those that differ from the healthy project's.
  private static Map<String, String> responses(String sample) throws IOException {
    var responses = new LinkedHashMap<String, String>();
    for (var name : List.of("healthy", sample)) {
      var json = (Value.Fields) JsonText.read(Files.readString(SAMPLES.resolve(name + ".json")));
      json.values().forEach((path, value) -> responses.put(path, JsonText.write(value)));
    }
    return responses;
  }

  private static FakeApi api(String sample) throws IOException {
    return api(responses(sample));
  }

  private static FakeApi api(Map<String, String> responses) {
    var api = new FakeApi();
    responses.forEach((path, json) -> api.on("GET " + path, json));
    return api;
  }

  private static void golden(String name, String text) throws IOException {
    var file = GOLDEN.resolve(name + ".txt");
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.createDirectories(GOLDEN);
      Files.writeString(file, text);
    }
    assertThat(text).isEqualTo(Files.readString(file));
  }

  @ParameterizedTest
  @CsvSource({
    "healthy, 0, 80, 24", "gaps, 10, 80, 24", "failing, 1, 80, 24",
    "healthy, 0, 120, 36", "gaps, 10, 120, 36", "failing, 1, 120, 36"
  })
  void a_project_fits_one_screen(String sample, int exit, int width, int height)
      throws IOException {
    var terminal = Map.of("COLUMNS", "" + width, "TERM", "xterm", "NO_COLOR", "1");
    var out = Run.onTerminal(terminal, api(sample), "status shop").exits(exit).complains("").out();

    golden("%s-%dx%d".formatted(sample, width, height), out);
    assertThat(out.lines()).hasSizeLessThan(height - 1).allMatch(line -> line.length() <= width);
  }

  @Test
  void json_has_every_line() throws IOException {
    var out = Run.of(api("healthy"), "status --format json").exits(0).out();

    golden("status-json", "$ skep status --format json\n" + out + "exit 0\n");
  }

  @Test
  void several_projects_show_their_urls_and_what_needs_attention() throws IOException {
    var responses = responses("gaps");
    responses.compute(
        "/services",
        (_, json) -> json.replaceAll("(shop_worker.{0,50}namespace\":\")shop", "$1mail"));
    responses.put(
        "/skep/whoami", "{\"ID\":\"ann\",\"Role\":\"view\",\"Grants\":{\"Stacks\":[\"shop\"]}}");
    var api = api(responses);

    golden("all", Run.of(api, "status").exits(8).out());
    assertThat(api.calls).noneMatch(call -> call.contains("/stacks/mail"));
    assertThat(Run.of(api, "status --format wide").out()).contains("certificate", "release");
    Run.of(api, "status --format '{{.Name}} {{.State}}'").prints("mail unknown\nshop gap\n");
  }

  @Test
  void a_failure_outranks_what_is_unknown_and_that_outranks_a_gap() throws IOException {
    for (var sample : Map.of("healthy", 8, "gaps", 8, "failing", 1).entrySet()) {
      var responses = responses(sample.getKey());
      responses.remove("/skep/stacks/shop/revisions");

      assertThat(Run.of(api(responses), "status -p shop").exits(sample.getValue()).out())
          .containsPattern("release +UNKNOWN +no answer scripted");
    }
  }

  @Test
  void a_missing_project_is_not_found_unless_the_quorum_is_lost() throws IOException {
    var responses = responses("healthy");
    assertThat(Run.of(api(responses), "status shpo").exits(3).err())
        .contains("shpo is not deployed");

    responses.put("/services", "[]");
    Run.of(api(responses), "status")
        .exits(0)
        .prints("No project is deployed; `skep up` deploys one.\n");

    responses.compute("/skep/status", (_, json) -> json.replace("HEALTHY", "NO QUORUM"));
    assertThat(Run.of(api(responses), "status shpo").exits(8).err()).contains("no quorum");
  }

  @Test
  void without_a_project_a_down_node_or_a_refusal_is_no_success() throws IOException {
    var responses = responses("healthy");
    responses.put("/services", "[]");
    responses.put("/tasks", "[]");
    responses.put("/skep/volumes", "[]");
    responses.put("/skep/routes", "[]");

    var refusing = api(responses).refuse("GET /skep/ingress", 500, "busy");
    assertThat(Run.of(refusing, "status").exits(8).err())
        .contains("the ports could not be read: busy");

    var silent = new LinkedHashMap<>(responses);
    silent.compute("/nodes", (_, json) -> json.replaceFirst("\"ready\"", "\"disconnected\""));
    assertThat(Run.of(api(silent), "status").exits(0).err()).contains("has problems outside");

    responses.compute("/nodes", (_, json) -> json.replaceFirst("(.*)\"ready\"", "$1\"down\""));
    for (var line : List.of("status", "status --all --format json")) {
      assertThat(Run.of(api(responses), line).exits(10).err())
          .containsPattern("no project is deployed, and docker-node0. is down");
    }
  }

  @ParameterizedTest
  @CsvSource({"shop --all", "-p shop --all", "-p shop shop", "a/b", "-p=", "shop mail"})
  void wrong_selections_are_refused(String words) {
    Run.of(new FakeApi(), "status " + words).exits(2);
  }

  @Test
  void a_text_from_the_swarm_cannot_steer_the_terminal() throws IOException {
    var responses = responses("failing");
    responses.replaceAll((_, json) -> json.replace("Access Denied", "a\\u001b[2J\\nforged"));

    assertThat(
            Run.onTerminal(Map.of("TERM", "xterm", "COLUMNS", "200"), api(responses), "status")
                .out())
        .contains("\033[1;31mFAILING", "a\\u001b[2J forged")
        .doesNotContain("\033[2J");
  }
}
