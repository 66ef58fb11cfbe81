package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.volumes.TypedMount.VolumeMount;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Service;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;

/// The driver and options of volumes. An Engine keeps those with which it has created a volume,
/// whatever a later mount says.
public final class DriverOptions {
  /// Bounds the write for a service with a volume in each of many slots.
  private static final int RECORDS_MAX = 500;

  private DriverOptions() {}

  /// The local driver can bind any directory, or mount any disk.
  public static boolean reachHost(VolumeSpec volume) {
    var kind = new VolumeSpec(volume.driver(), volume.options(), VolumeSpec.NONE.labels());
    return List.of("", "local").contains(volume.driver())
        && !volume.options().isEmpty()
        && (kind.storage() == Storage.LOCAL
            || volume.options().values().stream().anyMatch(it -> it.matches("(.*,)?r?bind(,.*)?")));
  }

  /// By the volume's record, or by the report of any node.
  public static boolean reachHost(ClusterState state, String volume) {
    return state.object(Volume.KIND, volume).filter(it -> reachHost(it.spec())).isPresent()
        || state.all(NodeVolumes.KIND).values().stream()
            .flatMap(list -> Stream.ofNullable(list.copies().get(volume)))
            .anyMatch(VolumeCopy::reachesHost);
  }

  /// The records to store when a service is changed or removed, so that a volume keeps the options
  /// that only the service's mount had.
  public static List<Volume> kept(ClusterState before, ClusterState after, String id, Instant now) {
    var old = before.service(id).map(it -> configured(before, it)).orElseGet(TreeMap::new);
    var facts = new VolumeFacts(after);
    if (old.isEmpty()) {
      return List.of();
    }
    var next = after.service(id).map(it -> configured(before, it)).orElseGet(TreeMap::new);
    var records = new TreeMap<String, Volume>();
    old.forEach((name, spec) -> {
      // A record with the time of its service would delay the first home.
      var volume = facts.volume(name).orElseGet(() -> Volume.named(name, now.minusMillis(1)));
      boolean isDropped = !next.containsKey(name) && !volume.spec().hasDriverConfig();
      boolean isHidden =
          reachHost(spec)
              && !reachHost(next.getOrDefault(name, VolumeSpec.NONE))
              && !reachHost(volume.spec());
      if (isDropped || isHidden) {
        records.put(
            name, volume.withSpec(new VolumeSpec(spec.driver(), spec.options(), volume.labels())));
      }
    });
    return records.values().stream().limit(RECORDS_MAX).toList();
  }

  /// The settings of the mounts that have a driver or options, by the volumes that they mean for
  /// the service's tasks in this state, or that a node has.
  private static SortedMap<String, VolumeSpec> configured(ClusterState state, Service service) {
    var specs = new TreeMap<String, VolumeSpec>();
    for (var typed : TypedMount.of(service.spec().taskTemplate().containerSpec())) {
      if (typed instanceof VolumeMount(var mount)
          && DataMounts.isNamedVolume(mount)
          && DataMounts.spec(mount).hasDriverConfig()) {
        var ofTasks =
            state.tasksOfService(service.id()).values().stream()
                .map(task -> DataMounts.use(mount, task, Optional.of(service)).name());
        var existing =
            Stream.of(mount.source())
                .filter(name -> !new VolumeFacts(state).copies(name).isEmpty());
        Stream.concat(ofTasks, existing)
            .filter(name -> !name.contains("{{"))
            .forEach(name -> specs.put(name, DataMounts.spec(mount)));
      }
    }
    return specs;
  }
}
