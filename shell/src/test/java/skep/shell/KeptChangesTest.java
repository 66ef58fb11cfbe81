package skep.shell;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// What `skep up` does with changes by command.
@Tag("slow")
final class KeptChangesTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line) {
    return swarm.skep(line);
  }

  private Path write(String name, String web) throws IOException {
    return Files.writeString(
        directory.resolve("compose.yaml"),
        "name: %s\nservices:\n  api: {image: registry.test/api}\n  web: {image: registry.test/web, %s}\n"
            .formatted(name, web));
  }

  private Run up(String flags) {
    return skep("up --no-wait --project-directory " + directory + " " + flags).exits(0);
  }

  private static String spec(String service) {
    return skep("service inspect --format '{{json .Spec}}' " + service).exits(0).out();
  }

  @Test
  void the_lines_of_the_plan_put_everything_that_is_kept_into_the_file() throws IOException {
    write("all", "");
    up("");
    skep("network create -d overlay edge").exits(0);
    skep("secret create token " + Files.writeString(directory.resolve("token"), "t")).exits(0);
    skep("service update -d --publish-add all.test:80/https --publish-add 8181:81 --replicas 3"
            + " --env-add KEY=hunter2 --limit-memory 64M --limit-cpu 0.5 --limit-pids 99"
            + " --reserve-memory 8M --label-add 'price=$5' --container-label-add tier=1"
            + " --secret-add token --network-add name=edge,alias=web"
            + " --constraint-add node.role==manager"
            + " --mount-add type=volume,source=cache,target=/cache --ulimit-add nofile=9:10 all_web")
        .exits(0);
    var changed = spec("all_web");

    var kept = up("");

    assertThat(kept.out())
        .contains("all is up to date", "all_web keeps", "route all.test", "KEY: ${KEY:?}");
    assertThat(kept.out() + kept.err()).doesNotContain("hunter2", "overrules");
    assertThat(spec("all_web")).isEqualTo(changed);

    var lines = kept.out().lines().filter(line -> line.startsWith("    ")).collect(joining("\n"));
    var override = Files.writeString(directory.resolve("compose.override.yaml"), lines);
    Files.writeString(directory.resolve(".env"), "KEY=hunter2\n");
    var revisions = skep("stack revisions -q all").out();
    assertThat(up("--yes").out()).contains("all is up to date").doesNotContain("keeps");
    assertThat(skep("stack revisions -q all").out()).isEqualTo(revisions);

    Files.delete(override);
    up("--start-empty --yes");
    assertThat(spec("all_web")).doesNotContain("all.test", "8181", "KEY", "token", "cache");
  }

  @Test
  void the_file_overrules_and_reset_drops() throws IOException {
    write("two", "environment: [A=1, B=1], scale: 2");
    up("");
    assertThat(skep("service update --dry-run --env-add C=hunter2 two_web").exits(0).out())
        .containsPattern("update +service +two_web +environment C added")
        .doesNotContain("hunter2");
    skep("service update -d --env-add A=2 --env-add C=3 --replicas 4 --image registry.test/x two_web")
        .exits(0);
    skep("scale -d two_api=3").exits(0);
    skep("stop -d two_api").exits(0);
    write("two", "environment: [A=1], scale: 2");

    assertThat(up("web").err())
        .contains(
            "overrules what was set by command in two_web: image, replicas (4 -> 2), variable A");
    assertThat(spec("two_web")).contains("A=1", "C=3", "registry.test/web").doesNotContain("B=1");
    assertThat(up("").err()).doesNotContain("overrules");
    assertThat(spec("two_api")).contains("\"Replicas\":3").doesNotContain("stopped");

    assertThat(up("--reset --dry-run").out()).contains("two_web drops what was set by command");
    assertThat(spec("two_web")).contains("C=3");
    up("--reset");
    assertThat(spec("two_web")).doesNotContain("C=3");
    assertThat(spec("two_api")).contains("\"Replicas\":1");

    var revisions = skep("stack revisions two --format {{.Revision}}").out().lines().toList();
    skep("stack rollback -d --yes two --to " + revisions.get(revisions.size() - 2)).exits(0);
    up("");
    assertThat(spec("two_web")).contains("C=3");
  }

  @Test
  void what_a_rollback_brings_back_is_no_change_by_command() throws IOException {
    write("back", "environment: [OLD=1]");
    up("");
    // A rollback returns to the version that serves, so this update has to finish.
    skep("service update --publish-add back.test:80/https back_web").exits(0);
    write("back", "environment: [NEW=1]");
    up("");
    skep("service rollback -d back_web").exits(0);
    assertThat(spec("back_web")).contains("OLD=1", "back.test");

    assertThat(up("").err()).doesNotContain("overrules");
    assertThat(spec("back_web")).contains("NEW=1", "back.test").doesNotContain("OLD=1");
  }

  @Test
  void stack_deploy_drops_changes_and_up_keeps_those_of_its_services() throws IOException {
    var deploy = "stack deploy -d -c " + write("old", "") + " old";
    skep(deploy).exits(0);
    skep("service update -d --publish-add old.test:80/https old_web").exits(0);
    skep(deploy).exits(0);
    assertThat(spec("old_web")).doesNotContain("old.test");

    skep("service update -d --publish-add old.test:80/https old_web").exits(0);
    up("");
    up("");
    assertThat(spec("old_web")).contains("skep.route.old.test");
  }

  @Test
  void the_file_can_give_a_route_to_another_service() throws IOException {
    var file = write("move", "");
    up("");
    skep("service update -d --publish-add move.test:80/https move_web").exits(0);
    Files.writeString(
        file, Files.readString(file).replace("/api}", "/api, labels: {skep.route.move.test: 80}}"));

    assertThat(up("").err()).contains("move_web: route move.test (removed)");
    assertThat(spec("move_api")).contains("move.test");
  }

  @Test
  void down_names_what_the_next_up_will_lack() throws IOException {
    write("gone", "");
    up("");
    skep("service update -d --publish-add gone.test:80/https --env-add K=hunter2 gone_web")
        .exits(0);

    assertThat(skep("down -p gone").exits(0).err())
        .contains("settings of gone_web, which came from commands", "route gone.test, variable K")
        .doesNotContain("hunter2", "gone_api");
  }
}
