package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// What `skep up` prints and exits with around one-shots, on simulated containers .
@Tag("lab")
final class OrderedUpTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line) {
    return swarm.skep(line);
  }

  private Run project(String command, String text) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), text);
    return skep(command + " --project-directory " + directory);
  }

  private static String release(String name, String web, String migrate, String options) {
    return """
    name: %s
    services:
      migrate: {image: %s}
      web:
        image: registry.test/web:%s
        depends_on: {migrate: {condition: service_completed_successfully%s}}
    """
        .formatted(name, migrate, web, options);
  }

  private static String running(String service) {
    return skep("service ps -f desired-state=running --format {{.ID}}={{.Image}} " + service)
        .exits(0)
        .out();
  }

  @Test
  void a_failed_migration_keeps_the_old_version_until_a_rollback_or_a_fix() throws IOException {
    project("up", release("held", "1", "hello-world:1", "")).exits(0);
    var old = running("held_web");

    var failed = project("up", release("held", "2", "crash:2", "")).exits(1);
    assertThat(failed.err())
        .contains("held_migrate.1 printed last:", "| exits with code 1", "`skep rollback -p held`");
    assertThat(failed.out()).contains("the previous version keeps running");
    assertThat(project("up", release("held", "3", "crash:2", "")).exits(1).out())
        .contains("restarting held_migrate");
    assertThat(skep("service ps -q held_migrate").out()).hasLineCount(3);
    assertThat(running("held_web")).isEqualTo(old);
    for (var line : List.of("why held_web", "ps held_web")) {
      var shown = skep(line);
      assertThat(shown.out() + shown.err())
          .contains("the update waits for held_migrate, which failed");
    }
    assertThat(skep("scale held_web=2").exits(0).err()).contains("runs its previous version");
    assertThat(running("held_web")).hasLineCount(2).doesNotContain("web:3");

    skep("rollback -p held").exits(0);
    assertThat(skep("why held_web").out()).doesNotContain("waits");
    assertThat(running("held_web")).as("a scale is kept").doesNotContain("web:3").hasLineCount(2);

    project("up", release("held", "4", "hello-world:4", "")).exits(0);
    assertThat(running("held_web")).contains("web:4");
    assertThat(project("up --no-deps web", release("held", "5", "crash:5", "")).exits(0).out())
        .doesNotContain("held_migrate");
    assertThat(running("held_web")).contains("web:5");
  }

  @Test
  void a_first_start_fails_with_its_one_shot_unless_that_is_optional() throws IOException {
    assertThat(project("up", release("first", "1", "crash", "")).exits(1).out())
        .contains("not started: it waits for first_migrate, which failed");
    assertThat(project("up", release("first", "1", "crash", ", required: false")).exits(0).out())
        .contains("failed, but is not required");
  }

  @Test
  void a_one_shot_that_still_runs_is_not_done() throws IOException {
    var text =
        "name: busy\nservices:\n  a: {image: registry.test/a}\n  b: {image: registry.test/b, profiles: [x], depends_on: {a: {condition: service_completed_successfully}}}";

    project("up --timeout 3s", text).exits(5);
    assertThat(project("up --timeout 1s", text).exits(5).out()).contains("busy is up to date");
  }

  @Test
  void the_first_up_after_an_upgrade_adds_labels_and_replaces_no_task() throws IOException {
    var text = release("older", "1", "hello-world", ", restart: true");
    project("up", text).exits(0);
    for (var service : List.of("older_web", "older_migrate")) {
      skep("service update -d --label-rm skep.compose --label-rm skep.compose.one-shot --label-rm skep.compose.restart-with "
              + service)
          .exits(0);
    }
    var tasks = skep("stack ps -q older").out();

    assertThat(project("up", text).exits(0).out())
        .contains("no task is replaced")
        .doesNotContain("restarting");
    assertThat(skep("stack ps -q older").out()).isEqualTo(tasks);

    var web = running("older_web");
    assertThat(project("up", text).exits(0).out()).contains("restarting older_migrate");
    assertThat(running("older_web")).isEqualTo(web);
  }
}
