package skep.cluster.raft;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.health.GroupView.RaftRole;

/// One manager's knowledge of the group, at most one tick old. Only the leader's data about members
/// is always current.
///
/// @param leaderId empty while no leader is known
/// @param membersIndex log index of the last committed membership change
/// @param initialMembers needed by a manager that joins, see {@link RaftGroupConfig}
/// @param voters members with a vote, including an uncommitted change
/// @param learners members without a vote
/// @param followers the leader's data about each other member; empty on all but the leader
/// @param reachable see {@link RaftTransport#reachable}
/// @param contacts when the other members last sent a message
@RecordBuilder
public record GroupStatus(
    String self,
    RaftRole role,
    long term,
    Optional<String> leaderId,
    long commitIndex,
    long lastLogIndex,
    long membersIndex,
    SortedSet<String> initialMembers,
    SortedSet<String> voters,
    SortedSet<String> learners,
    SortedMap<String, Follower> followers,
    SortedSet<String> reachable,
    LastContact contacts)
    implements GroupStatusBuilder.With {

  public GroupStatus {
    initialMembers = Collections.unmodifiableSortedSet(new TreeSet<>(initialMembers));
    voters = Collections.unmodifiableSortedSet(new TreeSet<>(voters));
    learners = Collections.unmodifiableSortedSet(new TreeSet<>(learners));
    followers = Collections.unmodifiableSortedMap(new TreeMap<>(followers));
    reachable = Collections.unmodifiableSortedSet(new TreeSet<>(reachable));
  }

  public boolean isLeader() {
    return role == RaftRole.LEADER;
  }

  GroupStatus with(SortedSet<String> reachableNow, LastContact contactsNow) {
    return withReachable(reachableNow).withContacts(contactsNow);
  }

  GroupStatus stopped() {
    return withRole(RaftRole.STOPPED).withLeaderId(Optional.empty()).withFollowers(new TreeMap<>());
  }

  /// @param matchIndex last entry known to be in its log; 0 until it has answered in this term
  /// @param lag entries of the leader's log that it may lack
  /// @param sinceContact time since its last response, or since this leader was elected
  /// @param stuck how long it has been in contact and has lacked entries without taking any
  public record Follower(long matchIndex, long lag, Duration sinceContact, Duration stuck) {
    /// Twice the time for which a slow disk may delay a write.
    private static final Duration STUCK_LIMIT = DiskPause.WRITE_MAX.multipliedBy(2);

    boolean isBehind() {
      return stuck.compareTo(STUCK_LIMIT) >= 0;
    }
  }

  /// Time since each other manager was last heard from, by raft id. A manager that has sent nothing
  /// since this one started is absent.
  ///
  /// @param raft time since the last raft message. Without a leader, every voter requests votes
  ///   several times a second; with one, only leader and followers exchange messages
  /// @param link time since the last message of any kind, see {@link RaftTransport#contactAges}
  /// @param leaderless how long no leader has been known; zero with a leader
  public record LastContact(
      SortedMap<String, Duration> raft, SortedMap<String, Duration> link, Duration leaderless) {
    static final LastContact NONE =
        new LastContact(new TreeMap<>(), new TreeMap<>(), Duration.ZERO);

    public LastContact {
      raft = Collections.unmodifiableSortedMap(new TreeMap<>(raft));
      link = Collections.unmodifiableSortedMap(new TreeMap<>(link));
    }
  }
}
