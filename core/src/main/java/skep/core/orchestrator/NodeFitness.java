package skep.core.orchestrator;

import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.NetworkOwners;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeTexts;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DataMounts;

/// Effect of a node's state on its tasks. A node that is UNKNOWN or DISCONNECTED keeps its tasks;
/// only a node that is Down, drained or removed loses them; {@link LostContact} and [Relocation]
/// have the exceptions.
final class NodeFitness {
  private NodeFitness() {}

  /// Why `task` must leave its node; empty if it may stay or has no node yet.
  static Optional<String> evictionReason(ClusterState state, Task task) {
    if (task.nodeId().isEmpty()) {
      return Optional.empty();
    }
    var found = state.node(task.nodeId().get());
    if (found.isEmpty()) {
      return Optional.of("node " + task.nodeId().get() + " removed");
    }
    var node = found.get();
    if (node.status().state() == NodeState.DOWN && !LostContact.keeps(state, task, node)) {
      return Optional.of("node " + node.name() + " down");
    }
    if (isDrainedOf(state, task, node)) {
      return Optional.of("node " + node.name() + (node.isRebooting() ? " reboots" : " drained"));
    }
    return ConstraintEnforcer.evicts(node, task)
        ? Optional.of(ConstraintEnforcer.REASON)
        : awayFromData(state, task, node).or(() -> followedReason(state, task));
  }

  /// Whether the operator has asked `task` to leave `node`, by a drain or for a reboot.
  static boolean isDrainedOf(ClusterState state, Task task, Node node) {
    return node.spec().availability() == Availability.DRAIN
        || NodeReboots.evicts(state, task, node);
  }

  /// Why `task` has to follow a service that it is tied to, has to start on another node, or runs
  /// on data that went back in time. It is then replaced whatever its restart policy says.
  static Optional<String> followedReason(ClusterState state, Task task) {
    return NetworkOwners.hasLostOwner(state, task)
        ? Optional.of("the task whose network it uses has ended")
        : new CopyFacts(state)
            .holdOfTied(task)
            .map(move -> VolumeTexts.moving(move).text())
            .or(() -> Relocation.fromStalledNode(state, task))
            .or(() -> onOlderData(new VolumeFacts(state), task));
  }

  private static Optional<String> onOlderData(VolumeFacts facts, Task task) {
    return facts.needs(task).stream()
        .filter(
            user ->
                facts
                    .homeOf(user)
                    .flatMap(home -> facts.newer().holding(user.volume(), home))
                    .isPresent())
        .findFirst()
        .map(user -> "volume %s went back in time".formatted(user.volume()));
  }

  /// A task without a stored home was assigned by an earlier version, or as one of several
  /// replicas. It stays only if it has started.
  private static Optional<String> awayFromData(ClusterState state, Task task, Node node) {
    if (!DataMounts.hasVolumes(task.spec())) {
      return Optional.empty();
    }
    var facts = new VolumeFacts(state);
    var move = new CopyFacts(facts).hold(task);
    if (move.isPresent()) {
      return move.map(held -> VolumeTexts.moving(held).text());
    }
    for (var user : facts.needs(task)) {
      var home = facts.homeOf(user);
      if (home.isPresent() && !home.get().nodeId().equals(node.id())) {
        return Optional.of("volume %s is on %s".formatted(user.volume(), home.get().nodeName()));
      }
      if (home.isEmpty() && !HomeSearch.hasStarted(task) && facts.canStore()) {
        return Optional.of("volume %s has no home yet".formatted(user.volume()));
      }
    }
    return Optional.empty();
  }

  /// Whether `task` runs and should, on a node that is not Down.
  static boolean isRunning(ClusterState state, Task task) {
    return task.isLive() && task.containerState() == TaskState.RUNNING && mayBeRunning(state, task);
  }

  /// The same, if it has not turned unhealthy.
  static boolean isHealthy(ClusterState state, Task task) {
    return isRunning(state, task) && task.unhealthy().isEmpty();
  }

  /// Whether a container of `task` may run, now or later: the task was assigned, has not ended, and
  /// its node can still report.
  static boolean mayBeRunning(ClusterState state, Task task) {
    return !task.state().isTerminal()
        && task.state().compareTo(TaskState.ASSIGNED) >= 0
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN)
            .isPresent();
  }

  /// Whether `node` accepts new tasks.
  static boolean isOpen(Node node) {
    return NodeAbility.of(node).takesWork() && node.spec().availability() == Availability.ACTIVE;
  }

  /// Whether `node` accepts new tasks of `service`, by its state and the constraints.
  static boolean isEligible(Service service, Node node) {
    boolean isOwnTask = service.spec().mode().global().isPresent() && node.takesOwnTasks();
    return (isOwnTask ? VolumeFacts.isReady(node) : isOpen(node))
        && meetsConstraints(service, node);
  }

  static boolean meetsConstraints(Service service, Node node) {
    return Constraint.allMet(service.spec().taskTemplate().placement().constraints(), node);
  }
}
