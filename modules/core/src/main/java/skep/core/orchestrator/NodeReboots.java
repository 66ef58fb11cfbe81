package skep.core.orchestrator;

import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.NodeReservations;
import skep.core.volumes.LastNodes;
import skep.core.volumes.VolumeFacts;
import skep.model.GenericResource;
import skep.model.Node;
import skep.model.Task;
import skep.model.TaskSpec.RestartCondition;
import skep.spec.DataMounts;

/// A node that [Node#isRebooting] is drained for the tasks that can run elsewhere, and active for
/// the tasks that need it.
public final class NodeReboots {
  private NodeReboots() {}

  /// Whether `task` has to leave `node` before the reboot. A job or one-shot that would get no
  /// successor runs as long as it can.
  static boolean evicts(ClusterState state, Task task, Node node) {
    return node.isRebooting()
        && (restarts(task, node)
            || state.service(task.serviceId()).filter(Relocation::isRunOnce).isEmpty())
        && !needs(state, task, node);
  }

  /// Whether `task` gets a successor when the reboot of `node` ends it, even if its failures have
  /// used up the attempts of its restart policy.
  static boolean replaces(Task task, Node node) {
    return restarts(task, node) && !Restarts.endedByItself(task);
  }

  private static boolean restarts(Task task, Node node) {
    return node.isRebooting() && task.spec().restartPolicy().condition() != RestartCondition.NONE;
  }

  /// Ids of the rebooting nodes that `task` must not go to.
  public static List<String> closedTo(ClusterState state, Task task) {
    return state.nodes().values().stream()
        .filter(node -> node.isRebooting() && !needs(state, task, node))
        .map(Node::id)
        .toList();
  }

  private static boolean needs(ClusterState state, Task task, Node node) {
    return task.slot() == 0
        || !DataMounts.writableBinds(task.spec().containerSpec()).isEmpty()
        || state
            .service(task.serviceId())
            .filter(service ->
                LastNodes.matter(new VolumeFacts(state), service)
                    || LostContact.isBound(
                        state, service, task, node, other -> fits(state, task, other)))
            .isPresent();
  }

  /// Whether `node` has the platform of `task` and room for it. The task's own successor takes no
  /// room from it.
  private static boolean fits(ClusterState state, Task task, Node node) {
    var used = state.usage().getOrDefault(node.id(), NodeReservations.NONE);
    for (var other : state.tasksOfService(task.serviceId()).values()) {
      if (other.isLive()
          && other.slot() == task.slot()
          && other.nodeId().equals(Optional.of(node.id()))) {
        used = used.minus(other);
      }
    }
    var wanted = task.spec().resources().reservations();
    var all = node.description().resources();
    var taken = used.generic().values().stream().flatMap(List::stream).toList();
    return NodePlatforms.hasAny(task.spec().placement().platforms(), node)
        && wanted.nanoCpus() <= Math.max(0, all.nanoCpus() - used.reservedNanoCpus())
        && wanted.memoryBytes() <= Math.max(0, all.memoryBytes() - used.reservedMemoryBytes())
        && GenericResource.take(GenericResource.without(all.generic(), taken), wanted.generic())
            .isPresent();
  }
}
