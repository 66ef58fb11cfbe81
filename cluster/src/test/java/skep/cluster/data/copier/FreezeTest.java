package skep.cluster.data.copier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;

/// The watchdog, on plain files in place of cgroups and on the kernel's.
@Timeout(120)
@SuppressWarnings("NullAway.Init") // JUnit sets the field
class FreezeTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  @TempDir Path directory;

  private Path cgroup(String name, String state) throws IOException {
    var cgroup = Files.createDirectory(directory.resolve(name));
    Files.writeString(cgroup.resolve("freezer.state"), state + "\n");
    return cgroup;
  }

  private static void awaitLine(Path file, String line) throws IOException, InterruptedException {
    while (!Files.readAllLines(file).contains(line)) {
      Thread.sleep(5);
    }
  }

  @Test
  void a_paused_container_stays_paused() throws IOException {
    var running = cgroup("running", "THAWED");
    var paused = cgroup("paused", "FROZEN");

    try (var freeze = new Freeze(directory, List.of(running, paused), LONG)) {
      freeze.await();
      assertThat(running.resolve("freezer.state")).hasContent("FROZEN");
      freeze.requireUnbroken();
    }

    assertThat(running.resolve("freezer.state")).hasContent("THAWED");
    assertThat(paused.resolve("freezer.state")).hasContent("FROZEN");
    assertThat(CopierServer.hasFreeze(directory)).isFalse();
  }

  @Test
  void the_watchdog_thaws_at_the_limit_by_itself() throws Exception {
    var cgroup = cgroup("app", "not yet frozen");

    try (var freeze = new Freeze(directory, List.of(cgroup), Duration.ofMillis(50))) {
      awaitLine(cgroup.resolve("freezer.state"), "THAWED");

      assertThatThrownBy(freeze::requireUnbroken).isInstanceOf(PauseExceededException.class);
    }
  }

  @Test
  void a_thaw_by_somebody_else_voids_the_pass() throws IOException {
    var cgroup = cgroup("app", "THAWED");

    try (var freeze = new Freeze(directory, List.of(cgroup), LONG)) {
      freeze.await();
      Files.writeString(cgroup.resolve("freezer.state"), "THAWED\n");

      assertThatThrownBy(freeze::requireUnbroken).hasMessageContaining("was thawed");
    }
  }

  @Test
  void the_next_copier_thaws_what_is_recorded() throws IOException {
    var cgroup = cgroup("app", "FROZEN");
    Files.writeString(directory.resolve(Freeze.RECORD), directory + "/gone\n" + cgroup + "\n");

    var _ = new CopierServer(directory);

    assertThat(cgroup.resolve("freezer.state")).hasContent("THAWED");
  }

  /// A host has at least one of these. A host has cgroups of version 1, of version 2, or both.
  @Tag("slow")
  @Test
  void a_frozen_process_writes_nothing() throws Exception {
    var hierarchies =
        Stream.of("/sys/fs/cgroup/freezer", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
            .filter(hierarchy -> Files.isWritable(Path.of(hierarchy, "cgroup.procs")))
            .toList();
    assumeTrue(!hierarchies.isEmpty(), "no writable cgroups");
    for (var hierarchy : hierarchies) {
      freezeAWriter(Files.createDirectory(Path.of(hierarchy, "skep-test-" + UUID.randomUUID())));
    }
  }

  private void freezeAWriter(Path cgroup) throws Exception {
    var file = Files.createTempFile(directory, "lines", "");
    var script = "echo $$ >\"$0/cgroup.procs\"; while :; do echo x >>\"$1\"; done";
    var writer = new ProcessBuilder("sh", "-c", script, cgroup.toString(), file.toString()).start();
    try {
      long size = awaitGrowth(file, 0);
      try (var freeze = new Freeze(directory, List.of(cgroup), LONG)) {
        freeze.await();
        size = Math.max(size, Files.size(file));
        Thread.sleep(200);
        assertThat(file).hasSize(size);
        freeze.requireUnbroken();
      }
      assertThat(awaitGrowth(file, size)).isGreaterThan(size);
    } finally {
      writer.destroyForcibly().waitFor();
      Files.delete(cgroup);
    }
  }

  private static long awaitGrowth(Path file, long size) throws IOException, InterruptedException {
    while (Files.size(file) <= size) {
      Thread.sleep(5);
    }
    return Files.size(file);
  }
}
