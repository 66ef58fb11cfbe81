package skep.client;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterInfo;
import skep.model.Fields;
import skep.model.SharedHost;
import skep.model.SuspectRelease;

/// Response to `GET /skep/status`: the manager group and the state of the swarm, as one node sees
/// them. Fields are only ever added.
///
/// @param clusterId empty when unknown
/// @param source hostname of the node that answers
/// @param now clock of that node; ages are relative to it
/// @param asOf when that node's copy of the state was last known to be up to date
/// @param linearizable whether the copy is up to date: the node leads, and a majority confirmed it
/// @param revision of the node's copy of the state
/// @param state HEALTHY (a write was acknowledged in the last seconds), DEGRADED, STALLED (the
///   leader gets no write acknowledged), NO QUORUM, NOT RUNNING (this manager takes no part) or
///   UNREACHABLE (no manager answers this worker)
/// @param self raft id of the node that answers; empty on a worker
/// @param role of that node in the group: leader, follower, candidate, learner, stopped or worker
/// @param term raft term of the group
/// @param leader raft id, if a leader is known
/// @param leaderlessMs how long there has been no leader, as far as that node knows; 0 with a
///   leader
/// @param commitIndex highest log index known to be committed
/// @param lastIndex end of that node's log
/// @param voters managers with a vote
/// @param reachable voting managers that answer
/// @param quorum managers that must answer before anything can be written
/// @param tolerance how many more managers may fail before writes stop; 0 if they have stopped
/// @param writable whether writes are acknowledged
/// @param warnings the text of each problem in `health`, followed by advice
/// @param managers by raft id
/// @param capacity absent when no manager answers
/// @param health absent when no manager answers
@Json
public record SwarmStatus(
    @Json.Property("ClusterID") String clusterId,
    @Json.Property("Source") String source,
    @Json.Property("Now") Instant now,
    @Json.Property("AsOf") Instant asOf,
    @Json.Property("Linearizable") boolean linearizable,
    @Json.Property("Revision") long revision,
    @Json.Property("State") String state,
    @Json.Property("Self") String self,
    @Json.Property("Role") String role,
    @Json.Property("Term") long term,
    @Json.Property("Leader") Optional<String> leader,
    @Json.Property("LeaderlessMs") long leaderlessMs,
    @Json.Property("CommitIndex") long commitIndex,
    @Json.Property("LastIndex") long lastIndex,
    @Json.Property("Voters") int voters,
    @Json.Property("Reachable") int reachable,
    @Json.Property("Quorum") int quorum,
    @Json.Property("Tolerance") int tolerance,
    @Json.Property("Writable") boolean writable,
    @Json.Property("Warnings") List<String> warnings,
    @Json.Property("Managers") List<Manager> managers,
    @Json.Property("Capacity") Optional<TaskCapacity> capacity,
    @Json.Property("Health") Optional<ReportedHealth> health) {

  public SwarmStatus {
    leader = Fields.option(leader);
    warnings = Fields.list(warnings);
    managers = Fields.list(managers);
    capacity = Fields.option(capacity);
    health = Fields.option(health);
  }

  /// @param problems the part of the list of problems that only managers can see
  /// @param waitingNotices that the webhook has not received yet; absent without a webhook
  /// @param releases that can be blamed for trouble
  /// @param listsReleases always true; clients of 0.10.0 ignore `releases` without it
  /// @param sharedHosts services whose replicas could be spread
  /// @param clusters of services, with their members
  @Json
  public record ReportedHealth(
      @Json.Property("Problems") List<ReportedProblem> problems,
      @Json.Property("WaitingNotices") Optional<Long> waitingNotices,
      @Json.Property("Releases") List<SuspectRelease> releases,
      @Json.Property("ListsReleases") boolean listsReleases,
      @Json.Property("SharedHosts") List<SharedHost> sharedHosts,
      @Json.Property("Clusters") List<ClusterInfo> clusters) {
    public ReportedHealth {
      problems = Fields.list(problems);
      waitingNotices = Fields.option(waitingNotices);
      releases = Fields.list(releases);
      sharedHosts = Fields.list(sharedHosts);
      clusters = Fields.list(clusters);
    }
  }

  /// Those of [#health]; empty without it.
  public List<ReportedProblem> problems() {
    return health.map(ReportedHealth::problems).orElse(List.of());
  }

  /// Whether the responding node reaches a leader that has a quorum. The leader's id alone does not
  /// prove that, because a follower reports a dead leader for some seconds.
  public boolean hasLeader() {
    return leader.isPresent()
        && reachable >= quorum
        && managers.stream().noneMatch(it -> it.leader() && !it.reachable());
  }

  /// The name of a leader that only other managers reach.
  public Optional<String> distantLeader() {
    return managers.stream()
        .filter(it -> it.role().equals("leader") && !it.leader())
        .findFirst()
        .map(Manager::name);
  }

  /// How full the managers' memory is.
  ///
  /// @param tasks that all services request
  /// @param possibleTasks that fit, if further services are like the present ones
  /// @param percent of the capacity that is used
  /// @param manager name of the manager with the smallest heap
  /// @param heapBytes heap limit of that manager
  @Json
  public record TaskCapacity(
      @Json.Property("Tasks") long tasks,
      @Json.Property("PossibleTasks") long possibleTasks,
      @Json.Property("Percent") long percent,
      @Json.Property("Manager") String manager,
      @Json.Property("HeapBytes") long heapBytes) {}

  /// One member of the group.
  ///
  /// @param id raft id; empty when only the address is known
  /// @param hostname empty when the state has no node for it
  /// @param addr `host:port` of its swarm port; empty when the state has no node for it
  /// @param role leader, voter, learner (still catching up) or stopped (its log failed). A leader
  ///   that only other managers reach has that role, but not the flag `leader`
  /// @param reachable whether it currently takes part in the group
  /// @param lastIndex end of its log, reported by the leader or the manager itself; absent when
  ///   unknown
  /// @param lag entries that its log lacks, compared with the newest known log
  /// @param lastContact time of its last message; absent: none since the answering manager started
  /// @param certificateExpires as last reported; absent: no report since the answering manager
  ///   started
  /// @param clockSkewMs its clock minus the leader's (without a leader: the answering node's);
  ///   absent when it does not answer
  /// @param problem a sentence, also among the warnings, if it takes part in the group but cannot
  ///   run commands; only with `check=1`
  @Json
  public record Manager(
      @Json.Property("ID") String id,
      @Json.Property("Hostname") String hostname,
      @Json.Property("Addr") String addr,
      @Json.Property("Role") String role,
      @Json.Property("Voter") boolean voter,
      @Json.Property("Reachable") boolean reachable,
      @Json.Property("Leader") boolean leader,
      @Json.Property("LastIndex") Optional<Long> lastIndex,
      @Json.Property("Lag") Optional<Long> lag,
      @Json.Property("LastContact") Optional<Instant> lastContact,
      @Json.Property("CertificateExpires") Optional<Instant> certificateExpires,
      @Json.Property("ClockSkewMs") Optional<Long> clockSkewMs,
      @Json.Property("Problem") Optional<String> problem) {

    public Manager {
      lastIndex = Fields.option(lastIndex);
      lag = Fields.option(lag);
      lastContact = Fields.option(lastContact);
      certificateExpires = Fields.option(certificateExpires);
      clockSkewMs = Fields.option(clockSkewMs);
      problem = Fields.option(problem);
    }

    /// Name for people.
    public String name() {
      if (!hostname.isEmpty()) {
        return hostname;
      }
      return id.isEmpty() ? addr : id;
    }
  }

  /// The manager's name for people, or the id if no manager has it.
  public String nameOf(String raftId) {
    return managers.stream()
        .filter(manager -> manager.id().equals(raftId))
        .map(Manager::name)
        .findFirst()
        .orElse(raftId);
  }
}
