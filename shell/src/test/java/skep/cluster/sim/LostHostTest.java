package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.AppCell.Traffic;
import skep.cluster.sim.Application.Reply;

/// The requests that fail on a lost host, until its node counts as down, fail no good release.
class LostHostTest {
  @TempDir Path directory;

  /// Refused connections alone pass for a start, so a stray error follows them.
  @Test
  void a_good_release_succeeds_although_a_host_dies_during_its_observation() {
    var row =
        Applications.ALL
            .getFirst()
            .behaving(call ->
                call.sinceNewVersion() > 17 && call.sinceNewVersion() < 17.6
                    ? Reply.status(500)
                    : Reply.OK);
    var cell = new AppCell(row, AppShape.SEVERAL, 4, Traffic.NONE, false, Broken.NOTHING);
    var run = new AppRun(cell, AppTable.SEED, directory);
    Runnable script =
        () -> {
          run.crashWorkerAfter(Duration.ofSeconds(4));
          assertThat(run.up(2).exit()).isZero();
        };

    var wrongs =
        CompletableFuture.supplyAsync(() -> run.run(script), Thread::startVirtualThread).join();

    assertThat(wrongs).withFailMessage(() -> wrongs + "\n" + run.transcript()).isEmpty();
  }
}
