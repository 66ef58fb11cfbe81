package skep.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.SimScheduler;

/// Three simulated managers whose messages are late.
class AdaptiveTimeoutsTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void a_leader_is_elected_although_votes_take_longer_than_a_round(long seed) {
    var scheduler = new SimScheduler(seed);
    var world = settled(scheduler);
    long term = term(world);

    world.network().latency(Duration.ofMillis(250));
    world.leader().orElseThrow().crash();

    assertThat(scheduler.runUntil(() -> world.leader().isPresent(), Duration.ofSeconds(15)))
        .isTrue();
    assertThat(term(world)).isLessThan(term + 10);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void repeated_delays_stop_causing_elections(long seed) {
    var scheduler = new SimScheduler(seed);
    var world = settled(scheduler);
    delay(scheduler, world, 5);
    long term = term(world);

    delay(scheduler, world, 20);

    assertThat(term(world)).isEqualTo(term);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void after_the_delays_each_dead_leader_is_replaced_as_fast_as_before(long seed) {
    var scheduler = new SimScheduler(seed);
    var world = settled(scheduler);
    delay(scheduler, world, 5);
    scheduler.runFor(Duration.ofSeconds(31));

    for (int round = 0; round < 5; round++) {
      var leader = world.leader().orElseThrow();
      leader.crash();
      assertThat(scheduler.runUntil(() -> world.leader().isPresent(), Duration.ofMillis(1_300)))
          .isTrue();
      leader.start();
      scheduler.runFor(Duration.ofSeconds(2));
    }
  }

  private static RaftWorld settled(SimScheduler scheduler) {
    var world = new RaftWorld(scheduler, 3);
    world.quiet();
    world.network().slow(0, 1);
    scheduler.runFor(Duration.ofSeconds(3));
    return world;
  }

  /// Messages are late by more than the heartbeat timeout, every four seconds.
  private static void delay(SimScheduler scheduler, RaftWorld world, int times) {
    for (int time = 0; time < times; time++) {
      for (int millis = 1_200; millis >= 0; millis -= 100) {
        world.network().latency(Duration.ofMillis(millis));
        scheduler.runFor(Duration.ofMillis(100));
      }
      scheduler.runFor(Duration.ofMillis(2_700));
    }
  }

  private static long term(RaftWorld world) {
    return world.leader().orElseThrow().status().term();
  }
}
