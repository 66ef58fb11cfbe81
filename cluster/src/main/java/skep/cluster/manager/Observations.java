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
import skep.core.store.Draft;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.VolumeReports;
import skep.model.Feature;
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

/// Turns agents' reports and changes of node states into changes of the store. Ignores reports that
/// change nothing, or that the sender may not make.
final class Observations {
  private static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

  private final Draft draft;
  private final Instant now;

  Observations(Draft draft, Instant now) {
    this.draft = draft;
    this.now = now;
  }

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

  /// A task's observed state only moves forward, only from ASSIGNED on, and only by reports from
  /// its own node.
  void task(String nodeId, Observed observed) {
    var known = draft.state().task(observed.taskId());
    var reported = bounded(observed.status());
    // The successor of a task that has stopped still needs its probe.
    var status =
        reported
            .probe()
            .or(() -> known.flatMap(Task::probe))
            .map(reported::withProbe)
            .orElse(reported);
    known
        .filter(task -> task.nodeId().filter(nodeId::equals).isPresent())
        .filter(task -> isNews(task, status))
        .ifPresent(
            task -> {
              var next = ContainerOrders.reported(draft.state(), task, status);
              ReplacedImages.record(draft, task, next);
              draft.put(next.withUpdatedAt(now));
            });
  }

  private static final int ADDRESSES_MAX = 100;
  private static final int SHORTAGE_BYTES_MAX = 2_000;

  /// A node whose description is too long is stored without its engine's labels and plugins.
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
            reported.healthCheckSeconds());
  }

  /// Limits texts to a readable length, and times to a range that arithmetic cannot overflow.
  private TaskStatus bounded(TaskStatus reported) {
    return new TaskStatus(
        isTime(reported.timestamp()) ? reported.timestamp() : now,
        reported.state(),
        Limits.shortened(reported.message(), Limits.TASK_TEXT_MAX),
        Limits.shortened(reported.err(), Limits.TASK_TEXT_MAX),
        reported.containerStatus().map(this::known),
        reported.portStatus(),
        reported
            .storedCause()
            .filter(cause -> ModelJson.bytes(cause).length <= Limits.TASK_TEXT_MAX));
  }

  private static boolean isTime(Instant time) {
    return time.isAfter(Instant.EPOCH) && time.isBefore(LATEST);
  }

  /// Without the image, the probe, the kills and the failed check until all managers know these
  /// fields.
  private ContainerStatus known(ContainerStatus given) {
    boolean hasNames = draft.state().managersWithout(Feature.CONTAINER_NAMES).isEmpty();
    var reported =
        given
            .withUnhealthy(
                given
                    .unhealthy()
                    .map(check -> Limits.shortened(check, Limits.TASK_TEXT_MAX))
                    .filter(_ -> draft.state().managersWithout(Feature.UNHEALTHY_TASKS).isEmpty()))
            .withManual(
                given
                    .manual()
                    .filter(_ -> isKnown(Feature.STOPPED_CONTAINERS))
                    .map(
                        it ->
                            it.limited(
                                isTime(it.since()) ? it.since() : Instant.EPOCH,
                                text -> Limits.shortened(text, Limits.TASK_TEXT_MAX))))
            .withRestarts(
                given
                    .restarts()
                    .filter(it -> it.times().stream().allMatch(Observations::isTime))
                    .filter(_ -> isKnown(Feature.LOCAL_RESTARTS))
                    .map(it -> it.withLastExit(readable(it.lastExit()))))
            .withNames(
                hasNames ? given.name().map(Limits::shortened) : Optional.empty(),
                hasNames ? given.takenName().map(Limits::shortened) : Optional.empty())
            .withOomKills(
                given
                    .oomKills()
                    .filter(kills -> isTime(kills.last()))
                    .filter(_ -> draft.state().managersWithout(Feature.OOM_KILLS).isEmpty()))
            .withProbe(
                given
                    .probe()
                    .filter(probe -> ModelJson.bytes(probe).length <= Limits.TASK_TEXT_MAX)
                    .filter(_ -> draft.state().managersWithout(Feature.TASK_PROBES).isEmpty()));
    return reported.image().isEmpty()
            || draft.state().managersWithout(Feature.TASK_IMAGES).isEmpty()
        ? reported
        : new ContainerStatus(reported.containerId(), reported.pid(), reported.exitCode());
  }

  /// Viewers read this text too, so it has no output of a health check.
  private static String readable(String exit) {
    return FailureCause.withoutCheckOutput(Limits.shortened(exit, Limits.TASK_TEXT_MAX));
  }

  private static boolean isNews(Task task, TaskStatus status) {
    var before = task.state();
    var after = status.state();
    if (before.compareTo(TaskState.ASSIGNED) < 0 || before.isTerminal()) {
      return false;
    }
    // Either side may lack the cause, which changes only with the texts.
    return after.compareTo(before) > 0
        || (after == before && !status.withoutCause().equals(task.status().withoutCause()));
  }

  void node(String nodeId, NodeState state, String message, String address) {
    draft
        .state()
        .node(nodeId)
        .ifPresent(
            node -> {
              // Behind NAT, the leader's own agent connects over loopback.
              boolean isLocal = address.equals("127.0.0.1") && node.managerStatus().isPresent();
              var status = node.status().seen(state, message, isLocal ? node.address() : address);
              if (!status.equals(node.status())) {
                draft.put(node.withStatus(status).withUpdatedAt(now));
              }
            });
  }

  void manager(String nodeId, String raftId, String message) {
    draft
        .state()
        .node(nodeId)
        .ifPresent(
            node ->
                node.managerStatus()
                    .filter(manager -> manager.raftId().equals(raftId))
                    .filter(manager -> !manager.message().equals(message))
                    .ifPresent(
                        manager ->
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
    var description = bounded(storable(reported));
    draft
        .state()
        .node(nodeId)
        .filter(node -> !node.description().equals(description))
        .ifPresent(node -> draft.put(node.withDescription(description).withUpdatedAt(now)));
  }

  /// Without the fields that some manager does not know.
  private NodeDescription storable(NodeDescription reported) {
    return reported
        .withFullDisk(isKnown(Feature.FULL_DISKS) ? reported.fullDisk() : Optional.empty())
        .withShortages(isKnown(Feature.NODE_RESOURCES) ? reported.shortages() : List.of())
        .withEngineOutage(
            isKnown(Feature.SILENT_ENGINES) ? reported.engineOutage() : Optional.empty())
        .withDataPath(
            reported.dataPath().map(it -> isKnown(Feature.NODE_SUBNETS) ? it : it.withoutSubnets()))
        .withOutdatedManager(
            isKnown(Feature.OUTDATED_MANAGERS) ? reported.outdatedManager() : Optional.empty())
        .withBootId(isKnown(Feature.BOOT_IDS) ? reported.bootId() : Optional.empty())
        .withHealthCheckSeconds(
            isKnown(Feature.BOOT_IDS) ? reported.healthCheckSeconds() : Optional.empty())
        .withDevices(isKnown(Feature.NODE_DEVICES) ? reported.devices() : List.of())
        .withSkepVersion(
            isKnown(Feature.NODE_VERSIONS) ? reported.skepVersion() : Optional.empty());
  }

  private boolean isKnown(Feature feature) {
    return draft.state().managersWithout(feature).isEmpty();
  }
}
