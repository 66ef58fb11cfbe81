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

/// Decides whether a task may stay on its node, and whether a node accepts new tasks.
///
/// [SlotKeeper] calls [#evictionReason] for the current task of a slot, and stops or replaces the
/// task if there is a reason. Other reconcilers use the predicates to count running tasks and
/// usable nodes.
///
/// - A node that is Unknown or Disconnected keeps its tasks, but gets no new ones.
/// - A node that is Down loses its tasks, except those that [LostContact] keeps, mainly because no
///   other node could run them. A task without data leaves only when its successor serves.
/// - A removed or drained node loses all its tasks. A rebooting node loses the tasks that can run
///   elsewhere.
/// - A task also leaves a working node that no longer meets its constraints, or lacks the task's
///   data. [#followedReason] lists the remaining cases.
/// - All functions are pure.
final class NodeFitness {
  private NodeFitness() {}

  /// Returns why `task` must leave its node, as text for the log; empty if the task may stay or has
  /// no node yet.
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
    return ConstraintEnforcer.evicts(state, task, node)
        ? Optional.of(ConstraintEnforcer.REASON)
        : volumeReason(state, task, node).or(() -> followedReason(state, task));
  }

  /// Returns whether the operator has asked `task` to leave `node`, by draining or rebooting the
  /// node.
  static boolean isDrainedOf(ClusterState state, Task task, Node node) {
    return node.spec().availability() == Availability.DRAIN
        || NodeReboots.evicts(state, task, node);
  }

  /// Returns a reason to replace `task` that overrides its restart policy; empty if there is none.
  /// The reasons are:
  ///
  /// - The task shares the network of another task, which has ended.
  /// - The task must run beside a service whose volume is moving to another node.
  /// - The task cannot start, because the Docker Engine of its node does not respond.
  /// - The task's volume went back in time, and a newer copy of the data exists.
  static Optional<String> followedReason(ClusterState state, Task task) {
    return NetworkOwners.hasLostOwner(state, task)
        ? Optional.of("the task whose network it uses has ended")
        : new CopyFacts(state)
            .holdOfTied(task)
            .map(move -> VolumeTexts.moving(move).text())
            .or(() -> Relocation.fromStalledNode(state, task))
            .or(() -> olderDataReason(new VolumeFacts(state), task));
  }

  private static Optional<String> olderDataReason(VolumeFacts facts, Task task) {
    return facts.needs(task).stream()
        .filter(user ->
            facts
                .homeOf(user)
                .flatMap(home -> facts.newer().holding(user.volume(), home))
                .isPresent())
        .findFirst()
        .map(user -> "volume %s went back in time".formatted(user.volume()));
  }

  /// Returns why the volumes of `task` do not let it stay on `node`: a volume is being moved, or
  /// its *home* (the node that has its data) is another node.
  ///
  /// A volume may have no stored home if the task was assigned by an earlier version of skep, or as
  /// one of several replicas. The task then stays only if it has already started.
  private static Optional<String> volumeReason(ClusterState state, Task task, Node node) {
    if (!DataMounts.hasVolumes(task.spec())) {
      return Optional.empty();
    }
    var facts = new VolumeFacts(state);
    var move = new CopyFacts(facts).hold(task);
    if (move.isPresent()) {
      return move.map(volumeMove -> VolumeTexts.moving(volumeMove).text());
    }
    for (var user : facts.needs(task)) {
      var home = facts.homeOf(user);
      if (home.isPresent() && !home.get().nodeId().equals(node.id())) {
        return Optional.of("volume %s is on %s".formatted(user.volume(), home.get().nodeName()));
      }
      if (home.isEmpty() && !HomeSearch.hasStarted(task)) {
        return Optional.of("volume %s has no home yet".formatted(user.volume()));
      }
    }
    return Optional.empty();
  }

  /// Returns whether `task` is running, is meant to keep running, and is on a node that is not
  /// Down.
  static boolean isRunning(ClusterState state, Task task) {
    return task.isLive() && task.containerState() == TaskState.RUNNING && mayBeRunning(state, task);
  }

  /// Returns whether `task` [#isRunning] and has not turned unhealthy.
  static boolean isHealthy(ClusterState state, Task task) {
    return isRunning(state, task) && task.unhealthy().isEmpty();
  }

  /// Returns whether a container of `task` may be running now or may start later: the task is
  /// assigned, has not ended, and its node is neither Down nor removed.
  static boolean mayBeRunning(ClusterState state, Task task) {
    return !task.state().isTerminal()
        && task.state().compareTo(TaskState.ASSIGNED) >= 0
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN)
            .isPresent();
  }

  /// Returns whether `node` accepts new tasks: it is Ready, its Docker Engine responds, and it is
  /// neither paused nor drained.
  static boolean isOpen(Node node) {
    return NodeAbility.of(node).takesWork() && node.spec().availability() == Availability.ACTIVE;
  }

  /// Returns whether `node` meets the placement constraints of `service` and accepts its new tasks.
  /// A global service needs a task on every node, so an active or rebooting node only has to be
  /// Ready.
  static boolean isEligible(Service service, Node node) {
    boolean needsThisNode = service.spec().mode().global().isPresent() && node.takesOwnTasks();
    return (needsThisNode ? VolumeFacts.isReady(node) : isOpen(node))
        && meetsConstraints(service, node);
  }

  static boolean meetsConstraints(Service service, Node node) {
    return Constraint.allMet(service.spec().taskTemplate().placement().constraints(), node);
  }
}
