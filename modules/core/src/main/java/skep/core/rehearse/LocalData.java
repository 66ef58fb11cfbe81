package skep.core.rehearse;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeUser;
import skep.model.Node;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.protocol.model.RehearsalReport.LostData;
import skep.spec.DataMounts;

/// The data that is on one node's disk.
///
/// @param homes names of the services that use each volume, by its name
record LocalData(
    Node node,
    SortedMap<String, List<String>> homes,
    List<LostData> perNodeVolumes,
    List<LostData> bindMounts) {

  /// By node id.
  static SortedMap<String, LocalData> of(ClusterState state) {
    var facts = new VolumeFacts(state);
    var all = new TreeMap<String, LocalData>();
    for (var node : state.nodes().values()) {
      var perNode = new ArrayList<LostData>();
      var binds = new ArrayList<LostData>();
      for (var service : writers(state, node)) {
        facts.mounts(service, 1).stream()
            .filter(user -> facts.isPerNode(user) && user.use().isWritable())
            .filter(user ->
                facts.homes(user.volume()).stream()
                    .noneMatch(home -> home.nodeId().equals(node.id())))
            .forEach(user -> perNode.add(new LostData(user.volume(), node.name(), service.name())));
        DataMounts.writableBinds(service.taskSpec().containerSpec())
            .forEach(path -> binds.add(new LostData(path, node.name(), service.name())));
      }
      all.put(node.id(), new LocalData(node, homes(facts, node), perNode, binds));
    }
    return all;
  }

  /// The services with a task on the node, and the stopped ones that last ran there.
  private static List<Service> writers(ClusterState state, Node node) {
    var running =
        state.tasksOfNode(node.id()).values().stream()
            .flatMap(task ->
                state
                    .service(task.serviceId())
                    .filter(service -> task.isLive() || service.spec().mode().isJob())
                    .stream());
    var earlier =
        state.all(SlotNodes.KIND).values().stream()
            .filter(last -> last.slots().stream().anyMatch(slot -> slot.nodeId().equals(node.id())))
            .flatMap(last -> Stream.ofNullable(state.serviceIds().get(last.id())))
            .flatMap(id -> state.service(id).stream());
    var byName = new TreeMap<String, Service>();
    Stream.concat(running, earlier).forEach(service -> byName.put(service.name(), service));
    return List.copyOf(byName.values());
  }

  /// Until all managers can store homes, the node of a running task stands in for one.
  private static SortedMap<String, List<String>> homes(VolumeFacts facts, Node node) {
    var held = facts.heldOn(node.id()).stream().flatMap(task -> facts.needs(task).stream());
    var homes = new TreeMap<String, List<String>>();
    Stream.concat(facts.homedOn(node.id()).stream().map(Volume::name), held.map(VolumeUser::volume))
        .filter(name -> facts.storage(name) == Storage.LOCAL)
        .forEach(name -> homes.put(name, users(facts, name, node)));
    return homes;
  }

  private static List<String> users(VolumeFacts facts, String volume, Node node) {
    Optional<Volume.Home> home = facts.volume(volume).flatMap(stored -> stored.homeOn(node.id()));
    return facts.usersIncludingStopped(volume).stream()
        .map(Service::name)
        .filter(name -> home.isEmpty() || home.get().services().contains(name))
        .sorted(Comparator.naturalOrder())
        .toList();
  }
}
