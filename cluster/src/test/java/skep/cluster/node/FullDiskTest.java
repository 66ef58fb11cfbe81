package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.Subprocess;
import skep.client.ApiException;
import skep.client.SwarmStatus;
import skep.cluster.api.SampleSwarm;
import skep.health.QuorumText;
import skep.model.ModelJson;

/// Three managers, of which the leader has its state on a small file system of its own.
@Tag("lab")
final class FullDiskTest extends NodesTest {
  private int services;

  @Test
  void a_manager_says_why_it_is_missing_and_rejoins_once_its_disk_has_room() throws Exception {
    var disk = Files.createDirectory(directory("m1"));
    var mount = List.of("mount", "-t", "tmpfs", "-o", "size=16m", "full", disk.toString());
    assumeTrue(Subprocess.of(mount).run().isOk(), "needs root");
    try {
      start("m1");
      daemon("m1").node().init(init("m1", false)).join();
      for (var name : List.of("m2", "m3")) {
        start(name);
        join(name, tokens().manager());
      }

      fill();
      await("its log fails", () -> tryToCreate() && info("m1").error().contains("log failed"));

      assertThat(info("m1").error()).contains("starts again by itself");
      await("the others go on", () -> status().writable() && status().reachable() == 2);
      await(
          "they know why it is missing",
          () -> String.join("\n", status().warnings()).contains("m1 takes no part"));

      await(
          "their log lines agree",
          () -> {
            var group = daemon("m2").node().manager().orElseThrow().group();
            var other = daemon("m3").node().manager().orElseThrow().group();
            var line = QuorumText.line(group.isLeader() ? group : other, id -> id);
            return line.endsWith("is connected, but takes no part");
          });

      Files.delete(disk.resolve("filler"));

      await("it votes again", () -> status().reachable() == 3 && info("m1").error().isEmpty());
      await("it has all", () -> state("m1").serviceIds().equals(state("m2").serviceIds()));
    } finally {
      taken("m1").close();
      Subprocess.of(List.of("umount", "--lazy", disk.toString())).run();
    }
  }

  private void fill() {
    try {
      Files.write(directory("m1").resolve("filler"), new byte[17 << 20]);
    } catch (IOException _) {
      // The disk is full.
    }
  }

  private boolean tryToCreate() {
    var name = "web" + ++services;
    try {
      api("m2")
          .post(
              "/services/create", ModelJson.write(SampleSwarm.service("-", name, 0).spec()), name);
      return true;
    } catch (ApiException _) {
      return false;
    }
  }

  private SwarmStatus status() {
    return ModelJson.read(SwarmStatus.class, api("m2").get("/skep/status").body());
  }
}
