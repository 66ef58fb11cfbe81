package skep.cluster.api.swarm;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.cluster.api.swarm.ManagerReports.Reply;
import skep.core.orchestrator.Capacity;
import skep.core.orchestrator.MemberStops;
import skep.core.revisions.BadReleases;
import skep.core.scheduler.SharedHosts;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.LeaderStatus;
import skep.health.Quorum;
import skep.health.QuorumState;
import skep.health.QuorumText;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Webhook;
import skep.protocol.ManagerReport;

/// Combines one manager's view of the group with the reports of the others. Pure.
///
/// @param state for names and addresses
/// @param sight the answering manager's view of the group
/// @param reports current reports by raft id, the answering manager's included
/// @param remembered the last report of each manager that has ever sent one
/// @param problems why managers cannot run commands, by raft id
/// @param rivals addresses of the managers of a second swarm
record StatusTable(
    ClusterState state,
    GroupView sight,
    SortedMap<String, Reply.Reported> reports,
    SortedMap<String, ManagerReport> remembered,
    SortedMap<String, String> problems,
    Moment moment,
    List<String> rivals) {

  /// How long the leader's last report is valid.
  private static final Duration LATE_LIMIT = Duration.ofSeconds(10);

  /// Warning for a swarm without the setting, which an earlier version created.
  private static final String WORKERS_MAY_ALL =
      "root on any worker can run this swarm and read its join tokens: `skep swarm update"
          + " --worker-access none` ends that, `full` keeps it";

  /// @param asOf when the state was last known to be up to date
  /// @param isConfirmed whether it is up to date now: this manager leads, and a majority confirmed
  ///   it
  record Moment(Instant now, Instant asOf, boolean isConfirmed) {}

  StatusTable withProblems(SortedMap<String, String> found) {
    var unexplained = new TreeMap<>(found);
    unexplained.keySet().removeIf(id -> links().separates(sight.self(), id));
    return new StatusTable(state, sight, reports, remembered, unexplained, moment, rivals);
  }

  BrokenLinks links() {
    return BrokenLinks.of(state, reports.values().stream().map(Reply.Reported::report).toList());
  }

  SwarmStatus status() {
    var managers = sight.members().stream().map(this::row).toList();
    var quorum = quorum(managers);
    var quorumState = quorumState(quorum);
    var voters =
        managers.stream()
            .filter(it -> it.voter() && it.reachable())
            .map(SwarmStatus.Manager::id)
            .toList();
    int tolerance = Math.max(0, links().tolerance(voters, quorum.needed()));
    var shown =
        quorumState == QuorumState.HEALTHY
                && (!problems.isEmpty() || tolerance < quorum.tolerates())
            ? QuorumState.DEGRADED
            : quorumState;
    var capacity = Capacity.of(state);
    var found = StatusProblems.of(this, managers, quorumState, capacity);
    return new SwarmStatus(
        state.cluster().map(cluster -> cluster.id()).orElse(""),
        nameOf(sight.self()),
        moment.now(),
        moment.asOf(),
        moment.isConfirmed(),
        state.revision(),
        shown.word(),
        sight.self(),
        sight.role().name().toLowerCase(Locale.ROOT),
        sight.term(),
        sight.leader(),
        sight.leaderless().toMillis(),
        sight.commitIndex(),
        sight.lastIndex(),
        quorum.voters(),
        quorum.reachable(),
        quorum.needed(),
        tolerance,
        sight.leader().isPresent() && quorum.isHeld() && quorumState != QuorumState.STALLED,
        Stream.concat(
                found.stream().map(ReportedProblem::text), advice(quorum, quorumState).stream())
            .toList(),
        managers,
        capacity
            .smallest()
            .map(node ->
                new SwarmStatus.TaskCapacity(
                    capacity.tasks(),
                    capacity.possibleTasks(),
                    capacity.percent(),
                    node.name(),
                    capacity.heapBytes())),
        Optional.of(
            new SwarmStatus.ReportedHealth(
                found,
                state
                    .object(Webhook.KIND, Webhook.ID)
                    .map(webhook -> (long) webhook.waiting().size()),
                BadReleases.suspects(state, moment.now()),
                true,
                SharedHosts.of(state, moment.now()),
                MemberStops.infos(state))));
  }

  private static Quorum quorum(List<SwarmStatus.Manager> managers) {
    var voters = managers.stream().filter(SwarmStatus.Manager::voter).toList();
    return new Quorum(
        voters.size(), (int) voters.stream().filter(SwarmStatus.Manager::reachable).count());
  }

  /// The leader knows more than its followers, which exchange no messages, and only it knows
  /// whether writes work. Without its report, that is unknown.
  private QuorumState quorumState(Quorum quorum) {
    var known = leadersReport();
    if (known.isPresent()) {
      return QuorumState.led(quorum, known.get().writeAgeMs().map(Duration::ofMillis));
    }
    var own = QuorumState.of(sight);
    return own == QuorumState.HEALTHY && !hasLeaderSpokenLately() ? QuorumState.DEGRADED : own;
  }

  /// A report that is slightly late is not a sign of trouble.
  private boolean hasLeaderSpokenLately() {
    return sight
        .leader()
        .flatMap(id -> Optional.ofNullable(remembered.get(id)))
        .map(report -> Duration.between(report.now(), moment.now()).abs())
        .filter(age -> age.compareTo(LATE_LIMIT) < 0)
        .isPresent();
  }

  private Optional<ManagerReport> leadersReport() {
    return sight
        .leader()
        .flatMap(id -> Optional.ofNullable(reports.get(id)))
        .map(Reply.Reported::report)
        .filter(ManagerReport::isLeader);
  }

  Optional<ManagerReport.Member> asLeaderSees(String id) {
    return leadersReport()
        .flatMap(report ->
            report.members().stream().filter(member -> member.id().equals(id)).findFirst());
  }

  private SwarmStatus.Manager row(GroupView.Member member) {
    var id = member.id();
    Optional<ManagerReport> own = Optional.ofNullable(reports.get(id)).map(Reply.Reported::report);
    boolean isStopped = own.filter(report -> report.role().equals("stopped")).isPresent();
    boolean leads = sight.leader().filter(id::equals).isPresent() && !leadsOthers(id);
    boolean answers =
        asLeaderSees(id).map(ManagerReport.Member::answers).orElse(sight.answers(member));
    var index = index(id);
    return new SwarmStatus.Manager(
        id,
        hostname(id),
        status(id).map(ManagerStatus::addr).orElse(""),
        role(member, leads || leadsOthers(id), isStopped),
        member.voter(),
        answers && !isStopped,
        leads,
        index,
        index.map(known -> Math.max(0, newestIndex() - known)),
        lastContact(member),
        own.or(() -> Optional.ofNullable(remembered.get(id)))
            .map(ManagerReport::certificateExpires),
        skew(id).map(Duration::toMillis),
        Optional.ofNullable(problems.get(id))
            .map(why -> nameOf(id) + " cannot run commands: " + why));
  }

  /// Whether the answering manager reaches a leader.
  boolean isLed() {
    return LeaderStatus.of(sight) instanceof LeaderStatus.Led;
  }

  private boolean leadsOthers(String id) {
    return !isLed()
        && !id.equals(sight.self())
        && links().leader().flatMap(sight::member).filter(it -> it.id().equals(id)).isPresent();
  }

  private static String role(GroupView.Member member, boolean leads, boolean isStopped) {
    if (isStopped) {
      return "stopped";
    }
    if (leads) {
      return "leader";
    }
    return member.voter() ? "voter" : "learner";
  }

  /// The leader's value, which starts at 0 in each term; otherwise the manager's own.
  private Optional<Long> index(String id) {
    return asLeaderSees(id)
        .flatMap(ManagerReport.Member::matchIndex)
        .filter(match -> match > 0)
        .or(() -> Optional.ofNullable(reports.get(id)).map(known -> known.report().lastIndex()));
  }

  private long newestIndex() {
    return leadersReport()
        .map(ManagerReport::lastIndex)
        .orElseGet(() ->
            reports.values().stream()
                .map(known -> known.report().lastIndex())
                .max(Comparator.naturalOrder())
                .orElse(sight.lastIndex()));
  }

  private Optional<Instant> lastContact(GroupView.Member member) {
    if (reports.containsKey(member.id())) {
      return Optional.of(moment.now());
    }
    var leaders =
        asLeaderSees(member.id())
            .flatMap(ManagerReport.Member::lastContactMs)
            .map(Duration::ofMillis);
    return Stream.of(leaders, member.sinceHeard())
        .flatMap(Optional::stream)
        .min(Comparator.naturalOrder())
        .map(age -> moment.now().minus(age));
  }

  /// Relative to the leader, or without one to the answering manager.
  private Optional<Duration> skew(String id) {
    var base =
        sight
            .leader()
            .flatMap(leader -> Optional.ofNullable(reports.get(leader)))
            .map(Reply.Reported::skew)
            .orElse(Duration.ZERO);
    return Optional.ofNullable(reports.get(id)).map(known -> known.skew().minus(base));
  }

  /// What is worth knowing, but is no problem of its own.
  private List<String> advice(Quorum quorum, QuorumState quorumState) {
    var warnings = new ArrayList<String>();
    if (sight.leader().isEmpty() && quorum.isHeld() && links().leader().isEmpty()) {
      warnings.add(
          "no leader for %s: an election is under way"
              .formatted(QuorumText.age(sight.leaderless())));
    }
    var leader = sight.leader().map(this::nameOf);
    if (quorumState == QuorumState.DEGRADED
        && leadersReport().isEmpty()
        && quorum.isHeld()
        && isLed()) {
      leader
          .map(name -> name + " leads and does not say whether it can write: is it very busy?")
          .ifPresent(warnings::add);
    }
    if (quorumState == QuorumState.NO_QUORUM) {
      var distant = sight.members().stream().map(GroupView.Member::id).filter(this::leadsOthers);
      warnings.add(QuorumText.waysOut(quorum, distant.findFirst().map(this::nameOf)));
    }
    if (quorum.voters() == 1) {
      warnings.add("one manager: if it is lost, the swarm is lost; three managers can lose one");
    } else if (quorum.voters() > 0 && quorum.isEven()) {
      warnings.add(
          "%d managers tolerate no more losses than %d: add one or demote one"
              .formatted(quorum.voters(), quorum.voters() - 1));
    }
    boolean isUndecided =
        state.cluster().filter(cluster -> cluster.spec().workerAccess().isEmpty()).isPresent();
    if (isUndecided && quorumState != QuorumState.NO_QUORUM) {
      warnings.add(WORKERS_MAY_ALL);
    }
    return warnings;
  }

  String nameOf(String raftId) {
    var name = hostname(raftId);
    return name.isEmpty() ? raftId : name;
  }

  private String hostname(String raftId) {
    return node(raftId).map(Node::hostname).orElse("");
  }

  private Optional<ManagerStatus> status(String raftId) {
    return node(raftId).flatMap(Node::managerStatus);
  }

  private Optional<Node> node(String raftId) {
    return state.nodes().values().stream()
        .filter(node -> node.managerStatus().filter(s -> s.raftId().equals(raftId)).isPresent())
        .findFirst();
  }
}
