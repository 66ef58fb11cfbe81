package skep.project.restore;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.core.members.ServiceCluster;
import skep.model.ServiceSpec;
import skep.project.data.VolumeAliases;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.spec.ProjectData.DataUse;

/// Chooses the one member of each cluster that a restore fills. The snapshots of the members are
/// from different instants, so they would not fit together. Pure.
///
/// @param uses of the volumes that backups are to cover
/// @param wanted names of the volumes that no node has, and that the user has not skipped
/// @param skipped names of the volumes that the user has skipped
/// @param snapshots that may be used
record MemberRestores(
    List<DataUse> uses,
    Set<String> wanted,
    List<String> skipped,
    List<FoundSnapshot> snapshots,
    VolumeAliases aliases) {

  /// The wanted volumes that start empty instead, by the name of their cluster.
  SortedMap<String, List<String>> startingEmpty(Collection<ServiceSpec> services) {
    var clusters = new TreeMap<String, SortedMap<String, List<String>>>();
    for (var spec : services) {
      for (var use : uses) {
        ServiceCluster.nameOf(spec)
            .filter(_ -> use.service().equals(spec.name()) && !use.mount().readOnly())
            .ifPresent(
                name ->
                    clusters
                        .computeIfAbsent(name, _ -> new TreeMap<>())
                        .computeIfAbsent(
                            use.service() + "." + Math.max(1, use.slot()), _ -> new ArrayList<>())
                        .add(use.volume()));
      }
    }
    var empty = new TreeMap<String, List<String>>();
    clusters.forEach((name, members) -> empty.put(name, startingEmptyAmong(members.values())));
    empty.values().removeIf(List::isEmpty);
    return empty;
  }

  /// A member that has data goes before any snapshot. If none has either, all stay wanted, and are
  /// refused for that.
  private List<String> startingEmptyAmong(Collection<List<String>> members) {
    var chosen =
        members.stream()
            .filter(volumes -> Collections.disjoint(volumes, skipped))
            .filter(volumes -> time(volumes).isAfter(Instant.MIN))
            .max(
                Comparator.comparing((List<String> volumes) -> !wanted.containsAll(volumes))
                    .thenComparing(this::time));
    return chosen.stream()
        .flatMap(own -> members.stream().flatMap(List::stream).filter(it -> !own.contains(it)))
        .filter(wanted::contains)
        .distinct()
        .toList();
  }

  /// How new the oldest data is that a member would get; the minimum if a snapshot is missing.
  private Instant time(List<String> volumes) {
    return volumes.stream()
        .filter(wanted::contains)
        .map(this::newest)
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  private Instant newest(String volume) {
    var names = List.of(volume, aliases.resolve(volume));
    return snapshots.stream()
        .map(FoundSnapshot::snapshot)
        .filter(snapshot -> !snapshot.isDump() && !Collections.disjoint(snapshot.volumes(), names))
        .map(BackupSnapshot::takenAt)
        .max(Comparator.naturalOrder())
        .orElse(Instant.MIN);
  }
}
