package skep.cluster.node.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.SimScheduler;
import skep.core.SampleGroup;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;

final class QuorumWatchTest {
  private final SimScheduler world = new SimScheduler(1);
  private final Instant start = world.now();
  private final List<Instant> saved = new ArrayList<>();
  private final List<Instant> losses = new ArrayList<>();
  private GroupView group = ledBy("r2", 3);
  private boolean hasCaughtUp;
  private final QuorumWatch watch =
      new QuorumWatch(
          world.process("r1"),
          new QuorumWatch.Ports(
              () -> group,
              id -> id,
              () -> hasCaughtUp,
              saved::add,
              loss -> losses.add(loss.since())),
          () -> ClusterState.EMPTY,
          start);

  @Test
  void a_follower_that_lags_gets_no_newer_date_from_its_leader() {
    watch.start();
    world.runFor(Duration.ofMinutes(1));
    assertThat(watch.asOf()).isEqualTo(start);
    assertThat(saved).isEmpty();

    hasCaughtUp = true;
    world.runFor(Duration.ofSeconds(1));
    assertThat(watch.asOf()).isEqualTo(world.now());
    assertThat(saved).isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "a lost quorum,            3, 60, r1, true",
    "an election,              3, 5,  r1, false",
    "a follower that was away, 3, 60, r2, false",
    "a sole manager's restart, 1, 60, r1, false"
  })
  void only_a_long_time_without_any_leader_is_a_lost_quorum(
      String what, int voters, int seconds, String leader, boolean isLoss) {
    watch.start();
    world.runFor(Duration.ofSeconds(seconds));

    group = ledBy(leader, voters);
    hasCaughtUp = true;
    world.runFor(Duration.ofMinutes(1));

    assertThat(losses).as(what).isEqualTo(isLoss ? List.of(start) : List.of());
  }

  private static GroupView ledBy(String leader, int voters) {
    var members =
        IntStream.rangeClosed(1, voters).mapToObj(i -> SampleGroup.member("r" + i, true, true));
    var role = leader.equals("r1") ? RaftRole.LEADER : RaftRole.FOLLOWER;
    return SampleGroup.group("r1", role, 2, Optional.of(leader), 1, members.toList());
  }
}
