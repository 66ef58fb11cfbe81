package skep.cluster.raft;

import java.time.Duration;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import skep.cluster.loop.EventLoop;
import skep.protocol.model.Epoch;

/// Identity of this manager and the group's first members.
///
/// @param self raft id of this manager. Never used again after a removal: a manager that returns
///   gets a new id and an empty directory, because its old vote and log must not count
/// @param initialMembers the first voters of the group: {self} on the first manager, and the *same*
///   list on every manager that joins (a manager that is not in it starts as a learner and waits to
///   be added). Used only at the first start; later it is read from the log
/// @param snapshotEvery commits between two snapshots
public record RaftGroupConfig(
    String self, SortedSet<String> initialMembers, RaftTiming timing, int snapshotEvery) {
  /// A tenth of these entries stays in memory after a snapshot, whatever their size.
  public static final int DEFAULT_SNAPSHOT_EVERY = 1000;

  public RaftGroupConfig {
    if (self.isEmpty() || initialMembers.isEmpty() || snapshotEvery < 10) {
      throw new IllegalArgumentException(
          "self '%s', initial members %s, snapshot every %d"
              .formatted(self, initialMembers, snapshotEvery));
    }
    initialMembers = Collections.unmodifiableSortedSet(new TreeSet<>(initialMembers));
  }

  /// Defaults that suit a swarm of any size.
  public static RaftGroupConfig of(String self, SortedSet<String> initialMembers) {
    return new RaftGroupConfig(self, initialMembers, RaftTiming.DEFAULT, DEFAULT_SNAPSHOT_EVERY);
  }

  /// Time limits of the group. Must be equal on all managers.
  ///
  /// @param tick heartbeat period of the leader. After `ticksToSilence` periods without a message,
  ///   a follower requests votes, and a leader without a majority steps down
  /// @param electionTimeout time limit of one round of votes, plus a random part of up to 100 ms.
  ///   Both limits grow while managers are slow, see {@link AdaptiveTimeouts}
  /// @param request time limit of a proposal, a read or a membership change
  public record RaftTiming(
      Duration tick, int ticksToSilence, Duration electionTimeout, Duration request) {

    /// Fail-over takes about 0.8 to 1.1 s; a slow disk causes no election ({@link DiskPause}).
    public static final RaftTiming DEFAULT =
        new RaftTiming(Duration.ofMillis(150), 5, Duration.ofMillis(200), Duration.ofSeconds(10));

    public RaftTiming {
      if (tick.toMillis() < 10 || ticksToSilence < 2 || electionTimeout.toMillis() < 10) {
        throw new IllegalArgumentException(
            "tick %s x %d, election %s".formatted(tick, ticksToSilence, electionTimeout));
      }
    }
  }

  /// Ports of a group. The group closes the log; loop and transport belong to the caller.
  ///
  /// @param loop runs everything of this group, fsync included, so it must not be shared
  /// @param random for election timeouts; seeded in a simulation
  public record RaftPorts(
      EventLoop loop,
      RaftTransport transport,
      RaftLog log,
      RaftStateMachine machine,
      RaftListener listener,
      RandomGenerator random) {}

  /// Receives events of the group, on its loop; must not block.
  public interface RaftListener {

    /// The role, the term, the known leader or the members changed.
    default void changed(GroupStatus status) {}

    /// All entries up to `index` were applied to the state machine.
    default void applied(long index) {}

    /// This manager stopped itself because its disk failed. It takes part again after a restart of
    /// the process. No acknowledged entry is lost. Final.
    default void failed(Throwable cause) {}

    /// The swarm has begun a newer epoch without this manager; other managers ignore its messages.
    default void outdated(Epoch newer) {}

    /// This manager was removed from the group and stopped. Final.
    default void removed() {}
  }
}
