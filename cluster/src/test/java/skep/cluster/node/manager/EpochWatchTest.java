package skep.cluster.node.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.cluster.api.FakeManager;
import skep.cluster.api.Greeting;
import skep.cluster.sim.SimScheduler;
import skep.core.dispatch.EpochRule.Sighting;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// m1 has been recovered, while m2 still leads m3.
class EpochWatchTest {
  private static final List<String> IDS = List.of("m1", "m2", "m3");
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final SimScheduler world = new SimScheduler(1);
  private final Map<String, EpochWatch> watches = new TreeMap<>();
  private final Set<String> reachingM1 = new TreeSet<>();
  private final Set<String> yielded = new TreeSet<>();
  private final List<String> reported = new ArrayList<>();

  @Test
  void the_leader_yields_when_only_its_follower_meets_the_recovered_side() {
    watch("m2").start();
    watch("m3").start();
    world.runFor(MINUTE);
    assertThat(yielded).isEmpty();

    reachingM1.add("m3");
    world.runFor(MINUTE);

    assertThat(yielded).containsExactly("m2");
  }

  @Test
  void the_report_is_repeated_until_the_recovered_side_has_it() {
    watch("m3");
    var done = watch("m2").farewell(world::schedule);
    world.runFor(MINUTE);
    assertThat(done).isNotDone();

    reachingM1.add("m2");
    world.runFor(MINUTE);

    assertThat(done).isDone();
    assertThat(reported).containsExactly("m2", "m3");
  }

  private EpochWatch watch(String self) {
    var members =
        IDS.stream()
            .map(id ->
                new GroupView.Member(
                    id,
                    true,
                    !id.equals("m1"),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    false))
            .toList();
    var role = self.equals("m2") ? RaftRole.LEADER : RaftRole.FOLLOWER;
    var manager =
        new FakeManager(
            new GroupView(
                self, role, 1, Optional.of("m2"), Duration.ZERO, 0, 0, members, Optional.empty()));
    manager.leaderless = Duration.ZERO;
    for (var id : IDS) {
      var status = Optional.of(ManagerStatus.of(id, id, id));
      manager.write(
          it -> it.put(StoredObjects.node(id, NodeRole.MANAGER).withManagerStatus(status)));
    }
    var watch =
        new EpochWatch(
            world.process(self),
            manager,
            (to, greeting) -> greet(self, to, greeting),
            (_, _) -> yielded.add(self));
    watches.put(self, watch);
    return watch;
  }

  private CompletableFuture<Sighting> greet(String from, String to, Greeting greeting) {
    if (!to.equals("m1")) {
      return Objects.requireNonNull(watches.get(to))
          .greeted(from, greeting)
          .thenApply(epoch -> new Sighting(epoch, to, to));
    }
    if (!reachingM1.contains(from)) {
      return CompletableFuture.failedFuture(new IOException("no route"));
    }
    greeting.held().ifPresent(held -> reported.add(held.id()));
    return CompletableFuture.completedFuture(new Sighting(new Epoch(2, "x"), to, to));
  }
}
