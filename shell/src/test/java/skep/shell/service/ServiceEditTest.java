package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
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

  @Test
  void what_changes_is_shown_and_done_after_a_yes() {
    Run.edited(api, "service edit -d web", NEWER, "y")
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

  /// The text whose file the hint names.
  private static String kept(Run run) throws IOException {
    var file = Path.of(run.err().strip().replaceFirst("(?s).*your text is in ", ""));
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
}
