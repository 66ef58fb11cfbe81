package skep.shell.volume;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.core.volumes.CopyFacts;
import skep.model.ModelJson;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.protocol.VolumeChanges.InstallOrder;
import skep.protocol.backup.VolumeArchive;
import skep.shell.Run;

/// What a promotion or a restore leaves on the old home, in a virtual swarm.

@Timeout(120)
final class DivergedDataTest {
  @AutoClose private final VirtualSwarm swarm = VirtualSwarm.likeDemo();

  DivergedDataTest() throws IOException {}

  private Run skep(String line) {
    return swarm.skep(line);
  }

  private String inspect(String volume, String template) {
    return skep("volume inspect -f '%s' %s".formatted(template, volume)).exits(0).out().strip();
  }

  @Test
  void diverged_data_is_a_problem_and_outlasts_prunes_and_a_move_back() throws Exception {
    var names = List.of("stays", "returns");
    for (var name : names) {
      skep("volume create --node node4 --label skep.standby=1h " + name).exits(0);
      skep("service create -d --no-resolve-image --name %1$s --mount src=%1$s,dst=/data db"
              .formatted(name))
          .exits(0);
    }
    for (var name : names) {
      swarm.await(
          "a standby copy",
          () -> !inspect(name, "{{if .Standby}}{{if .Standby.AsOf}}whole{{end}}{{end}}").isEmpty());
    }
    swarm.killHost(4);

    for (var name : names) {
      assertThat(skep("volume promote --confirm %1$s %1$s".formatted(name)).exits(0).err())
          .contains("skep volume backup --copy node4")
          .doesNotContain("prune");
    }
    assertThat(skep("volume backup --copy node4 stays -").exits(4).err()).contains("node4 is down");
    swarm.startDaemon(4);
    swarm.await(
        "the divergence is found", () -> skep("volume ls").err().contains("stays has diverged"));

    assertThat(skep("doctor").out())
        .containsPattern("volumes +FAIL +volume stays has diverged")
        .contains("skep volume backup --copy node4 stays", "skep volume prune --diverged stays");
    skep("volume mv returns node4").exits(0);
    assertThat(skep("volume prune --yes").exits(0).err())
        .contains("diverged copy of stays on node4", "diverged copy of returns on node4");
    assertThat(skep("volume prune --yes stays returns").exits(0).out()).doesNotContain("node4");
    skep("volume prune --yes --diverged").exits(2);
    skep("volume backup --copy node4 returns -").exits(3);

    for (var name : names) {
      assertThat(skep("volume ls -f name=" + name).out()).contains("node4 (diverged)");
      swarm.await(
          "it can be pruned",
          () -> !skep("volume prune --dry-run --diverged " + name).out().isEmpty());
      assertThat(skep("volume prune --yes --diverged " + name).exits(0).out())
          .contains("deleted %s on node4: diverged".formatted(name));
      swarm.await(
          "it is gone", () -> !skep("volume ls -f name=" + name).out().contains("diverged"));
    }
  }

  @Test
  void a_restore_for_a_dead_host_leaves_diverged_data_there(@TempDir Path directory)
      throws Exception {
    InProcessCopier.requirePrograms();
    try (var hosts = new VirtualSwarm("worker", "manager")) {
      var archive = directory.resolve("orders.tar");
      hosts.skep("volume create --node node2 orders").exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      hosts.skep("volume backup orders " + archive).exits(0);
      hosts.killHost(2);
      hosts.await("node2 is down", () -> hosts.skep("node ls").out().contains("Down"));

      var restore =
          hosts.skep("volume restore --confirm orders --node node1 orders " + archive).exits(0);
      hosts.startDaemon(2);

      hosts.await(
          "the divergence is found",
          () -> hosts.skep("volume ls").err().contains("orders has diverged"));
      hosts.skep("volume prune --yes").exits(0).prints("nothing to delete\n");
      assertThat(restore.err()).contains("skep volume backup --copy node2").doesNotContain("prune");
    }
  }

