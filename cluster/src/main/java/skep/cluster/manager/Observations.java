package skep.cluster.manager;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.manager.LeaderInput.Asked;
import skep.cluster.manager.LeaderInput.ManagerSeen;
import skep.cluster.manager.LeaderInput.NodeDescribed;
import skep.cluster.manager.LeaderInput.NodeSeen;
import skep.cluster.manager.LeaderInput.Reported;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.dispatch.HostCopies;
import skep.core.history.FailureCause;
import skep.core.images.ReplacedImages;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.NodeFaultKeeper;
import skep.core.store.Draft;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.ReportedData;
import skep.core.volumes.VolumeReports;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.VolumeRound;

/// Applies what agents and the dispatcher have observed, such as a task's status or a node's death,
/// to a draft of the swarm's state.
///
/// The [LeaderLoop] calls [#take] for each observation at the start of a pass, and then runs the
/// reconcilers over the same draft. This class only records facts. The reconcilers decide what
/// follows from them, such as replacing the tasks of a Down node.
///
/// - An observation that changes nothing writes nothing, so reports can safely be repeated.
/// - Only a task's own node may report on the task, and the task's observed state never moves back.
/// - The texts and times in task statuses and node descriptions are bounded before they are stored,
///   whatever an agent sends.
/// - An instance serves one draft, and is not thread-safe.
final class Observations {
  private static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

  private final Draft draft;
  private final Instant now;

  Observations(Draft draft, Instant now) {
    this.draft = draft;
    this.now = now;
  }

  /// Applies one input to the draft. Requests are ignored, because [RequestApplier] applies them.
  void take(LeaderInput input) {
    switch (input) {
      case Asked _ -> {}
      case Reported(var nodeId, var statuses, var _) ->
          statuses.forEach(observed -> task(nodeId, observed));
      case NodeSeen(var nodeId, var state, var message, var address) ->
          node(nodeId, state, message, address);
      case LeaderInput.HostCopySeen(var nodeId, var address, var isPresent) ->
          HostCopies.record(draft, nodeId, address, isPresent, now);
      case LeaderInput.NodeReached(var nodeId, var manager) ->
          draft
              .state()
              .node(nodeId)
              .filter(node -> node.status().state() == NodeState.DOWN)
              .ifPresent(node -> draft.put(node.withStatus(node.status().withReachedBy(manager))));
      case NodeDescribed(var nodeId, var description) -> description(nodeId, description);
      case LeaderInput.VolumesSeen(var nodeId, var copies, var engineId, var rounds) ->
          volumes(nodeId, copies, engineId, rounds);
      case LeaderInput.CopySeen(var nodeId, var outcome) ->
          CopyJobs.record(draft, nodeId, outcome, now);
      case ManagerSeen(var nodeId, var raftId, var message) -> manager(nodeId, raftId, message);
    }
  }

  /// Stores a task status that the agent of `nodeId` has reported. The report is ignored unless the
  /// task is assigned to that node and [#advancesTask] accepts the status.
  void task(String nodeId, Observed observed) {
    var stored = draft.state().task(observed.taskId());
    var reported = bounded(observed.status());
    // Keep the stored probe (the task's measured ports and memory) if the report has none. The
    // task's successor still needs the probe after the task has stopped.
    var status =
        reported
            .probe()
            .or(() -> stored.flatMap(Task::probe))
            .map(reported::withProbe)
            .orElse(reported);
    stored
        .filter(task -> task.nodeId().filter(nodeId::equals).isPresent())
        .filter(task -> advancesTask(task, status))
        .ifPresent(task -> {
          var next = ContainerOrders.reported(draft.state(), task, status);
          ReplacedImages.record(draft, task, next);
          draft.put(
              ReportedData.record(draft, next, observed.status().cause(), now).withUpdatedAt(now));
          new NodeFaultKeeper(draft, now).reported(task, next);
        });
  }

  private static final int ADDRESSES_MAX = 100;
  private static final int SHORTAGE_BYTES_MAX = 2_000;

  /// Returns the description, reduced to its essentials if it is too large to store. The reduced
  /// form lacks details such as the Docker Engine's labels and plugins.
  private static NodeDescription bounded(NodeDescription reported) {
    return ModelJson.bytes(reported).length <= Limits.SPEC_BYTES_MAX
        ? reported
        : new NodeDescription(
            Limits.shortened(reported.hostname()),
            new Platform(
                Limits.shortened(reported.platform().architecture()),
                Limits.shortened(reported.platform().os())),
            reported.resources(),
            new EngineDescription(
                Limits.shortened(reported.engine().engineVersion()), new TreeMap<>(), List.of()),
            Optional.empty(),
            reported.level(),
            reported.addresses().size() <= ADDRESSES_MAX ? reported.addresses() : List.of(),
            reported.dataPath(),
            reported.heapBytes(),
            reported.fullDisk().map(Limits::shortened),
            List.of(),
            reported.skepVersion().map(Limits::shortened),
            ModelJson.bytes(reported.shortages()).length <= SHORTAGE_BYTES_MAX
                ? reported.shortages()
                : List.of(),
            reported.engineOutage(),
            reported.outdatedManager(),
            reported.bootId().map(Limits::shortened),
            reported.healthCheckSeconds(),
            reported.freeMemoryBytes());
  }

