package skep.cluster.raft;

import java.time.Duration;
import java.util.TreeMap;
import skep.cluster.raft.RaftGroupConfig.RaftTiming;

/// Lengthens Raft's timeouts while managers are slow, so that an overloaded group still elects a
/// leader and keeps it. A dead leader changes no timeout. Loop thread only.
///
/// Needless elections add load, since each new leader opens all sessions again. Longer fixed
/// timeouts would slow every failover; these slow only one that follows soon after a late
/// heartbeat.
final class AdaptiveTimeouts {
  /// A first round often fails because the votes are split, which says nothing about speed.
  private static final int FAST_ROUNDS = 2;

  private static final int MAX_ELECTION_DOUBLINGS = 3;
  private static final int MAX_SLOWDOWN = 4;

  /// A longer silence was an outage, which no timeout should cover.
  private static final Duration MAX_DELAY = Duration.ofSeconds(5);

  private static final Duration SLOWDOWN_LASTS = Duration.ofSeconds(30);

  private final long silenceNanos;

  /// By raft id of the sender.
  private final TreeMap<String, Contact> lastContacts = new TreeMap<>();

  private int rounds;
  private int slowdown = 1;
  private long lastDelayNanos;

  private record Contact(int term, long nanos) {}

  AdaptiveTimeouts(RaftTiming timing) {
    this.silenceNanos = timing.tick().multipliedBy(timing.ticksToSilence()).toNanos();
  }

  /// The factor for the timeout of the next round of votes. Votes of an earlier round do not count,
  /// so with a fixed timeout nobody is elected while they take longer.
  int nextElectionFactor() {
    rounds++;
    return 1 << Math.clamp(rounds - FAST_ROUNDS, 0, MAX_ELECTION_DOUBLINGS);
  }

  void leaderKnown() {
    rounds = 0;
  }

  /// Records a heartbeat or its acknowledgement.
  ///
  /// @param isGivenUp whether this manager has given up the leadership of `term`, its own or the
  ///   sender's. After a silence, the message then proves that the sender was only slow
  void recordContact(String sender, int term, boolean isGivenUp, long nowNanos) {
    var last = lastContacts.put(sender, new Contact(term, nowNanos));
    if (last == null || last.term() != term) {
      return;
    }
    long gap = nowNanos - last.nanos();
    if (gap >= silenceNanos && gap <= MAX_DELAY.toNanos()) {
      int current = slowdown(nowNanos);
      slowdown = isGivenUp ? Math.min(MAX_SLOWDOWN, 2 * current) : current;
      lastDelayNanos = nowNanos;
    }
  }

  /// The factor for the heartbeat timeout.
  int slowdown(long nowNanos) {
    return nowNanos - lastDelayNanos < SLOWDOWN_LASTS.toNanos() ? slowdown : 1;
  }
}
