package skep.cluster.api.stats;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.stats.StatsEncoder;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsTicker;
import skep.cluster.stats.SwarmRecord;
import skep.cluster.stats.SwarmRecord.RecordedHealth;
import skep.cluster.stats.SwarmRecord.RecordedObjects;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.core.history.FailureCause;
import skep.core.store.ClusterState;
import skep.health.LeaderStatus;
import skep.health.Problem.Subject;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.PastMinute.PastNode;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.PastProblem;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.Certificate;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task.TaskState;

/// Records the swarm's state and problems for each minute, if this manager leads or has no leader.
/// It computes on the caller's thread, never on the manager's loop. Not thread-safe.
final class SwarmRecorder {
  /// A larger swarm is checked only at the end of each minute.
  private static final int SMALL_TASKS = 2_000;

  /// A usual election is over sooner.
  private static final Duration ELECTION = Duration.ofSeconds(10);

  private static final int PROBLEMS_MAX = 200;
  private static final int CAUSE_CHARS_MAX = 300;

  private final ManagerAccess manager;
  private final Map<String, RecordedProblem> problems = new LinkedHashMap<>();

  /// Ids of the nodes that were not down at some check of the open minute.
  private final Set<String> alive = new HashSet<>();

  private Optional<Long> open = Optional.empty();

  SwarmRecorder(ManagerAccess manager) {
    this.manager = manager;
  }

  /// Checks the swarm; returns the frame of the minute that has just ended.
  Optional<StatsFrame> tick(Instant now) throws IOException {
    long minute = StatsFrame.minuteOf(now);
    long last = open.orElse(minute);
    open = Optional.of(minute);
    var state = manager.state();
    noteAlive(state);
    if (last == minute) {
      if (state.tasks().size() <= SMALL_TASKS) {
        var _ = check(state, now);
      }
      return Optional.empty();
    }
    try {
      var self = state.manager(manager.group().self());
      boolean isLate = now.isAfter(StatsFrame.startOf(last + 1).plus(StatsTicker.PERIOD));
      return self.isEmpty() || isLate
          ? Optional.empty()
          : check(state, now).map(swarm -> frame(last, self.get(), swarm));
    } finally {
      problems.clear();
      alive.clear();
      noteAlive(state);
    }
  }

  private StatsFrame frame(long minute, Node self, SwarmRecord swarm) {
    return StatsEncoder.ofSwarm(minute, self.id(), swarm, node -> alive.contains(node.id()));
  }

  private void noteAlive(ClusterState state) {
    state.nodes().values().stream()
        .filter(node -> node.status().state() != NodeState.DOWN)
        .forEach(node -> alive.add(node.id()));
  }

  /// Empty if another manager leads.
  private Optional<SwarmRecord> check(ClusterState state, Instant now) throws IOException {
    var group = manager.group();
    var status = LeaderStatus.of(group);
    if (status instanceof LeaderStatus.Out
        || (status instanceof LeaderStatus.Led(var id) && !id.equals(group.self()))) {
      return Optional.empty();
    }
    var services = state.services().values().stream().map(one -> health(state, one, now)).toList();
    var leader = state.manager(group.self()).filter(_ -> status instanceof LeaderStatus.Led);
    if (leader.isPresent()) {
      var certificates = state.all(Certificate.KIND).values();
      ProblemList.of(services, state.nodes().values(), certificates, reports(now), now)
          .forEach(problem -> add(state, masked(state, PastProblem.of(problem))));
    } else if (status instanceof LeaderStatus.Lost || group.leaderless().compareTo(ELECTION) > 0) {
      var quorum = group.quorum();
      var cause =
          "no leader: %d of %d managers answer".formatted(quorum.reachable(), quorum.voters());
      add(state, new PastProblem(Subject.MANAGER.word(), "quorum", true, cause, List.of()));
    }
    return Optional.of(
        new SwarmRecord(
            new RecordedHealth(
                leader.map(Node::name).orElse(""),
                problems.values().stream()
                    .sorted(Comparator.comparing(one -> !one.problem().isError()))
                    .limit(PROBLEMS_MAX)
                    .toList()),
            new RecordedObjects(
                state.nodes().values().stream().map(node -> past(state, node, leader)).toList(),
                services.stream()
                    .sorted(ServiceHealth.BY_NAME)
                    .map(SwarmRecorder::past)
                    .toList())));
  }

  private SwarmReports reports(Instant now) throws IOException {
    try {
      return LeaderReports.readBlocking(manager, now);
    } catch (CompletionException e) {
      throw new IOException("the leader's reports are not available", e);
    }
  }

  /// An Engine's error may quote a task's command or a variable. Viewers read the record, and its
  /// files are not encrypted.
  private static PastProblem masked(ClusterState state, PastProblem problem) {
    if (!problem.kind().equals(Subject.SERVICE.word())) {
      return problem;
    }
    var id = state.serviceIds().getOrDefault(problem.name(), "");
    var specs =
        state.tasksOfService(id).values().stream()
            .filter(task -> !task.status().err().isEmpty() || task.unhealthy().isPresent())
            .map(task -> task.spec().containerSpec())
            .distinct();
    var cause = problem.cause();
    for (var spec : specs.toList()) {
      cause = FailureCause.masked(cause, spec.env(), spec.command(), spec.args());
    }
    return new PastProblem(
        problem.kind(), problem.name(), problem.isError(), cause, problem.services());
  }

  private void add(ClusterState state, PastProblem problem) {
    var stacks =
        problem.services().stream()
            .map(name -> StatsEndpoints.stackOf(state, name))
            .distinct()
            .toList();
    var stack = stacks.size() == 1 ? stacks.getFirst() : "";
    var cause = problem.cause();
    var shortened =
        new PastProblem(
            problem.kind(),
            problem.name(),
            problem.isError(),
            cause.length() > CAUSE_CHARS_MAX ? cause.substring(0, CAUSE_CHARS_MAX) + "..." : cause,
            problem.services().stream().limit(20).toList());
    var recorded = new RecordedProblem(shortened, stack);
    problems.merge(recorded.key(), recorded, RecordedProblem::orWorse);
  }

  private static ServiceHealth health(ClusterState state, Service service, Instant now) {
    var tasks = TaskHealth.of(state.tasksOfService(service.id()).values(), state::node);
    return ServiceHealth.of(service, tasks, state::node, now);
  }

  private static PastService past(ServiceHealth health) {
    return new PastService(
        health.name(),
        health.service().stack(),
        health.state().name(),
        health.running(),
        health.desired(),
        health.image());
  }

  private static PastNode past(ClusterState state, Node node, Optional<Node> leader) {
    long running =
        state.tasksOfNode(node.id()).values().stream()
            .filter(task -> task.containerState() == TaskState.RUNNING)
            .count();
    return new PastNode(
        node.id(),
        node.name(),
        leader.equals(Optional.of(node))
            ? "leader"
            : node.managerStatus().isPresent() ? "manager" : "worker",
        node.status().state().wire(),
        node.spec().availability().wire(),
        node.status().state() == NodeState.DOWN ? 0 : (int) running);
  }
}
