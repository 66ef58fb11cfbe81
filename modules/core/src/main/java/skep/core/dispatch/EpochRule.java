package skep.core.dispatch;

import io.avaje.jsonb.Json;
import java.time.Duration;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.protocol.model.Epoch;

/// Decides what a side of the swarm does when it meets a manager of another epoch. Pure.
///
/// A side with a leader yields only to a voter that no longer responds to that leader, and that is
/// found at its recorded address. Any other manager may be a clone, or a backup that was restored
/// as a drill. A side that has had no leader for longer than an election takes yields to every
/// newer epoch.
public final class EpochRule {
  /// Longer than an election takes.
  private static final Duration LEADERLESS_LIMIT = Duration.ofSeconds(5);

  private EpochRule() {}

  public enum Reaction {
    IGNORE,
    /// Stop managing for good.
    YIELD,
    /// Only the leader knows which voters are missing.
    TELL_LEADER,
    TWO_SWARMS
  }

  /// A manager that this side has met.
  ///
  /// @param nodeId from its certificate
  /// @param address at which this side has reached it
  @Json
  public record Sighting(
      @Json.Property("Epoch") Epoch epoch,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Addr") String address) {}

  /// Decides how a manager reacts to `met`, which it has found at the address of another manager of
  /// its group.
  public static Reaction reaction(Epoch own, GroupView group, ClusterState state, Sighting met) {
    if (!isRival(own, met.epoch())) {
      return Reaction.IGNORE;
    }
    if (!met.epoch().isNewerThan(own) || state.isRemoved(met.nodeId())) {
      return Reaction.TWO_SWARMS;
    }
    var voter =
        state
            .node(met.nodeId())
            .filter(node ->
                node.managerStatus().filter(it -> it.addr().equals(met.address())).isPresent())
            .flatMap(group::member)
            .filter(GroupView.Member::voter);
    if (voter.isEmpty()) {
      return yieldsToAny(own, group.leaderless(), met.epoch())
          ? Reaction.YIELD
          : Reaction.TWO_SWARMS;
    }
    if (group.isLeader()) {
      return group.answers(voter.get()) ? Reaction.TWO_SWARMS : Reaction.YIELD;
    }
    return group.leader().isPresent() ? Reaction.TELL_LEADER : Reaction.YIELD;
  }

  /// Whether to yield to `other`, whichever manager it comes from. Agents use this rule because
  /// they do not know the group, and managers use it when they have not dialled a voter of that
  /// epoch.
  ///
  /// @param leaderless how long no leader of the epoch `own` has been known
  public static boolean yieldsToAny(Epoch own, Duration leaderless, Epoch other) {
    return other.isNewerThan(own) && leaderless.compareTo(LEADERLESS_LIMIT) >= 0;
  }

  /// Whether `other` is newer, or comes from another recovery with the same number.
  public static boolean isRival(Epoch own, Epoch other) {
    return !other.equals(own) && !other.isOlderThan(own);
  }
}
