package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.FakeApi;
import skep.shell.Run;

/// A service's spec goes through an editor; nothing changes without a yes.
final class ServiceEditTest {
  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web",\
      "TaskTemplate":{"ContainerSpec":{"Image":"nginx:1"}}}}\
      """;
  private static final String DRY =
      """
      {"Changes":[{"Action":"update","Kind":"service","ID":"s1","Name":"web",\
      "Detail":"1 task is replaced"}],"Causes":[]}\
      """;
  private static final String NEWER = "sed -i s/nginx:1/nginx:2/";

  private final FakeApi api =
      new FakeApi().on("GET /services/web", SERVICE).on("POST /services/s1/update", DRY);

  @ParameterizedTest
  @ValueSource(strings = {"y", "yes"})
  void what_changes_is_shown_and_done_after_a_yes(String answer) {
    Run.edited(api, "service edit -d web", NEWER, answer)
        .exits(0)
        .prints(
            """
            image nginx:1 -> nginx:2
            WOULD     KIND      NAME      DETAIL
            update    service   web       1 task is replaced
            web
            """);

    assertThat(api.calls)
        .extracting(call -> call.replaceFirst(" \\{.*", ""))
        .containsExactly(
            "GET /services/web",
            "POST /services/s1/update?dryRun=1&version=5",
            "POST /services/s1/update?registryAuthFrom=spec&version=5",
            "GET /skep/blocked-ports");
    assertThat(api.body("POST /services/s1/update")).contains("nginx:2");
  }

  @Test
  void without_a_yes_the_text_is_kept_and_nothing_is_changed() throws IOException {
    var run = Run.edited(api, "service edit -d web", NEWER, "").exits(9);

    assertThat(run.err()).contains("nothing was changed");
    assertThat(kept(run)).contains("nginx:2");
    assertThat(api.calls).noneMatch(call -> call.contains("registryAuthFrom"));
  }

  @Test
  void a_file_that_is_left_as_it_was_changes_nothing() {
    Run.edited(api, "service edit web", "true", "y").exits(0).prints("nothing was changed\n");

    assertThat(api.calls).containsExactly("GET /services/web");
  }

  @Test
  void a_mistake_in_the_text_is_reported_and_the_text_is_kept() throws IOException {
    var run = Run.edited(api, "service edit web", "sed -i 1d", "y").exits(2);

    assertThat(run.err()).contains("invalid service spec: ");
    assertThat(kept(run)).contains("nginx:1");
  }

  @Test
  void a_mistake_opens_the_editor_again_at_its_line(@TempDir Path directory) throws IOException {
    var editor = directory.resolve("vi");
    Files.writeString(
        editor,
        """
        case $1 in
        +*) sed -n "$((${1#+} - 1))p" "$2" | grep -q 'not JSON' && sed -i "${1#+}s/oops/\\"nginx:2\\"/" "$2" ;;
        *) sed -i 's/"nginx:1"/oops/' "$1" ;;
        esac
        """);

    var run = Run.edited(api, "service edit -d web", "sh " + editor, "y").exits(0);

    assertThat(run.out()).contains("nginx:2");
  }

  /// The text whose file the hint names.
  private static String kept(Run run) throws IOException {
    var file = Path.of(run.err().strip().replaceFirst("(?s).*your text is in (\\S+).*", "$1"));
    var text = Files.readString(file);
    Files.delete(file);
    return text;
  }

  @Test
  void an_editor_that_fails_changes_nothing() {
    Run.edited(api, "service edit web", "false", "y")
        .exits(1)
        .complains(
            """
            error: false ended with exit code 1; nothing was changed
            hint:  EDITOR names the editor
            """);
  }

  @Test
  void a_script_is_told_what_to_use() {
    Run.of(api, "service edit web")
        .exits(9)
        .complains(
            """
            error: an editor needs a terminal; nothing was changed
            hint:  in scripts: skep service update web
            """);
  }

  @Test
  void a_text_that_the_swarm_calls_invalid_opens_the_editor_again() {
    var strict = refusing(400).on("POST /services/s1/update", DRY);
    var editor = "sed -i -e '/skep: no good/,$s/nginx:2/nginx:3/' -e s/nginx:1/nginx:2/";

    Run.edited(strict, "service edit -d web", editor, "y").exits(0);

    assertThat(strict.body("POST /services/s1/update")).contains("nginx:3");
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403})
  void a_refused_text_is_kept(int status) throws IOException {
    var run = Run.edited(refusing(status), "service edit web", NEWER, "y");

    assertThat(run.err()).contains("no good", "your text is in ");
    assertThat(kept(run)).contains("nginx:2").doesNotContain("skep:");
  }

  @Test
  void an_editor_that_fails_in_a_later_round_leaves_the_text() throws IOException {
    var editor = "! grep -q oops \"$1\" && sed -i 1s/^/oops/";
    var run = Run.edited(api, "service edit web", editor, "y").exits(1);

    assertThat(run.err()).contains("your text is in ");
    assertThat(kept(run)).contains("oops");
  }

  private static FakeApi refusing(int status) {
    return new FakeApi()
        .on("GET /services/web", SERVICE)
        .refuse("POST /services/s1/update", status, "no good");
  }
}
