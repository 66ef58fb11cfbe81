package skep.core.orchestrator;

import java.util.Optional;
import skep.core.devices.DeviceNeeds;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeOrder;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// Finds the tasks that their node cannot start, for lack of disk space or of a working Engine.
/// Such a task says nothing about its service. It is replaced at once on another node, whatever its
/// restart policy says. A task with data stays where its data is.
final class Relocation {
  /// A slot tries at most so many such nodes, because its history forgets earlier ones.
  private static final int ATTEMPTS_MAX = 4;

  private Relocation() {}

  /// Why `task` leaves a node whose Engine does not answer. A running task stays, and so does a job
  /// or a one-shot that may have begun its work.
  static Optional<String> fromStalledNode(ClusterState state, Task task) {
    if (task.state().compareTo(TaskState.RUNNING) >= 0 || !isOnStalledNode(state, task)) {
      return Optional.empty();
    }
    return state
        .service(task.serviceId())
        .filter(
            service -> !isRunOnce(service) || (task.slot() > 0 && cannotHaveStarted(state, task)))
        .filter(service -> canMove(state, service, task))
        .map(_ -> "the Docker Engine of its node does not answer");
  }

  /// Whether the node has a session, but no Engine that answers.
  static boolean isStalled(Node node) {
    return VolumeFacts.isReady(node) && !NodeAbility.of(node).takesWork();
  }

  private static boolean isOnStalledNode(ClusterState state, Task task) {
    return task.nodeId().flatMap(state::node).filter(Relocation::isStalled).isPresent();
  }

  /// Whether the task has not started and cannot, although its node may not report its shutdown.
  static boolean cannotHaveStarted(ClusterState state, Task task) {
    return task.state().compareTo(TaskState.STARTING) < 0 && isOnStalledNode(state, task);
  }

  /// Whether `task` has ended because of its node, and gets another node. If the scheduler has
  /// already sent the slot back to that node, no other fits.
  static boolean isTurnedAway(ClusterState state, Service service, Slot slot, Task task) {
    return isFaultOfNode(task)
        && task.slot() > 0
        && task.attempt() < ATTEMPTS_MAX
        && slot.tasks().stream()
            .filter(other -> other.createdAt().isBefore(task.createdAt()) && isFaultOfNode(other))
            .filter(other -> other.specVersion().equals(task.specVersion()))
            .noneMatch(other -> other.nodeId().equals(task.nodeId()))
        && (canMove(state, service, task) || hasMoved(slot, task));
  }

  private static boolean hasMoved(Slot slot, Task task) {
    return slot.tasks().stream()
        .filter(other -> other.createdAt().isAfter(task.createdAt()) && other.nodeId().isPresent())
        .anyMatch(other ->
            other.specVersion().equals(task.specVersion())
                && !other.nodeId().equals(task.nodeId()));
  }

  private static boolean isFaultOfNode(Task task) {
    return task.state().isTerminal()
        && (task.status().cause().kind() == CauseKind.NO_SPACE
            || StatusTexts.damagedNetworkStore(task.status().err()).isPresent());
  }

  static boolean isRunOnce(Service service) {
    return service.spec().mode().isJob() || ComposeOrder.of(service.spec()).isOneShot();
  }

  private static boolean canMove(ClusterState state, Service service, Task task) {
    var devices = DeviceNeeds.of(service, task.spec());
    return !StartTimeout.hasData(task.spec())
        && new VolumeFacts(state).needs(task).isEmpty()
        && state.nodes().values().stream()
            .filter(node -> !task.nodeId().equals(Optional.of(node.id())))
            .anyMatch(node -> NodeFitness.isEligible(service, node) && devices.allows(node));
  }
}
