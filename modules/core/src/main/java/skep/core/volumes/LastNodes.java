package skep.core.volumes;

import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.SlotNodes.SlotNode;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DataMounts;

/// The nodes on which slots left data that has no home: in writable bind mounts, or in volumes of
/// which each node has its own.
public final class LastNodes {
  private LastNodes() {}

  /// Whether the slots of this service prefer their last node. During a reboot, that includes those
  /// that only read files of their host, because the host returns.
  public static boolean matter(VolumeFacts facts, Service service) {
    var container = service.spec().taskTemplate().containerSpec();
    return !container.mounts().isEmpty()
        && service.spec().mode().isReplicated()
        && (!DataMounts.writableBinds(container).isEmpty()
            || facts.mounts(service, 1).stream().anyMatch(facts::isPerNode)
            || (DataMounts.readsHostFiles(container)
                && facts.state().nodes().values().stream().anyMatch(Node::isRebooting)));
  }

  /// By slot: the stored nodes, updated by the newest task that ran in each slot.
  public static SortedMap<Integer, SlotNode> of(VolumeFacts facts, Service service, Instant now) {
    var slots = new TreeMap<Integer, SlotNode>();
    facts
        .state()
        .object(SlotNodes.KIND, service.name())
        .ifPresent(stored -> stored.slots().forEach(slot -> slots.put(slot.slot(), slot)));
    var newest = new TreeMap<Integer, Task>();
    for (var task : facts.state().tasksOfService(service.id()).values()) {
      if (HomeSearch.hasStarted(task)) {
        newest.merge(
            task.slot(),
            task,
            (one, other) -> one.createdAt().isAfter(other.createdAt()) ? one : other);
      }
    }
    for (var task : newest.values()) {
      var nodeId = task.nodeId().orElseThrow();
      var known = slots.get(task.slot());
      // A task that was stopped may never have run, or be what is left of a shortened history.
      boolean isProof =
          task.desiredState() == TaskState.RUNNING
              || (task.state() == TaskState.COMPLETE && task.desiredState() != TaskState.REMOVE);
      if (known == null || (isProof && !known.nodeId().equals(nodeId))) {
        var name = facts.nodeName(nodeId);
        var from = known == null || known.nodeName().equals(name) ? "" : known.nodeName();
        slots.put(task.slot(), new SlotNode(task.slot(), nodeId, name, from, now));
      }
    }
    return slots;
  }

  /// The slot's last node, or the same host if it has joined again under a new id. A node that is
  /// Down counts only during its reboot.
  public static Optional<Node> node(ClusterState state, SlotNode last) {
    return state
        .node(last.nodeId())
        .filter(node -> node.status().state() != NodeState.DOWN || node.isRebooting())
        .or(() ->
            state.nodes().values().stream()
                .filter(node -> VolumeFacts.isReady(node) && node.name().equals(last.nodeName()))
                .findFirst());
  }
}
