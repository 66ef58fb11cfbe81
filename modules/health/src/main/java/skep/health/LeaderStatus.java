package skep.health;

import java.time.Duration;
import java.util.List;
import skep.health.GroupView.RaftRole;

/// Ability of the manager group to make a change now, as one manager sees it. Only this type
/// distinguishes an election from a lost quorum.
public sealed interface LeaderStatus {

  /// There is a leader.
  record Led(String leader) implements LeaderStatus {}

  /// There is no leader, but enough managers answer to elect one. Waiting helps.
  ///
  /// @param since how long there has been no leader
  record Electing(Quorum quorum, Duration since) implements LeaderStatus {}

  /// Too few managers answer. Waiting does not help.
  record Lost(Quorum quorum, List<GroupView.Member> missing) implements LeaderStatus {
    public Lost {
      missing = List.copyOf(missing);
    }
  }

  /// This manager takes no part any more and cannot tell.
  record Out() implements LeaderStatus {}

  static LeaderStatus of(GroupView sight) {
    if (sight.role() == RaftRole.STOPPED) {
      return new Out();
    }
    var leader = sight.leader().flatMap(sight::member);
    if (leader.filter(sight::answers).isPresent()) {
      return new Led(leader.get().id());
    }
    var quorum = sight.quorum();
    // Followers exchange no messages while they have a leader, and a manager that has just come
    // back knows the others only after seconds. So no manager counts as missing before there was
    // time to request its vote. A manager that is joining may not know the others yet.
    boolean isTooEarly = sight.leaderless().compareTo(GroupView.VOTE_LIMIT) < 0;
    return isTooEarly || quorum.voters() == 0 || quorum.isHeld()
        ? new Electing(quorum, sight.leaderless())
        : new Lost(quorum, sight.missing());
  }
}
