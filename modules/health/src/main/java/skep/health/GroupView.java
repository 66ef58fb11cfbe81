package skep.health;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.model.Node;

/// The manager group as one member sees it: its own state, and when it last heard from each other
/// member.
///
/// @param self this member's raft id
/// @param role this member's role
/// @param term raft term
/// @param leader raft id of the leader, if known
/// @param leaderless how long no leader has been known; zero with a leader
/// @param commitIndex highest log index known to be committed
/// @param lastIndex end of this member's log
/// @param members by id: voters and learners, this member included
/// @param sinceWrite time since a majority last acknowledged a write; set on the leader only
public record GroupView(
    String self,
    RaftRole role,
    long term,
    Optional<String> leader,
    Duration leaderless,
    long commitIndex,
    long lastIndex,
    List<Member> members,
    Optional<Duration> sinceWrite) {

  /// A leader considers a follower lost after this time without a response, and a follower its
  /// leader.
  static final Duration LED_LIMIT = Duration.ofSeconds(2);

  /// Without a leader, each voter requests votes several times a second. A voter that is silent for
  /// this long does not take part.
  static final Duration VOTE_LIMIT = Duration.ofMillis(1500);

  public GroupView {
    members = List.copyOf(members);
  }

  /// Role of a member in the group.
  public enum RaftRole {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    /// Receives the log, but has no vote yet.
    LEARNER,
    /// Takes no part any more: its log failed, or it was removed.
    STOPPED
  }

  /// @param isLinked whether the transport has a connection to it
  /// @param sinceRaft time since its last raft message; empty: none since this member started
  /// @param sinceHeard time since its last message of any kind; empty: none since this member
  ///   started
  /// @param matchIndex end of its log as the leader knows it; empty on others
  /// @param isBehind whether the leader hears it, but its log lacks entries and does not advance;
  ///   false on others
  public record Member(
      String id,
      boolean voter,
      boolean isLinked,
      Optional<Duration> sinceRaft,
      Optional<Duration> sinceHeard,
      Optional<Long> matchIndex,
      boolean isBehind) {

    private boolean hadContactWithin(Duration limit) {
      return isLinked && sinceRaft.filter(age -> age.compareTo(limit) < 0).isPresent();
    }
  }

  public GroupView withSinceWrite(Optional<Duration> age) {
    return new GroupView(
        self, role, term, leader, leaderless, commitIndex, lastIndex, members, age);
  }

  /// Whether a leader is known and enough voters answer for anything to be written.
  public boolean hasQuorum() {
    return leader.isPresent() && quorum().isHeld();
  }

  /// The member that `node` is, whether it votes or learns.
  public Optional<Member> member(Node node) {
    return node.managerStatus().flatMap(manager -> member(manager.raftId()));
  }

  public boolean isLeader() {
    return role == RaftRole.LEADER;
  }

  /// Whether `member` takes part, as far as this member can see. A voter that is behind
  /// acknowledges no writes, so it counts only if there is no majority without it. Such a group is
  /// stalled, but has not lost its quorum: it can still elect another leader.
  public boolean answers(Member member) {
    if (!member.isBehind() || !isInContact(member)) {
      return isInContact(member);
    }
    var voters = members.stream().filter(Member::voter).toList();
    return voters.stream()
        .filter(this::isInContact)
        .sorted(Comparator.comparing(Member::isBehind))
        .limit(voters.size() / 2 + 1)
        .anyMatch(member::equals);
  }

  /// Followers with a live leader exchange no raft messages, so only the transport's connection
  /// counts; the same holds just after the leader is lost.
  private boolean isInContact(Member member) {
    if (member.id().equals(self)) {
      return role != RaftRole.STOPPED;
    }
    if (isLeader() || leader.filter(member.id()::equals).isPresent()) {
      return member.hadContactWithin(LED_LIMIT);
    }
    boolean isAskedForVotes =
        leader.isEmpty() && role != RaftRole.LEARNER && leaderless.compareTo(VOTE_LIMIT) >= 0;
    return (isAskedForVotes && member.voter())
        ? member.hadContactWithin(VOTE_LIMIT)
        : member.isLinked();
  }

  /// Number of voting managers, and of those that answer.
  public Quorum quorum() {
    var voters = members.stream().filter(Member::voter).toList();
    return new Quorum(voters.size(), (int) voters.stream().filter(this::answers).count());
  }

  /// Voting managers that do not answer.
  public List<Member> missing() {
    return members.stream().filter(member -> member.voter() && !answers(member)).toList();
  }

  /// Time since this member last knew the newest state: on the leader, since a majority answered;
  /// on a follower, since the leader's last message. Empty if it never did, or if no leader is
  /// known.
  public Optional<Duration> sinceConfirmed() {
    if (!isLeader()) {
      return leader.flatMap(id -> member(id).flatMap(Member::sinceRaft));
    }
    var ages =
        members.stream()
            .filter(member -> member.voter() && !member.id().equals(self))
            .map(Member::sinceRaft)
            .flatMap(Optional::stream)
            .sorted()
            .toList();
    int others = quorum().needed() - 1;
    if (others == 0) {
      return Optional.of(Duration.ZERO);
    }
    return ages.size() < others ? Optional.empty() : Optional.of(ages.get(others - 1));
  }

  public Optional<Member> member(String id) {
    return members.stream().filter(member -> member.id().equals(id)).findFirst();
  }
}
