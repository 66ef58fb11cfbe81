package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;
import skep.core.devices.DeviceNeeds;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.store.TaskReason;
import skep.core.volumes.TiedGroup;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeTexts;
import skep.model.ComposeOrder;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.spec.DataMounts;
import skep.spec.StartTimeout;

/// Keeps tasks assigned to a node that is Down, so that their containers survive a loss of contact.
/// As a reconciler, this class says so in the status of each such task.
///
/// - A running task that no other node could take waits for its node ([#keeps]). So does a starting
///   task that [StartTimeout#protects].
/// - Any other running task without data gets a successor at once, and stays until that successor
///   serves ([#outlastsSilence]). If the node returns first, the task keeps its slot.
///
/// A desired state never moves back, so such a task is not told to stop. If its container ended
/// with the host, it counts as shut down: a reboot must not end a service that restarts only on
/// failure.
public final class LostContact implements Reconciler {

  /// Status message of a kept task, until its node has had the time to report on it.
  private static final String MESSAGE = "contact with its node was lost";

  private static final String ENDED = "ended while its node was down";

  /// Time in which a node that is back has reported the containers that ended meanwhile.
  private static final Duration REPORT_TIME = Duration.ofSeconds(10);

  /// Whether `task` stays on `node`, which is Down. An outdated task does not: it would hold up an
  /// update that goes on, as a task of a global job would hold up the job. A member of a cluster
  /// does hold it up, since it may still be serving.
  static boolean keeps(ClusterState state, Task task, Node node) {
    var service =
        state
            .service(task.serviceId())
            .filter(known ->
                known.rollout().isHeld()
                    || Slot.isUpdateGivenUp(known)
                    || (ServiceCluster.isMember(known) && task.ignoresCluster().isEmpty())
                    || !known.isOutdated(task, state::node));
    if (service.isEmpty()
        || (task.state() != TaskState.RUNNING
            && !task.isStopped()
            && !StartTimeout.protects(service.get(), task))
        // The successor of a container that was stopped on purpose would run.
        || (StatusTexts.hasNodeLeft(node.status().message()) && !task.staysStopped())) {
      return false;
    }
    var mode = service.get().spec().mode();
    return mode.isReplicated()
        ? isBound(state, service.get(), task, node, _ -> true)
        : !mode.isJob();
  }

  /// Returns whether `task` may stay beside its successor, because its node is silent or has only
  /// just returned. A returned node needs a moment to report whether the container has survived.
  ///
  /// Tasks that must run beside other services are excluded, because their group would be split if
  /// only some of its successors were ready in time.
  static boolean outlastsSilence(ClusterState state, Service service, Task task) {
    if (task.slot() == 0 || !task.isLive() || task.containerState() != TaskState.RUNNING) {
      return false;
    }
    var node = task.nodeId().flatMap(state::node);
    boolean isSilent =
        node.filter(it ->
                it.status().state() == NodeState.DOWN
                    ? !StatusTexts.hasNodeLeft(it.status().message())
                    : isNoted(task) && !service.isOutdated(task, state::node))
            .isPresent();
    if (!isSilent || NodeFitness.isDrainedOf(state, task, node.orElseThrow())) {
      return false;
    }
    var facts = new VolumeFacts(state);
    return !Relocation.isRunOnce(service)
        && !ServiceCluster.isMember(service)
        && !facts.isSingleWriter(service)
        && facts.needs(task).isEmpty()
        && DataMounts.writableBinds(task.spec().containerSpec()).isEmpty()
        && !UpdateOrder.sharesNetwork(state, service, task.spec())
        && TiedGroup.of(facts, service).isEmpty();
  }

  /// Whether no other node than `node`, which is not open, could take `task`.
  ///
  /// @param fits a further condition for the other node
  static boolean isBound(
      ClusterState state, Service service, Task task, Node node, Predicate<Node> fits) {
    return !new VolumeFacts(state).needs(task).isEmpty()
        || (ServiceCluster.isMember(service) && StartTimeout.hasData(task.spec()))
        || !hasOtherNode(state, service, task, fits)
        || isGroupBound(state, service, node);
  }

  /// Whether the services that it is tied to cannot leave the node.
  private static boolean isGroupBound(ClusterState state, Service service, Node node) {
    return TiedGroup.of(new VolumeFacts(state), service)
        .filter(group -> group.isPossible() && group.allowed().contains(node.id()))
        .filter(group ->
            group.dataNode().equals(Optional.of(node.id()))
                || group.allowed().stream()
                    .flatMap(id -> state.node(id).stream())
                    .noneMatch(NodeFitness::isOpen))
        .isPresent();
  }

  private static boolean hasOtherNode(
      ClusterState state, Service service, Task task, Predicate<Node> fits) {
    var devices = DeviceNeeds.of(service);
    boolean hasHostPort =
        task.endpoint().ports().stream()
            .anyMatch(port -> port.isHostMode() && port.publishedPort() != 0);
    long limit = hasHostPort ? 1 : service.spec().taskTemplate().placement().maxReplicas();
    var taken = ServiceCluster.of(state, service).map(cluster -> cluster.takenNodes(task.name()));
    for (var node : state.nodes().values()) {
      if (NodeFitness.isEligible(service, node)
          && taken.filter(ids -> ids.contains(node.id())).isEmpty()
          && devices.allows(node)
          && (limit <= 0 || liveTasks(state, service, node) < limit)
          && fits.test(node)) {
        return true;
      }
    }
    return false;
  }

