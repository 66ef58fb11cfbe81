package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.model.Epoch;

/// Response to `GET /skep/manager`: one manager's own state and its view of the others, without
/// asking them.
///
/// @param id raft id
/// @param role leader, follower, candidate, learner or stopped
/// @param standing led, electing, lost or out: whether it could make a change now
/// @param leader raft id, if a leader is known
/// @param commitIndex highest log index known to be committed
/// @param lastIndex end of its log
/// @param now this manager's clock
/// @param certificateIssued start of its certificate's validity
/// @param certificateExpires end of its certificate's validity
/// @param members state of each member of the group, this manager included
/// @param writeAgeMs time since a majority last acknowledged a write; set on the leader only
/// @param failingJobs why background jobs of its node fail
/// @param heard the nodes that this manager hears from
@Json
public record ManagerReport(
    @Json.Property("ID") String id,
    @Json.Property("Role") String role,
    @Json.Property("Standing") String standing,
    @Json.Property("Term") long term,
    @Json.Property("Leader") Optional<String> leader,
    @Json.Property("CommitIndex") long commitIndex,
    @Json.Property("LastIndex") long lastIndex,
    @Json.Property("Now") Instant now,
    @Json.Property("CertificateIssued") Instant certificateIssued,
    @Json.Property("CertificateExpires") Instant certificateExpires,
    @Json.Property("Members") List<Member> members,
    @Json.Property("WriteAgeMs") Optional<Long> writeAgeMs,
    @Json.Property("FailingJobs") List<String> failingJobs,
    @Json.Property("Heard") HeardNodes heard) {

  public ManagerReport {
    role = Fields.text(role);
    standing = Fields.text(standing);
    leader = Fields.option(leader);
    members = Fields.list(members);
    writeAgeMs = Fields.option(writeAgeMs);
    failingJobs = Fields.list(failingJobs);
    heard = Fields.or(heard, HeardNodes.NONE);
  }

  public boolean isLeader() {
    return role.equals("leader");
  }

  /// Whether a leader can make a change now.
  public boolean isLed() {
    return standing.equals("led");
  }

  /// Time since the last message of that manager; empty if it is silent, or has just started.
  public Optional<Long> steadyContactMs(String raftId) {
    if (heard.linkAgesMs().getOrDefault(raftId, 0L) < 2 * HeardNodes.GAP_MS) {
      return Optional.empty();
    }
    return members.stream()
        .filter(member -> member.id().equals(raftId))
        .findFirst()
        .flatMap(Member::lastContactMs)
        .filter(age -> age < HeardNodes.GAP_MS);
  }

  /// @param linkAgesMs for how long it has heard each manager without a gap, by raft id
  /// @param agentAgesMs time since each agent's last message or connection, by node id; only recent
  ///   ones
  @Json
  public record HeardNodes(
      @Json.Property("LinkAgesMs") SortedMap<String, Long> linkAgesMs,
      @Json.Property("AgentAgesMs") SortedMap<String, Long> agentAgesMs) {
    public static final HeardNodes NONE = new HeardNodes(new TreeMap<>(), new TreeMap<>());

    /// Managers that reach each other are never silent for this long.
    public static final long GAP_MS = 5_000;

    public HeardNodes {
      linkAgesMs = Fields.map(linkAgesMs);
      agentAgesMs = Fields.map(agentAgesMs);
    }
  }

  /// @param answers whether it takes part in the group, as far as this manager can see
  /// @param matchIndex end of its log as the leader knows it; absent on others
  /// @param lastContactMs time since its last message; absent: none since this manager started
  /// @param isBehind whether the leader hears it, but its log lacks entries and does not advance;
  ///   false on others
  @Json
  public record Member(
      @Json.Property("ID") String id,
      @Json.Property("Answers") boolean answers,
      @Json.Property("MatchIndex") Optional<Long> matchIndex,
      @Json.Property("LastContactMs") Optional<Long> lastContactMs,
      @Json.Property("Behind") boolean isBehind) {

    public Member {
      matchIndex = Fields.option(matchIndex);
      lastContactMs = Fields.option(lastContactMs);
    }
  }

  /// A manager's state in the group: response to `GET /group` on the swarm port (managers only),
  /// and part of {@link Survey}.
  ///
  /// @param epoch of the swarm that its log belongs to
  /// @param role leader, follower, candidate, learner or stopped
  /// @param term its raft term
  /// @param lastTerm term of the newest entry of its log
  /// @param lastIndex index of that entry
  /// @param leader node id; empty when unknown
  /// @param hasQuorum whether changes are possible, as far as it knows
  @Json
  public record PeerReport(
      @Json.Property("ID") String id,
      @Json.Property("Hostname") String hostname,
      @Json.Property("Epoch") Epoch epoch,
      @Json.Property("Role") String role,
      @Json.Property("Term") long term,
      @Json.Property("LastTerm") long lastTerm,
      @Json.Property("LastIndex") long lastIndex,
      @Json.Property("Leader") String leader,
      @Json.Property("HasQuorum") boolean hasQuorum) {

    /// Orders managers by their log. The last one has every acknowledged change that any of them
    /// has.
    public static final Comparator<PeerReport> BY_KNOWLEDGE =
        Comparator.comparingLong((PeerReport report) -> report.epoch().number())
            .thenComparingLong(PeerReport::lastTerm)
            .thenComparingLong(PeerReport::lastIndex);
  }

  /// Response to `GET /skep/survey`: the state of every manager that this node knows, each asked
  /// directly.
  ///
  /// @param clusterName the text that the operator types to confirm
  /// @param self id of the manager that asked the others
  /// @param hasQuorum whether any manager that answered has a leader and a majority
  /// @param best id of the manager with the newest log, of those that answered
  /// @param managers the manager that asked comes first
  /// @param level feature level of the manager that asked; 0 from versions that take no address for
  ///   a recovery
  @Json
  public record Survey(
      @Json.Property("ClusterID") String clusterId,
      @Json.Property("ClusterName") String clusterName,
      @Json.Property("Self") String self,
      @Json.Property("HasQuorum") boolean hasQuorum,
      @Json.Property("Best") String best,
      @Json.Property("Managers") List<Row> managers,
      @Json.Property("Level") int level) {

    public Survey {
      managers = Fields.list(managers);
    }

    /// @param id in the manager group
    /// @param nodeId empty when the swarm's state has no node for it
    /// @param addr `host:port` of its swarm port
    /// @param voter false while it was catching up
    /// @param report absent when it did not answer
    @Json
    public record Row(
        @Json.Property("ID") String id,
        @Json.Property("NodeID") String nodeId,
        @Json.Property("Hostname") String hostname,
        @Json.Property("Addr") String addr,
        @Json.Property("Voter") boolean voter,
        @Json.Property("Report") Optional<PeerReport> report) {

      public Row {
        report = Fields.option(report);
      }

      /// Name for people.
      public String name() {
        return hostname.isEmpty() ? id : hostname;
      }
    }

    public Optional<Row> row(String id) {
      return managers.stream().filter(row -> row.id().equals(id)).findFirst();
    }

    /// Managers that did not answer.
    public List<Row> silent() {
      return managers.stream().filter(row -> row.report().isEmpty()).toList();
    }
  }
}
