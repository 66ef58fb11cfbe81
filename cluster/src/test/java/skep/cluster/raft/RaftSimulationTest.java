package skep.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.testing.Seeds;
import skep.cluster.sim.SimScheduler;

/// Whole groups of managers on one thread, from a seed: safety under faults first, then everything
/// is repaired and progress is demanded. [Seeds] selects other seeds.
class RaftSimulationTest {
  private static final int DEFAULT_SEEDS = 1;
  private static final int MORE_SEEDS = 20;
  private static final int THOROUGH_SEEDS = 1000;
  private static final int DAMAGE_SEEDS = 12;
  private static final int MORE_DAMAGE_SEEDS = 150;
  private static final int MANY_DAMAGE_SEEDS = 10_000;

  /// Each of them found a defect. Together they have groups of all sizes.
  private static final long[] FAILED_BEFORE = {
    46, 72, 95, 100, 138, 206, 240, 312, 578, 1109, 1589, 1784, 1905
  };

  private static final Duration TORMENT = Duration.ofSeconds(60);

  /// Many short runs find more than few long ones: a disk that was damaged is soon replaced.
  private static final Duration TORMENT_OF_DISKS = Duration.ofSeconds(10);

  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(20);

  private final List<Throwable> bugs = new ArrayList<>();
  private int lostLogs;
  private final Logger libraryLogger = Logger.getLogger("io.microraft");
  private final Logger ownLogger = Logger.getLogger("skep.cluster.raft");
  private Optional<Level> levelBefore = Optional.empty();
  private final Handler bugHandler = new BugHandler();

  static LongStream seeds() {
    return LongStream.concat(Seeds.from(1, DEFAULT_SEEDS), LongStream.of(FAILED_BEFORE));
  }

  @BeforeEach
  void watch_for_exceptions_that_the_library_only_logs() {
    levelBefore = Optional.ofNullable(libraryLogger.getLevel());
    libraryLogger.setLevel(Level.SEVERE);
    libraryLogger.addHandler(bugHandler);
    libraryLogger.setUseParentHandlers(Boolean.getBoolean("skep.verbose"));
    ownLogger.setUseParentHandlers(Boolean.getBoolean("skep.verbose"));
  }

