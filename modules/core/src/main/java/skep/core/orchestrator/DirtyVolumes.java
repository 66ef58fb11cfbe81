package skep.core.orchestrator;

import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Node;
import skep.model.NodeVolumes;
import skep.model.Service;
import skep.model.Standby;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.VolumeSpec;
import skep.model.VolumeMove;
import skep.spec.DataMounts;

/// The part of {@link Dirty} that follows from data: which volumes and services a batch concerns.
final class DirtyVolumes {
  private final ClusterState before;
  private final ClusterState after;
  private final Set<String> services;
  private final NavigableSet<String> volumes = new TreeSet<>();

  /// Whether tasks that wait for data may have another answer now.
  private boolean concernsWaiting;

  /// Whether what is known about all volumes has changed, as with a node's first list.
  private boolean concernsAll;

  /// @param services gets the ids of the concerned services
  DirtyVolumes(ClusterState before, ClusterState after, Set<String> services) {
    this.before = before;
    this.after = after;
    this.services = services;
  }

  /// @param object that the batch wrote or removed
  void add(ClusterObject object) {
    switch (object) {
      case Volume volume -> {
        volumes.add(volume.name());
        concernsAll |= !settings(before, volume).equals(settings(after, volume));
      }
      case NodeVolumes list -> addList(list);
      case VolumeMove move -> volumes.addAll(move.volumes().keySet());
      case Standby standby -> volumes.addAll(standby.volumes().keySet());
      case Node node -> addNode(node);
      case Service service -> {
        before.service(service.id()).ifPresent(this::addStandbys);
        if (service.rules().acceptsReplacedVolumes() && after.service(service.id()).isEmpty()) {
          new VolumeFacts(before).mounts(service).forEach(user -> volumes.add(user.volume()));
        }
        concernsWaiting |=
            DataMounts.hasVolumes(service.taskSpec())
                || before
                    .service(service.id())
                    .filter(old -> DataMounts.hasVolumes(old.taskSpec()))
                    .isPresent();
      }
      case Task task when task.state().isTerminal() && DataMounts.hasVolumes(task.spec()) ->
          DataMounts.volumes(task, before.service(task.serviceId()))
              .forEach(use -> volumes.add(use.name()));
      default -> {}
    }
  }

  /// The service may have dropped the mount that asked for a standby copy.
  private void addStandbys(Service old) {
    if (DataMounts.hasVolumes(old.taskSpec())) {
      after.all(Standby.KIND).values().forEach(this::add);
    }
  }

  /// Without the notes that `up` keeps in labels, which no reconciler reads.
  private static VolumeSpec settings(ClusterState state, Volume volume) {
    var spec = state.object(Volume.KIND, volume.id()).map(Volume::spec).orElse(VolumeSpec.NONE);
    var labels = new TreeMap<>(spec.labels());
    labels.keySet().removeIf(label -> label.startsWith(ComposeLabels.MARK + "."));
    return new VolumeSpec(spec.driver(), spec.options(), labels);
  }

  private void addList(NodeVolumes list) {
    var old = before.object(NodeVolumes.KIND, list.id());
    if (old.isEmpty() || old.get().isOutdated()) {
      concernsAll = true;
      return;
    }
    concernsAll |= !old.get().engineId().equals(list.engineId());
    var rounds = old.get().rounds();
    Stream.concat(rounds.stream(), list.rounds().stream())
        .filter(round -> rounds.contains(round) != list.rounds().contains(round))
        .forEach(round -> volumes.add(round.volume()));
    var earlier = old.get().copies();
    Stream.concat(earlier.keySet().stream(), list.copies().keySet().stream())
        .filter(name -> !Objects.equals(earlier.get(name), list.copies().get(name)))
        .forEach(this::addCopy);
  }

  /// A volume that was shared has no home that names its services.
  private void addCopy(String name) {
    volumes.add(name);
    concernsAll |=
        new VolumeFacts(before).ownStorage(name) != new VolumeFacts(after).ownStorage(name);
  }

  private void addNode(Node node) {
    concernsAll |= after.node(node.id()).isEmpty();
    concernsWaiting = true;
    after.all(Standby.KIND).values().forEach(this::add);
    var facts = new VolumeFacts(after);
    for (var volume : after.all(Volume.KIND).values()) {
      if (volume.homeOn(node.id()).isPresent()
          || volume.isSetAsideOn(node.id())
          || facts.marker(node.id(), volume.name()).isPresent()
          || volume.homes().stream().anyMatch(Home::isInDoubt)) {
        volumes.add(volume.name());
      }
    }
  }

  /// Adds the concerned services.
  ///
  /// @return the names of the concerned volumes
  NavigableSet<String> finish() {
    if (concernsAll) {
      volumes.addAll(after.all(Volume.KIND).keySet());
      after.services().values().stream()
          .filter(service -> !service.taskSpec().containerSpec().mounts().isEmpty())
          .forEach(service -> services.add(service.id()));
    }
    var facts = new VolumeFacts(after);
    volumes.stream()
        .flatMap(name -> facts.homes(name).stream())
        .flatMap(home -> home.services().stream())
        .flatMap(name -> Stream.ofNullable(after.serviceIds().get(name)))
        .forEach(services::add);
    if (concernsWaiting || !volumes.isEmpty()) {
      after.waiting().values().stream()
          .filter(task -> DataMounts.hasVolumes(task.spec()))
          .forEach(task -> services.add(task.serviceId()));
    }
    return volumes;
  }
}
