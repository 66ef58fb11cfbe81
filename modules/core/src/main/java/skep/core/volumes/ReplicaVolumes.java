package skep.core.volumes;

import java.util.SortedSet;
import java.util.TreeSet;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.SlotNodes.SlotNode;
import skep.model.Volume.Home;
import skep.model.Volume.SetAside;
import skep.spec.DataMounts;
import skep.spec.DataMounts.Scope;
import skep.spec.DataMounts.VolumeUse;

/// Decides whether the replicas of a service share one named volume, as under Docker Compose, or
/// have one on each node, as under Swarm.
final class ReplicaVolumes {
  private ReplicaVolumes() {}

  /// Whether `use`, which the spec alone makes a volume on each node, is one volume with a home.
  static boolean isOne(VolumeFacts facts, Service service, VolumeUse use) {
    if (use.scope() != Scope.NODE
        || !service.rules().staysTogether()
        || !service.spec().mode().isReplicated()
        || use.name().contains("{{")
        || needsSeveralNodes(service)) {
      return false;
    }
    var nodes = nodesWithData(facts, service, use.name());
    return nodes.size() <= 1 && (use.isWritable() || hasContent(facts, use.name()));
  }

  /// Whether the spec keeps the replicas from running on one node.
  static boolean needsSeveralNodes(Service service) {
    boolean hasHostPort =
        service.spec().endpointSpec().ports().stream()
            .anyMatch(port -> port.isHostMode() && port.publishedPort() != 0);
    long limit = hasHostPort ? 1 : service.spec().taskTemplate().placement().maxReplicas();
    return limit > 0 && limit < service.spec().mode().replicas();
  }

  /// Once the service has a home, other copies are its data only if its own tasks have used them.
  static SortedSet<String> nodesWithData(VolumeFacts facts, Service service, String name) {
    var state = facts.state();
    var volume = facts.volume(name);
    var home = volume.flatMap(stored -> stored.homeOf(service.name()));
    var nodes = new TreeSet<String>();
    if (home.isEmpty()) {
      nodes.addAll(facts.copies(name).keySet());
    }
    home.filter(own -> !facts.isUnused(name, own)).map(Home::nodeId).ifPresent(nodes::add);
    state.object(SlotNodes.KIND, service.name()).stream()
        .flatMap(stored -> stored.slots().stream())
        .map(SlotNode::nodeId)
        .filter(id -> facts.copies(name).containsKey(id))
        .forEach(nodes::add);
    for (var task : state.tasksOfService(service.id()).values()) {
      task.nodeId()
          .filter(id -> task.isLive() && !nodes.contains(id) && facts.isMountedBy(task, name))
          .ifPresent(nodes::add);
    }
    volume.stream()
        .flatMap(stored -> stored.setAside().stream())
        .map(SetAside::nodeId)
        .forEach(nodes::remove);
    return nodes;
  }

  /// Whether the volume exists, or a service will write it. The specs are read directly, because
  /// the index of users depends on this result.
  private static boolean hasContent(VolumeFacts facts, String name) {
    return !facts.homes(name).isEmpty()
        || !facts.copies(name).isEmpty()
        || facts.state().services().values().stream()
            .filter(service -> service.spec().mode().isReplicated())
            .flatMap(service -> DataMounts.volumes(service, 1).stream())
            .anyMatch(use -> use.isWritable() && use.name().equals(name));
  }
}
