package skep.core.volumes;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.SlotNodes;
import skep.model.Volume;
import skep.spec.DataMounts;

/// What users should know about a service's data, although nothing is refused.
public final class VolumeWarnings {
  /// The ways to give several replicas a named volume.
  public static final String REPLICA_ADVICE =
      "put {{.Task.Slot}} into the name, use shared storage, or mark the volume as scratch";

  private VolumeWarnings() {}

  /// Warnings for a service that is created or updated; the state may or may not have it yet.
  public static List<String> of(VolumeFacts facts, ServiceSpec spec) {
    var id = facts.state().serviceIds().getOrDefault(spec.name(), "new");
    var service =
        Service.created(id, Instant.EPOCH, spec, Version.NONE)
            .withKeptData(facts.state().service(id).flatMap(Service::keptData));
    if (service.taskSpec().containerSpec().mounts().isEmpty()) {
      return List.of();
    }
    var warnings = new ArrayList<String>();
    for (var user : facts.mounts(service, 1)) {
      if (facts.isPerNode(user) && spec.mode().isReplicated() && !user.volume().contains("{{")) {
        warnings.add(perNode(facts, user));
      }
      if (facts.needsHome(user)) {
        apart(facts, user).ifPresent(warnings::add);
        DeletedVolumes.emptied(facts, user.volume())
            .ifPresent(home ->
                warnings.add(
                    "volume %s was deleted on %s, so %s starts with an empty one"
                        .formatted(user.volume(), home.nodeName(), spec.name())));
        ReplacedVolumes.warning(facts, user.volume(), spec).ifPresent(warnings::add);
      }
    }
    if (service.keptData().isPresent() && !service.keepsData()) {
      var named =
          facts.mounts(service.withKeptData(Optional.empty()), 1).stream()
              .map(VolumeUser::volume)
              .toList();
      facts.mounts(service, 1).stream()
          .filter(user -> facts.needsHome(user) && !named.contains(user.volume()))
          .forEach(user ->
              warnings.add(
                  "service %1$s still keeps the data in volume %2$s despite %3$s; if that data may be lost: `skep volume update %2$s --scratch`"
                      .formatted(spec.name(), user.volume(), Volume.SCRATCH_LABEL)));
    }
    boolean asksStartFirst =
        Stream.of(spec.updateConfig(), spec.rollbackConfig())
            .flatMap(Optional::stream)
            .anyMatch(UpdateConfig::isStartFirst);
    if (asksStartFirst && facts.isSingleWriter(service)) {
      warnings.add(
          "service %s updates stop-first, not start-first: two tasks would write its volume at once; to allow that, give the service the label %s=many"
              .formatted(spec.name(), Volume.WRITERS_LABEL));
    } else if (asksStartFirst && UpdateRoom.isAlwaysLacking(facts, service)) {
      warnings.add(
          "service %s updates stop-first, not start-first: its host-mode port or its limit of replicas per node allows only one task on the node with its data"
              .formatted(spec.name()));
    }
    return List.copyOf(warnings);
  }

  private static String perNode(VolumeFacts facts, VolumeUser user) {
    var service = user.service();
    var nodes = ReplicaVolumes.nodesWithData(facts, service, user.volume());
    if (service.rules().staysTogether()
        && !ReplicaVolumes.needsSeveralNodes(service)
        && nodes.size() > 1) {
      return "volume %1$s has separate data on %2$s, so the replicas of %3$s do not share it; to keep one node's data for all: `skep service scale %3$s=1`, `skep volume home %1$s NODE`, `skep up`"
          .formatted(
              user.volume(),
              String.join(", ", nodes.stream().map(facts::nodeName).sorted().toList()),
              service.name());
    }
    return "service %s has %d replicas: each node has its own volume %s, and a replica that moves starts without its data; %s"
        .formatted(service.name(), service.spec().mode().replicas(), user.volume(), REPLICA_ADVICE);
  }

  private static Optional<String> apart(VolumeFacts facts, VolumeUser user) {
    var own = facts.homeOf(user);
    var others =
        facts.usersOf(user.volume()).stream()
            .filter(other ->
                facts.needsHome(other) && !other.service().id().equals(user.service().id()))
            .filter(other ->
                (own.isPresent() && facts.homeOf(other).isPresent())
                    ? !own.equals(facts.homeOf(other))
                    : HomeSearch.areApart(facts.state(), user, other))
            .map(other -> other.service().name())
            .toList();
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "service %s does not share volume %s with %s: they are kept on different nodes, so each has its own data"
                .formatted(user.service().name(), user.volume(), String.join(", ", others)));
  }

  /// The slots of a service that have left the data of their bind mounts on another node.
  public static List<String> moves(ClusterState state, Service service) {
    var binds = DataMounts.writableBinds(service.taskSpec().containerSpec());
    var tasks = state.tasksOfService(service.id()).values();
    return state.object(SlotNodes.KIND, service.name()).filter(_ -> !binds.isEmpty()).stream()
        .flatMap(stored -> stored.slots().stream())
        .filter(slot -> !slot.movedFrom().isEmpty())
        .filter(
            slot -> tasks.stream().anyMatch(task -> task.slot() == slot.slot() && task.isLive()))
        .map(slot ->
            "%s.%d %s"
                .formatted(
                    service.name(), slot.slot(), moved(slot.movedFrom(), slot.nodeName(), binds)))
        .toList();
  }

  /// The report of one move.
  public static String moved(String from, String to, List<String> binds) {
    return "moved from %1$s to %2$s; what it wrote to %3$s stays on %1$s"
        .formatted(from, to, String.join(", ", binds));
  }
}
