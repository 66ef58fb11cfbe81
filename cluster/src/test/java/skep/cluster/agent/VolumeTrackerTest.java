package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.Gate;
import skep.cluster.engine.TaskMounts;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.sim.SimScheduler;
import skep.core.store.TaskReason;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.model.VolumeClaim;

/// The node has a volume `data` that was made by hand.
class VolumeTrackerTest {
  private final SimScheduler world = new SimScheduler(1);

  @AutoClose
  private final EmbeddedEngine engine =
      new EmbeddedEngine("host1", "test", new ConcurrentHashMap<>());

  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  private final EngineVolumes volumes =
      Gate.before(
          EngineVolumes.class,
          engine.volumes(),
          "unclaimed",
          _ -> CompletableFuture.completedFuture(List.of("data")));

  private final VolumeTracker tracker =
      new VolumeTracker(world.process("n1"), volumes, NoServices.COPIES, _ -> {});

  private Optional<String> problem(Map<String, String> claimants, long generation) {
    tracker.claimed(
        List.of(
            new VolumeClaim("data", new Marker("v", generation), HomeState.NEW, List.of(), false)));
    var names = new TreeMap<>(Map.of("data", Storage.LOCAL));
    var checked = tracker.check(new TaskMounts(names, List.of(), new TreeMap<>(claimants)));
    world.runFor(Duration.ofSeconds(1));
    return checked.resultNow().map(TaskReason::text);
  }

  @Test
  void a_deployers_new_volume_is_not_one_that_the_node_had() {
    assertThat(problem(Map.of("data", "ci"), 1))
        .hasValueSatisfying(text -> assertThat(text).contains("--label-rm skep.claimed-by data"));
    assertThat(problem(Map.of(), 1)).as("an administrator's").isEmpty();
    assertThat(problem(Map.of("data", "ci"), 2)).as("restored by an administrator").isEmpty();
  }

  @Test
  void a_new_marker_supersedes_no_copy_that_is_newer_than_the_volume() {
    var marker = new Marker("v", 1);
    var round = new VolumeRound("c", "data", marker, 1, Instant.EPOCH);
    volumes.create("data", new TreeMap<>()).join();
    for (var rounds : List.of(List.of(round), List.<VolumeRound>of())) {
      volumes.mark("data", marker).join();
      var next = new Marker("v", 3 - rounds.size());
      tracker.claimed(List.of(new VolumeClaim("data", next, HomeState.EXISTING, rounds, true)));
      world.runFor(Duration.ofSeconds(1));

      var own = volumes.list().join().firstEntry().getValue();
      assertThat(own.marker()).contains(next);
      assertThat(RoundRules.isNewer(round, own)).isEqualTo(!rounds.isEmpty());
    }
  }

  @Test
  void a_volume_behind_its_claim_holds_tasks_unless_in_place_or_without_a_record() {
    var marker = new Marker("v", 1);
    var copy = List.of(new VolumeRound("c", "data", marker, 1, Instant.EPOCH));
    var begun = RoundRules.begun("data", marker, List.of());
    for (var record : List.of(begun, copy, List.<VolumeRound>of())) {
      for (boolean waits : List.of(true, false)) {
        var claim = new VolumeClaim("data", marker, HomeState.MARKED, copy, waits);
        var own = new VolumeCopy(Storage.LOCAL, Optional.of(marker), false, record, false);
        var found = VolumeCheck.compared(List.of(claim), new TreeMap<>(Map.of("data", own)));
        assertThat(found.firstEntry().getValue().isBehind()).isEqualTo(!record.equals(copy));
        assertThat(VolumeCheck.of(claim, found).problem().isPresent())
            .isEqualTo(waits && record.equals(begun));
      }
    }
  }
}