  @AfterEach
  void stop_watching() {
    libraryLogger.removeHandler(bugHandler);
    libraryLogger.setLevel(levelBefore.orElse(null));
    libraryLogger.setUseParentHandlers(true);
    ownLogger.setUseParentHandlers(true);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nothing_acknowledged_is_lost_and_the_group_recovers(long seed) {
    run(seed, false);
  }

  /// Logs, and the record of what was acknowledged, are cut off, emptied and damaged at every place
  /// while a majority of the disks stays whole.
  @Test
  void damaged_disks_lose_nothing_that_was_acknowledged() {
    runAll(LongStream.rangeClosed(1, DAMAGE_SEEDS), true);
    assertThat(lostLogs).as("logs that were found to be damaged").isPositive();
  }

  @Test
  @Tag("slow")
  void further_seeds_lose_nothing_and_recover() {
    runAll(LongStream.rangeClosed(DEFAULT_SEEDS + 1, MORE_SEEDS), false);
    runAll(LongStream.rangeClosed(DAMAGE_SEEDS + 1, MORE_DAMAGE_SEEDS), true);
  }

  /// In parts: `-Dskep.seed=2001 -Dskep.seeds=2000`.
  @Test
  @Tag("slow")
  @Tag("long")
  void ten_thousand_seeds_of_damaged_disks_lose_nothing_that_was_acknowledged() {
    runAll(Seeds.from(1, MANY_DAMAGE_SEEDS), true);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void a_thousand_seeds_lose_nothing_and_recover() {
    runAll(Seeds.from(1, THOROUGH_SEEDS), false);
  }

  private void runAll(LongStream seeds, boolean isHardOnDisks) {
    var failures = new ArrayList<String>();
    for (long seed : seeds.toArray()) {
      try {
        run(seed, isHardOnDisks);
      } catch (AssertionError e) {
        bugs.clear();
        failures.add(
            "-Pslow -Dtest='RaftSimulationTest#%s*' -Dskep.seed=%d: %s"
                .formatted(isHardOnDisks ? "ten_thousand" : "a_thousand", seed, e));
      }
    }
    assertThat(failures).isEmpty();
  }

  /// Of two managers the leader leaves, and the cable is out: what it knows may be old.
  @Test
  void a_leader_that_is_leaving_answers_no_reads_alone() {
    var scheduler = new SimScheduler(578);
    var world = new RaftWorld(scheduler, 2);
    assertThat(scheduler.runUntil(() -> world.leader().isPresent(), RECOVERY_TIMEOUT)).isTrue();
    world.quiet();
    scheduler.runFor(Duration.ofSeconds(1));
    var leader = world.leader().orElseThrow();
    for (var other : world.managers()) {
      world.network().cut(leader.id, other.id);
      world.network().cut(other.id, leader.id);
    }

    var _ = leader.group().remove(leader.id);
    var read = leader.group().readBarrier();
    scheduler.runFor(RECOVERY_TIMEOUT);

    assertThat(read).isCompletedExceptionally();
  }

  /// Another leader may have added that manager meanwhile.
  @Test
  void a_leader_that_is_cut_off_does_not_confirm_that_a_manager_is_gone() {
    var scheduler = new SimScheduler(1);
    var world = new RaftWorld(scheduler, 3);
    assertThat(scheduler.runUntil(() -> world.leader().isPresent(), RECOVERY_TIMEOUT)).isTrue();
    world.quiet();
    scheduler.runFor(Duration.ofSeconds(1));
    var leader = world.leader().orElseThrow();
    var connected = leader.group().remove("n9");
    scheduler.runFor(Duration.ofSeconds(1));
    world.managers().forEach(other -> world.network().cut(leader.id, other.id));

    var cutOff = leader.group().remove("n9");
    scheduler.runFor(RECOVERY_TIMEOUT);

    assertThat(connected).isCompleted();
    assertThat(cutOff).isCompletedExceptionally();
  }

  /// The leader stays, and remembers what that follower has acknowledged. After a long time, only
  /// its snapshot has the missing entries.
  @ParameterizedTest
  @CsvSource({"1, 2, 3", "2, 2, 100", "3, 3, 3", "4, 3, 100", "5, 5, 3", "6, 5, 100"})
  void a_follower_whose_disk_went_back_catches_up(long seed, int managers, int lostWrites) {
    var scheduler = new SimScheduler(seed);
    var world = new RaftWorld(scheduler, managers);
    world.network().slow(0, 1);
    scheduler.runFor(Duration.ofSeconds(5));
    var leader = world.leader().orElseThrow();
    var before = leader.status();
    var follower = follower(world);
    var log = follower.disk.contents();
    var acks = follower.disk.readAcks();
    int writes = world.history().acknowledgedCount() + lostWrites;
    assertThat(scheduler.runUntil(() -> world.history().acknowledgedCount() > writes, TORMENT))
        .isTrue();
    world.quiet();
    scheduler.runFor(Duration.ofSeconds(1));

    follower.crash();
    follower.disk.contents(log);
    follower.disk.acks(acks);
    follower.start();
    long events = scheduler.eventCount();
    scheduler.afterEveryEvent(
        () -> assertThat(scheduler.eventCount() - events).as("no resend loop").isLessThan(2_000));
    assertThat(follower.status().lastLogIndex()).isLessThan(leader.status().commitIndex());

    assertThat(scheduler.runUntil(follower.group()::hasCaughtUp, Duration.ofSeconds(3))).isTrue();
    assertThat(follower.machine().applied()).isEqualTo(leader.machine().applied());
    assertThat(scheduler.runUntil(world::isSettled, Duration.ofSeconds(3)))
        .as("%s", world)
        .isTrue();
    assertThat(leader.status().term()).isEqualTo(before.term());
    assertThat(leader.status().voters()).isEqualTo(before.voters());
    assertThat(bugs).isEmpty();
  }

  /// The leader hears its requests for votes.
  @Test
  void a_follower_that_takes_no_entries_is_behind_until_another_manager_leads() {
    var scheduler = new SimScheduler(1);
    var world = new RaftWorld(scheduler, 3);
    world.network().slow(0, 1);
    scheduler.runFor(Duration.ofSeconds(15));
    assertThat(behind(world)).isEmpty();
    var leader = world.leader().orElseThrow();
    var stuck = follower(world);

    world.network().cut(leader.id, stuck.id);
    scheduler.runFor(Duration.ofSeconds(15));
    assertThat(behind(world)).containsExactly(stuck.id);

    var third =
        world.managers().stream().filter(it -> !List.of(leader, stuck).contains(it)).findAny();
    var _ = leader.group().transferLeadership(third.orElseThrow().id);
    scheduler.runFor(Duration.ofSeconds(15));
    assertThat(world.leader()).isEqualTo(third);
    assertThat(behind(world)).isEmpty();

    stuck.crash();
    scheduler.runFor(Duration.ofSeconds(15));
    assertThat(behind(world)).as("a dead manager is only unreachable").isEmpty();
  }

  private static RaftWorld.Manager follower(RaftWorld world) {
    return world.managers().stream()
        .filter(it -> !it.status().isLeader())
        .findFirst()
        .orElseThrow();
  }

  private static List<String> behind(RaftWorld world) {
    return world.leader().orElseThrow().status().followers().entrySet().stream()
        .filter(follower -> follower.getValue().isBehind())
        .map(Map.Entry::getKey)
        .toList();
  }

  @Test
  void equal_seeds_give_equal_runs() {
    assertThat(run(7, true)).isEqualTo(run(7, true));
  }

  /// Returns a fingerprint of the run.
  private String run(long seed, boolean isHardOnDisks) {
    var scheduler = new SimScheduler(seed);
    scheduler.afterEveryEvent(() -> {
      if (!bugs.isEmpty()) {
        throw new AssertionError("logged by the library", bugs.removeFirst());
      }
    });
    var world = new RaftWorld(scheduler, List.of(1, 3, 4, 5).get((int) (seed % 4)));
    var nemesis = new Nemesis(scheduler, world, isHardOnDisks);
    scheduler.runFor(isHardOnDisks ? TORMENT_OF_DISKS : TORMENT);
    nemesis.stop();
    int before = world.history().acknowledgedCount();
    boolean isWriting =
        scheduler.runUntil(
            () -> world.history().acknowledgedCount() > before + 10, RECOVERY_TIMEOUT);
    assertThat(isWriting).as("seed %d: writes after healing, %s", seed, world).isTrue();
    world.quiet();
    assertThat(scheduler.runUntil(world::isSettled, RECOVERY_TIMEOUT))
        .as("seed %d: all members up to date after healing, %s", seed, world)
        .isTrue();
    lostLogs += world.lostLogs();
    return "%d events, %d leaders, %d writes, %d lost logs"
        .formatted(
            scheduler.eventCount(),
            world.history().leaderCount(),
            world.history().acknowledgedCount(),
            world.lostLogs());
  }

  private final class BugHandler extends Handler {
    @Override
    public void publish(LogRecord record) {
      var thrown = record.getThrown();
      boolean isError = record.getLevel().equals(Level.SEVERE);
      if (isError && thrown != null && !isDiskFailure(thrown)) {
        bugs.add(thrown);
      }
    }

    private static boolean isDiskFailure(Throwable thrown) {
      return thrown.getCause() instanceof IOException;
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
