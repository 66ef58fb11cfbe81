package skep.core.orchestrator;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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
import skep.spec.DataMounts;
import skep.spec.StartTimeout;

/// Finds the tasks that their node could not pull, create or start, or whose node has no working
/// Engine. Such a task may say nothing about its service, so it is replaced at once on another
/// node, whatever its restart policy says. Only the failure on the last node that is tried counts
/// against the release. A task with data stays where its data is.
final class Relocation {
  /// A slot tries at most so many such nodes, because its history forgets earlier ones.
  private static final int ATTEMPTS_MAX = 4;

  /// The number of other nodes that are tried after an error that the release may have caused.
  private static final int OTHER_NODES_MAX = 2;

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
        .filter(
            _ -> !StartTimeout.hasData(task.spec()) && new VolumeFacts(state).needs(task).isEmpty())
        .filter(service -> hasUntriedNode(state, service, task, List.of()))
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
    if (!mayBeFaultOfNode(task) || task.slot() == 0 || task.attempt() >= ATTEMPTS_MAX) {
      return false;
    }
    var tried = failuresBefore(task, slot.tasks());
    return (isFaultOfNode(task) || tried.size() < OTHER_NODES_MAX)
        && tried.stream().noneMatch(other -> other.nodeId().equals(task.nodeId()))
        && (hasMoved(slot, task)
            || (leavesNoData(state, task) && hasUntriedNode(state, service, task, tried)));
  }

  /// Returns the tasks of the same slot and version that failed to start directly before `task`,
  /// newest first.
  static List<Task> failuresBefore(Task task, Collection<Task> ofService) {
    return ofService.stream()
        .filter(
            other -> other.slot() == task.slot() && other.createdAt().isBefore(task.createdAt()))
        .filter(other -> other.specVersion().equals(task.specVersion()))
        .sorted(Comparator.comparing(Task::createdAt).reversed())
        .takeWhile(Relocation::mayBeFaultOfNode)
        .toList();
  }

  private static boolean mayBeFaultOfNode(Task task) {
    return task.failedToStart() || isFaultOfNode(task);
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

  /// Returns whether the task has no data on its node yet. A new volume is still unused after a
  /// failed pull.
  private static boolean leavesNoData(ClusterState state, Task task) {
    var facts = new VolumeFacts(state);
    return (DataMounts.writableBinds(task.spec().containerSpec()).isEmpty()
            || task.status().cause().kind() == CauseKind.BIND_SOURCE_MISSING)
        && facts.mounts(task).stream().noneMatch(facts::isPerNode)
        && facts.needs(task).stream()
            .allMatch(user ->
                facts.homeOf(user).stream().allMatch(home -> facts.isUnused(user.volume(), home)));
  }

  private static boolean hasUntriedNode(
      ClusterState state, Service service, Task task, List<Task> tried) {
    var devices = DeviceNeeds.of(service, task.spec());
    var triedIds =
        Stream.concat(Stream.of(task), tried.stream()).flatMap(it -> it.nodeId().stream()).toList();
    return state.nodes().values().stream()
        .filter(node -> !triedIds.contains(node.id()))
        .anyMatch(node -> NodeFitness.isEligible(service, node) && devices.allows(node));
  }
}