  /// Returns the status with its texts cut to a readable length. An implausible timestamp is
  /// replaced, so that later arithmetic cannot overflow.
  private TaskStatus bounded(TaskStatus reported) {
    return new TaskStatus(
        isPlausibleTime(reported.timestamp()) ? reported.timestamp() : now,
        reported.state(),
        Limits.shortened(reported.message(), Limits.TASK_TEXT_MAX),
        Limits.shortened(reported.err(), Limits.TASK_TEXT_MAX),
        reported.containerStatus().map(Observations::bounded),
        reported.portStatus(),
        reported
            .storedCause()
            .filter(cause -> ModelJson.bytes(cause).length <= Limits.TASK_TEXT_MAX));
  }

  private static boolean isPlausibleTime(Instant time) {
    return time.isAfter(Instant.EPOCH) && time.isBefore(LATEST);
  }

  /// Returns the container status with bounded texts and times.
  private static ContainerStatus bounded(ContainerStatus status) {
    return status
        .withUnhealthy(
            status.unhealthy().map(check -> Limits.shortened(check, Limits.TASK_TEXT_MAX)))
        .withManual(
            status
                .manual()
                .map(it ->
                    it.limited(
                        isPlausibleTime(it.since()) ? it.since() : Instant.EPOCH,
                        text -> Limits.shortened(text, Limits.TASK_TEXT_MAX))))
        .withRestarts(
            status
                .restarts()
                .filter(it -> it.times().stream().allMatch(Observations::isPlausibleTime))
                .map(it -> it.withLastExit(publicExitText(it.lastExit()))))
        .withNames(status.name().map(Limits::shortened), status.takenName().map(Limits::shortened))
        .withOomKills(status.oomKills().filter(kills -> isPlausibleTime(kills.last())))
        .withProbe(
            status.probe().filter(probe -> ModelJson.bytes(probe).length <= Limits.TASK_TEXT_MAX));
  }

  /// Returns the shortened text of a container's exit without the output of health checks and
  /// hooks, because users who may not read the task's log can see this text.
  private static String publicExitText(String exit) {
    return FailureCause.withoutCheckOutput(Limits.shortened(exit, Limits.TASK_TEXT_MAX));
  }

  /// Returns whether `status` is a later state of the task, or the same state with other details. A
  /// task that is not yet assigned, or has already ended, accepts no status.
  private static boolean advancesTask(Task task, TaskStatus status) {
    var before = task.state();
    var after = status.state();
    if (before.compareTo(TaskState.ASSIGNED) < 0 || before.isTerminal()) {
      return false;
    }
    // Compare without the cause, which either status may lack. The cause never changes unless the
    // status's texts change too.
    return after.compareTo(before) > 0
        || (after == before && !status.withoutCause().equals(task.status().withoutCause()));
  }

  /// Stores a node's state, such as Ready or Down. An empty `address` keeps the stored address.
  void node(String nodeId, NodeState state, String message, String address) {
    draft
        .state()
        .node(nodeId)
        .ifPresent(node -> {
          // Behind NAT, the leader's own agent connects over loopback. Other nodes cannot use
          // that address, so store the manager's advertised address.
          boolean isLocal = address.equals("127.0.0.1") && node.managerStatus().isPresent();
          var status = node.status().seen(state, message, isLocal ? node.address() : address);
          if (!status.equals(node.status())) {
            var next = node.withStatus(status).withUpdatedAt(now);
            draft.put(next);
            new NodeFaultKeeper(draft, now).seen(node.status().state(), next);
          }
        });
  }

  /// Stores why a manager has no vote. A message about an earlier Raft id of the node is ignored.
  void manager(String nodeId, String raftId, String message) {
    draft
        .state()
        .node(nodeId)
        .ifPresent(node ->
            node.managerStatus()
                .filter(manager -> manager.raftId().equals(raftId))
                .filter(manager -> !manager.message().equals(message))
                .ifPresent(manager ->
                    draft.put(
                        node.withManagerStatus(Optional.of(manager.withMessage(message)))
                            .withUpdatedAt(now))));
  }

  void volumes(
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds) {
    if (VolumeReports.isNews(draft.state(), nodeId, copies, engineId, rounds)) {
      VolumeReports.keepReusedCopies(draft, nodeId, copies, now);
      draft.put(VolumeReports.stored(draft.state(), nodeId, copies, engineId, rounds, now));
    }
  }

  void description(String nodeId, NodeDescription reported) {
    var description = draft.state().storable(bounded(reported));
    draft
        .state()
        .node(nodeId)
        .filter(node -> !node.description().equals(description))
        .ifPresent(node -> draft.put(node.withDescription(description).withUpdatedAt(now)));
  }
}