  @Test
  void a_restore_for_a_dead_host_names_and_keeps_a_newer_standby_copy(@TempDir Path directory)
      throws Exception {
    InProcessCopier.requirePrograms();
    try (var hosts = new VirtualSwarm("worker", "manager")) {
      var archive = directory.resolve("orders.tar");
      hosts.skep("volume create --node node2 orders").exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      hosts.skep("volume backup orders " + archive).exits(0);
      Files.writeString(hosts.container("db").file("/data/rows"), "after the backup");
      hosts.pass(Duration.ofMinutes(10));
      hosts.skep("volume update --standby 1h orders").exits(0);
      awaitCopied(hosts);
      hosts.killHost(2);
      hosts.await("node2 is down", () -> hosts.skep("node ls").out().contains("Down"));

      var restore =
          hosts.skep("volume restore --confirm orders --node node1 orders " + archive).exits(0);
      hosts.await(
          "a new copy", () -> hosts.skep("volume inspect --pretty orders").out().contains(" old;"));

      assertThat(restore.err())
          .containsPattern("The standby copy on node\\d is from .*`skep volume promote orders`");
      assertThat(restore.err()).contains("skep volume backup --copy standby-");
      assertThat(hosts.skep("doctor").out()).contains("volume orders has diverged");
      assertThat(hosts.skep("volume backup --copy node1 orders -").exits(3).err())
          .contains("--copy standby-");
      hosts.skep("volume prune --yes").exits(0).prints("nothing to delete\n");
      var kept = hosts.skep("volume inspect -f '{{range .Replaced}}{{.ID}}{{end}}' orders").out();
      assertThat(hosts.skep("volume prune --diverged --dry-run orders").exits(0).out())
          .contains("would delete orders on node1", kept.strip());
      hosts.skep("volume promote --confirm orders orders --copy " + kept.strip()).exits(0);
      hosts.await("the task runs", () -> !hosts.engine(1).running().isEmpty());
      assertThat(hosts.engine(1).running().getFirst().file("/data/rows"))
          .hasContent("after the backup");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_diverged_standby_copy_is_pruned_with_or_without_the_old_home(
      boolean isHomeBack, @TempDir Path directory) throws Exception {
    InProcessCopier.requirePrograms();
    try (var hosts = new VirtualSwarm("worker", "manager")) {
      var archive = directory.resolve("orders.tar");
      hosts.skep("volume create --node node2 --label skep.standby=1h orders").exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      hosts.skep("volume backup orders " + archive).exits(0);
      awaitCopied(hosts);
      hosts.killHost(2);
      hosts.skep("volume restore --confirm orders --node node3 orders " + archive).exits(0);
      if (isHomeBack) {
        hosts.startDaemon(2);
        hosts.pass(Duration.ofSeconds(30));
      }

      var planned = hosts.skep("volume prune --diverged --dry-run orders").exits(0).out();
      var pruned = hosts.skep("volume prune --diverged --yes orders").exits(0);

      assertThat(planned.lines())
          .hasSize(isHomeBack ? 2 : 1)
          .hasSameSizeAs(pruned.out().lines().toList());
      hosts.await("the problem ends", () -> !hosts.skep("doctor").out().contains("has diverged"));
      if (!isHomeBack) {
        assertThat(pruned.err()).contains("kept until", "orders on node2");
        assertThat(hosts.skep("volume prune --diverged --yes orders").exits(4).err())
            .contains("node2, which is down", "try again when it is back");
      }
    }
  }

  @Test
  void a_standby_copy_that_is_older_than_the_restored_backup_has_not_diverged(
      @TempDir Path directory) throws Exception {
    InProcessCopier.requirePrograms();
    try (var hosts = new VirtualSwarm("worker", "manager")) {
      var archive = directory.resolve("orders.tar");
      hosts.skep("volume create --node node2 --label skep.standby=1h orders").exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      awaitCopied(hosts);
      hosts.skep("volume backup orders " + archive).exits(0);
      postdate(archive);
      hosts.killHost(2);

      var restore =
          hosts.skep("volume restore --confirm orders --node node3 orders " + archive).exits(0);

      assertThat(restore.err())
          .doesNotContain("standby copy", "diverged copy on node1")
          .contains("The data on node1 is set aside");
      assertThat(hosts.skep("volume ls").out()).contains("node1 (replaced)");
    }
  }

  @Test
  void the_leader_takes_the_time_of_a_backup_and_not_the_verdict_of_an_older_client()
      throws Exception {
    skep("volume create --node node4 --label skep.standby=1h orders").exits(0);
    skep("service create -d --no-resolve-image --name db --mount src=orders,dst=/data db").exits(0);
    awaitCopied(swarm);
    swarm.killHost(4);
    swarm.await("node4 is down", () -> skep("node ls").out().contains("Down"));
    var path = "/skep/volume-moves/install?";
    var order = ModelJson.write(new InstallOrder(List.of("orders"), "node1", "upload"));

    assertThatThrownBy(() -> swarm.client(1).post(path + "takenAt=yesterday", order, "bad"))
        .hasMessage("invalid takenAt \"yesterday\": give a time such as 2026-01-31T14:30:00Z");
    swarm.client(1).post(path + "newer=1", order, "old");

    assertThat(skep("volume ls").out()).doesNotContain("(replaced)");
  }

  @Test
  void no_chosen_return_to_older_data_looks_like_a_restored_host() throws Exception {
    InProcessCopier.requirePrograms();
    try (var hosts = new VirtualSwarm("worker", "worker", "manager")) {
      hosts.skep("volume create --node node2 --label skep.standby=1h orders").exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      awaitCopied(hosts);
      Files.writeString(hosts.container("db").file("/data/rows"), "first");
      hosts.killHost(2);
      hosts.skep("volume promote --confirm orders orders").exits(0);
      hosts.startDaemon(2);
      awaitCopied(hosts);
      hosts.skep("volume mv orders node2").exits(0);
      awaitCopied(hosts);
      var replaced =
          hosts.skep("volume inspect -f '{{range .Replaced}}{{.ID}}{{end}}' orders").out();
      hosts.skep("volume promote --confirm orders orders --copy " + replaced.strip()).exits(0);
      awaitCopied(hosts);
      hosts.skep("volume home --confirm orders orders node1").exits(0);
      awaitCopied(hosts);
    }
  }

  @Test
  void copies_of_another_swarm_are_listed_saved_used_and_deleted(@TempDir Path directory)
      throws Exception {
    InProcessCopier.requirePrograms();
    try (var other = new VirtualSwarm("manager", "manager");
        var hosts = new VirtualSwarm("manager", "manager")) {
      var archive = directory.resolve("orders.tar");
      other.skep("node update --availability drain node3").exits(0);
      other.skep("volume create --node node1 --label skep.standby=1h orders").exits(0);
      other
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      Files.writeString(other.container("db").file("/data/rows"), "replaced rows");
      other.skep("volume backup orders " + archive).exits(0);
      other.skep("volume restore --confirm orders orders " + archive).exits(0);
      awaitCopied(other);
      for (int node : List.of(1, 2)) {
        hosts.killDaemon(node);
        FileUtils.copyDirectory(copyStore(other, node).toFile(), copyStore(hosts, node).toFile());
        hosts.startDaemon(node);
      }
      var list = "volume inspect -f '{{range .Replaced}}{{.ID}} {{end}}' orders";

      hosts.await(
          "both are listed", () -> hosts.skep(list).out().matches("(?s)(?=.*aside-).*standby-.*"));

      var aside = hosts.skep(list).out().replaceAll("(?s).*(aside-\\S+).*", "$1");
      assertThat(hosts.skep("volume ls").out())
          .contains("orders", "node1 (diverged)", "node2 (diverged)");
      hosts.skep("volume prune --yes").exits(0).prints("nothing to delete\n");
      hosts
          .skep(
              "volume backup --copy %s orders %s".formatted(aside, directory.resolve("saved.tar")))
          .exits(0);
      assertThat(directory.resolve("saved.tar")).content(ISO_8859_1).contains("replaced rows");
      hosts.skep("volume promote --confirm orders orders --copy " + aside).exits(0);
      hosts
          .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
          .exits(0);
      assertThat(hosts.container("db").file("/data/rows")).hasContent("replaced rows");

      assertThat(hosts.skep("volume prune --yes --diverged orders").exits(0).out())
          .contains("standby-")
          .doesNotContain("aside-");
      for (int i = 0; i < 200; i++) {
        assertThat(new CopyFacts(hosts.state()).replaced("orders")).isEmpty();
        hosts.pass(Duration.ofMillis(5));
      }
      assertThat(copyStore(hosts, 2)).isEmptyDirectory();
    }
  }

  private static Path copyStore(VirtualSwarm hosts, int node) {
    return hosts.engine(node).data().orElseThrow().root().path().resolve("skep-copies/copies");
  }

  /// An archive has the real time, which is behind that of a virtual swarm.
  private static void postdate(Path archive) throws IOException {
    var bytes = Files.readAllBytes(archive);
    var manifest = new BackupManifest(List.of("orders"), Instant.now().plus(Duration.ofDays(1)));
    try (var out = Files.newOutputStream(archive)) {
      // The manifest takes the first two blocks, and the checksum the last.
      VolumeArchive.write(manifest, tar -> tar.write(bytes, 1024, bytes.length - 1536), out);
    }
  }

  private static void awaitCopied(VirtualSwarm hosts) {
    var inspect = "volume inspect --pretty orders";
    hosts.pass(Duration.ofSeconds(30));
    hosts.await("a standby copy", () -> hosts.skep(inspect).out().contains(" old;"));
    assertThat(hosts.skep(inspect).out()).doesNotContain("went back", "kept as standby");
  }
}