  private static long liveTasks(ClusterState state, Service service, Node node) {
    return state.tasksOfNode(node.id()).values().stream()
        .filter(task -> task.isLive() && task.serviceId().equals(service.id()))
        .count();
  }

  /// The task with the status that its agent reports. A kept task that ended while its node was
  /// away counts as shut down, like one that was not kept: a reboot must not use up its restart
  /// attempts, or pass for a successful end. The result of a job stands, and so does the success of
  /// a one-shot.
  public static Task reported(ClusterState state, Task task, TaskStatus status) {
    boolean endedWithNode =
        status.state().isTerminal()
            && task.isLive()
            && isNoted(task)
            && state
                .service(task.serviceId())
                .filter(service -> !service.spec().mode().isJob())
                .filter(service ->
                    status.state() != TaskState.COMPLETE
                        || !ComposeOrder.of(service.spec()).isOneShot())
                .isPresent();
    return endedWithNode
        ? task.withDesiredState(TaskState.SHUTDOWN)
            .withStatus(
                TaskReason.of(CauseKind.ENDED_WITH_NODE, "")
                    .in(status.withState(TaskState.SHUTDOWN).withMessage(ENDED)))
        : task.withStatus(status);
  }

  /// Whether the task's status is this reconciler's. A restarted agent may report it back.
  static boolean isNoted(Task task) {
    return task.status().cause().kind() == CauseKind.CONTACT_LOST;
  }

  /// Whether the task ended with its node, so that its successor needs no restart delay.
  static boolean hasEndedWithNode(Task task) {
    return task.status().cause().kind() == CauseKind.ENDED_WITH_NODE;
  }

  /// Whether a node that came back at `since` has had the time to report; if not, schedules a
  /// check.
  static boolean isReportDue(Instant since, String serviceId, Instant now, PlanBuilder plan) {
    var due = since.plus(REPORT_TIME);
    // A time far ahead was written with a wrong clock.
    if (due.isAfter(now) && since.isBefore(now.plus(REPORT_TIME))) {
      plan.wakeAt(serviceId, due);
      return false;
    }
    return true;
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var id : inputs.dirty().services()) {
      for (var task : inputs.state().tasksOfService(id).values()) {
        if (task.state() == TaskState.RUNNING || task.state() == TaskState.STARTING) {
          task.nodeId()
              .flatMap(inputs.state()::node)
              .ifPresent(node -> explain(inputs, task, node, plan));
        }
      }
    }
    return plan.plan();
  }

  private static void explain(Inputs inputs, Task task, Node node, PlanBuilder plan) {
    var status = task.status();
    boolean isSilent = node.status().state() == NodeState.DOWN && task.isLive();
    if (isSilent && inputs.state().hasSuccessor(task)) {
      var text =
          "node %s is down; this task stays until its successor is ready".formatted(node.name());
      status = TaskReason.of(CauseKind.CONTACT_LOST, text).in(status.withMessage(MESSAGE));
    } else if (isSilent && keeps(inputs.state(), task, node)) {
      status = reason(inputs.state(), task, node).in(status.withMessage(MESSAGE));
    } else if (node.status().state() == NodeState.DISCONNECTED
        && task.isLive()
        && inputs.state().service(task.serviceId()).filter(ServiceCluster::isMember).isPresent()) {
      // Its node may be back before it is Down, and is READY before it has reported on its tasks.
      var text = "node %s does not answer".formatted(node.name());
      status = TaskReason.of(CauseKind.CONTACT_LOST, text).in(status.withMessage(MESSAGE));
    } else if (isSilent || !isNoted(task)) {
      return;
    } else if (!status.err().isEmpty()) {
      status = TaskReason.of(CauseKind.CONTACT_LOST, "").in(status);
      plan.wakeAt(task.serviceId(), inputs.now().plus(REPORT_TIME));
    } else if (VolumeFacts.isReady(node)
        && isReportDue(task.updatedAt(), task.serviceId(), inputs.now(), plan)) {
      status = status.withMessage(task.state() == TaskState.RUNNING ? "started" : "starting");
    }
    // The stored status may lack the cause, which changes only with the texts.
    if (!status.withoutCause().equals(task.status().withoutCause())) {
      plan.put(
          task.name()
              + (status.err().isEmpty()
                  ? " -> no longer waits for " + node.name()
                  : " -> kept   " + status.err()),
          task.withStatus(status).withUpdatedAt(inputs.now()));
    }
  }

  private static TaskReason reason(ClusterState state, Task task, Node node) {
    var facts = new VolumeFacts(state);
    var needs = facts.needs(task);
    if (needs.isEmpty()) {
      return TaskReason.of(
          CauseKind.CONTACT_LOST,
          "node %s is down, and no other node can take this task".formatted(node.name()));
    }
    var volume = needs.getFirst().volume();
    var down = VolumeTexts.unavailable(volume, node);
    return TaskReason.of(CauseKind.CONTACT_LOST, down.text(), volume);
  }
}
