package skep.shell.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.shell.ClientApi;
import skep.shell.Run;

/// What users see of volumes, in a virtual swarm.

final class VolumeCommandsTest {
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line, String... typed) {
    return swarm.skep(line, typed);
  }

  private static String field(String volume, String field) {
    return skep("volume ls --filter name=%s --format {{.%s}}".formatted(volume, field))
        .exits(0)
        .out()
        .strip();
  }

  /// A service with a volume of the same name.
  private static void database(String name, String node) {
    skep("volume create --node %s %s".formatted(node, name)).exits(0);
    skep("service create --no-resolve-image --name %1$s --mount src=%1$s,dst=/data db"
            .formatted(name))
        .exits(0);
  }

  @Test
  void a_drain_names_the_data_and_nothing_succeeds_while_the_task_waits() {
    database("held", "node4");
    assertThat(skep("node drain node4 --wait").exits(4).err()).contains("held.1", "cannot move");
    assertThat(skep("node drain node4 --dry-run").exits(0).err())
        .contains("volume held stays on node4");
    assertThat(field("held", "State")).isEqualTo("ok");

    assertThat(skep("node drain node4").exits(0).err()).contains("held.1 cannot run until");

    assertThat(field("held", "State")).isEqualTo("UNAVAILABLE");
    assertThat(skep("service wait held --timeout 1s").exits(5).err())
        .contains("volume held is on node4");
    assertThat(skep("service why held").out()).contains("skep node activate node4", "--empty");
    assertThat(skep("run --timeout 1s held true").exits(5).err())
        .contains("waiting: volume held is on node4");
    assertThat(skep("node rm --force --dry-run node4").err())
        .contains("volume held stays on node4");
    skep("node activate node4").exits(0);
    skep("service wait held").exits(0);
  }

  /// The demo's volumes have no files, so each backup fails on its node.
  @Test
  void a_failed_backup_leaves_no_file_and_is_a_problem_if_scheduled(@TempDir Path directory)
      throws IOException {
    database("saved", "node2");
    var password = Files.writeString(directory.resolve("password"), "hush");
    var plan = "volume backup saved --repo /backups --password-secret pw --schedule ";
    assertThat(skep("volume backup saved").exits(1).err()).contains("no backup plan", "--repo");
    assertThat(skep("volume backup saved x.tar --keep last=1").exits(2).err()).contains("FILE");
    assertThat(skep("volume backup saved " + password).exits(4).err()).contains("exists");
    assertThat(skep("volume restore saved " + password).exits(1).err()).contains("not a tar");
    assertThat(skep("volume restore saved -").exits(9).err()).contains("--confirm saved");
    assertThat(skep(plan + "@yearly").exits(4).err()).contains("secret pw not found");
    skep("secret create pw " + password).exits(0);
    assertThat(skep(plan + "soon").exits(1).err()).contains("invalid schedule");
    assertThat(skep(plan + "@yearly --keep last=3").exits(0).err()).contains("lost with that host");
    assertThat(field("saved", "LastBackup")).isEqualTo("none yet");
    swarm.await(
        "the volume is reported",
        () -> skep("volume inspect saved").out().contains("\"Generation\""));
    assertThat(skep("volume backup saved").exits(1).err()).contains("have no files");

    skep("volume backup saved " + directory.resolve("saved.tar")).exits(1);

    try (var files = Files.list(directory)) {
      assertThat(files).containsExactly(password);
    }
    assertThat(field("saved", "LastBackup")).isEqualTo("none yet, FAILED");
    assertThat(skep("volume inspect --pretty saved").out()).contains("keeps last=3", "failed");
    assertThat(skep("doctor").out()).contains("the backup of volume saved failed");
    assertThat(skep("changes saved").out()).contains("schedule backups", "start backup");
    skep("volume backup saved --schedule off").exits(0);
    assertThat(field("saved", "LastBackup")).isEqualTo("none yet");
  }

  @Test
  void a_volume_without_data_is_not_said_to_have_any() {
    skep("volume create unused").exits(0);

    assertThat(skep("volume home unused node3").exits(4).err())
        .contains("skep volume home unused node3 --empty")
        .doesNotContain("volume mv");
    assertThat(skep("volume home unused node3 --empty", "unused").exits(0).err())
        .contains("starts EMPTY")
        .doesNotContain("Other copies");
  }

  @Test
  void starting_empty_and_deleting_need_a_confirmation() {
    database("moved", "node5");
    skep("volume home moved node3").exits(4);
    skep("volume home moved node3 --empty").exits(9);
    skep("volume home moved node3 --empty", "y").exits(9);
    assertThat(field("moved", "Home")).isEqualTo("node5");

    skep("volume home moved node3 --empty", "moved").exits(0);
    skep("service wait moved").exits(0);
    skep("volume prune moved").exits(9);
    skep("volume prune moved --dry-run --yes").exits(0);
    assertThat(field("moved", "OtherCopies")).isEqualTo("node5 (set-aside)");
    assertThat(skep("volume prune moved", "delete").exits(0).out())
        .contains("deleted moved on node5");

    assertThat(skep("volume rm moved --yes").exits(4).err()).contains("in use by service moved");
    skep("service rm moved").exits(0).complains("volume moved stays: on node3\n");
    skep("volume prune --yes moved").exits(0).prints("nothing to delete\n");
    assertThat(skep("events --filter type=volume --filter name=moved").out())
        .contains("node=node3, set-aside=node5");
  }

  @Test
  void prune_goes_on_if_somebody_removes_a_listed_volume_first() {
    for (var name : List.of("early", "late")) {
      database(name, "node5");
      skep("volume home %s node3 --empty".formatted(name), name).exits(0);
      skep("service wait " + name).exits(0);
      skep("service rm " + name).exits(0);
    }
    var api = new ClientApi(swarm.client());
    var overtaken =
        new Api() {
          @Override
          public String get(ApiPath path) {
            return api.get(path);
          }

          @Override
          public String post(ApiPath path, String json) {
            return api.post(path, json);
          }

          @Override
          public String delete(ApiPath path) {
            skep("volume rm --force --confirm early early").exits(0);
            return api.delete(path);
          }

          @Override
          public LineFeed stream(ApiPath path) {
            return api.stream(path);
          }
        };

    var pruned = swarm.skep(Map.of(), overtaken, "volume prune early late", "delete");

    assertThat(pruned.exits(0).out())
        .contains("the swarm no longer has early on node5", "deleted late on node5");
  }

  @Test
  void only_a_confirmed_rm_removes_a_volume() {
    skep("volume create --node node1 doomed").exits(0);
    skep("volume rm doomed").exits(9);
    skep("volume rm --force doomed").exits(9);
    skep("volume rm --confirm other doomed").exits(9);
    skep("volume rm --yes --dry-run doomed").exits(0);
    skep("volume rm --yes --node '' doomed").exits(2);

    skep("volume rm doomed", "doomed").exits(0).prints("doomed\n");

    skep("volume inspect doomed").exits(3);
    skep("volume rm --force doomed").exits(0);
  }

  @Test
  void warnings_come_with_dry_runs_and_flags_answer_them() {
    var create = "service create --dry-run --no-resolve-image --name app --mount src=files,dst=/f";

    assertThat(skep(create + " --replicas 2 app").exits(0).err())
        .contains("each node has its own volume files");
    skep(create + ",volume-scratch --replicas 2 app").exits(0).complains("");
    assertThat(skep(create + " --update-order start-first app").exits(0).err())
        .contains("stop-first");
    skep(create + " --update-order start-first --volume-writers many app").exits(0).complains("");
    skep(create + " --volume-writers two app").exits(2);
  }

  @Test
  void a_stack_names_the_volumes_that_it_would_start_or_leave(@TempDir Path directory)
      throws IOException {
    var text = "services: {db: {image: db, volumes: ['old:/data']}}\nvolumes: {old: {}}\n";
    var file = Files.writeString(directory.resolve("stack.yml"), text);
    var words = " --resolve-image never -c " + file + " shop";
    skep("stack deploy" + words).exits(0);
    skep("stack diff --exit-code" + words).exits(0);
    var home = field("shop_old", "Home");

    Files.writeString(file, text.replace("old", "renamed"));

    assertThat(skep("stack diff" + words).exits(0).out())
        .containsPattern("keep +volume +shop_old +on " + home + "; no service mounts it")
        .containsPattern("create +volume +shop_renamed .*starts empty");
    assertThat(skep("stack rm shop").exits(0).err()).contains("volume shop_old stays: on " + home);
    skep("volume rm --yes shop_old").exits(0);
    assertThat(field("shop_old", "Name")).isEmpty();
  }
}
