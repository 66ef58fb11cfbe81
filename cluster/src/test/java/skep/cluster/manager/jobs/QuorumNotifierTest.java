package skep.cluster.manager.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.cluster.manager.MemoryStore;
import skep.cluster.manager.jobs.Notifier.Delivery;
import skep.cluster.sim.SimScheduler;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Webhook;
import skep.model.Webhook.Notice;

final class QuorumNotifierTest {
  private final SimScheduler world = new SimScheduler(1);
  private final List<String> got = new ArrayList<>();
  private final MemoryStore store = new MemoryStore(world.process("n1"), ClusterState.EMPTY);
  private GroupView group = SampleSwarm.ledBy("n1");
  private String problem = "";

  @BeforeEach
  void start() {
    store.seen = () -> group;
    store.write(draft -> {
      SampleSwarm.fill(draft);
      draft.put(Webhook.of("http://hook/", SampleSwarm.T, 1));
    });
    new QuorumNotifier(world.process("n1"), store, this::send).start();
  }

  /// One of two managers is left, for longer than an election takes.
  private static GroupView leaderless() {
    var seen = SampleSwarm.leaderless();
    return new GroupView(
        seen.self(),
        seen.role(),
        seen.term(),
        seen.leader(),
        Duration.ofSeconds(5),
        seen.commitIndex(),
        seen.lastIndex(),
        seen.members(),
        seen.sinceWrite());
  }

  private CompletableFuture<Delivery> send(String url, Notice notice) {
    got.add(notice.event());
    return CompletableFuture.completedFuture(new Delivery(problem));
  }

  @Test
  void a_lost_quorum_is_reported_once_and_so_is_its_return() {
    world.runFor(Duration.ofMinutes(1));
    assertThat(got).isEmpty();

    group = leaderless();
    world.runFor(Duration.ofMinutes(5));
    assertThat(got).containsExactly("no-quorum");

    group = SampleSwarm.ledBy("n2");
    world.runFor(Duration.ofMinutes(5));
    assertThat(got).containsExactly("no-quorum", "recovered");
  }

  @Test
  void a_short_loss_is_not_reported() {
    group = leaderless();
    world.runFor(Duration.ofSeconds(15));
    group = SampleSwarm.ledBy("n1");
    world.runFor(Duration.ofMinutes(1));

    assertThat(got).isEmpty();
  }

  @Test
  void a_loss_that_does_not_arrive_is_reported_again() {
    problem = "nothing answers at its address";
    group = leaderless();
    world.runFor(Duration.ofMinutes(2));

    assertThat(got).hasSizeBetween(3, 5).containsOnly("no-quorum");
  }
}
