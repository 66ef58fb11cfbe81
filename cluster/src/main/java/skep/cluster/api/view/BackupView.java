package skep.cluster.api.view;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.protocol.model.BackupInfo;

/// The backups of each volume, also those that were made for another volume of its task.
final class BackupView {
  /// By volume name: its own record, and those whose last backups contain it.
  private final Map<String, List<VolumeBackup>> records = new TreeMap<>();

  BackupView(ClusterState state) {
    for (var backup : state.all(VolumeBackup.KIND).values()) {
      var contained =
          Stream.concat(backup.lastBackup().stream(), backup.lastPlanned().stream())
              .flatMap(result -> result.volumes().stream());
      Stream.concat(Stream.of(backup.id()), contained)
          .distinct()
          .forEach(name -> records.computeIfAbsent(name, _ -> new ArrayList<>()).add(backup));
    }
  }

  Optional<BackupInfo> of(String name) {
    var all = records.getOrDefault(name, List.of());
    var last =
        all.stream()
            .flatMap(it -> Stream.concat(it.lastBackup().stream(), it.lastPlanned().stream()))
            .filter(result -> result.volumes().contains(name))
            .max(Comparator.comparing(result -> result.takenAt().orElse(Instant.EPOCH)));
    var own = all.stream().filter(it -> it.id().equals(name)).findFirst();
    var shown =
        own.filter(it -> it.plan().isPresent() || it.isFromLabels())
            .or(() -> all.stream().filter(it -> isPlannedWith(it, name)).findFirst())
            .orElse(own.orElseGet(() -> VolumeBackup.of(name)));
    var info =
        new BackupInfo(
            last,
            shown.id(),
            shown.plan(),
            shown.nextRun(),
            shown.run().filter(BackupRun::isBackup).map(BackupRun::startedAt),
            shown.failure(),
            shown.retention(),
            shown.verification());
    boolean isEmpty =
        last.isEmpty()
            && shown.plan().isEmpty()
            && shown.run().isEmpty()
            && !shown.isFromLabels()
            && shown.verification().isEmpty();
    return isEmpty ? Optional.empty() : Optional.of(info);
  }

  private static boolean isPlannedWith(VolumeBackup backup, String name) {
    return backup.lastPlanned().filter(result -> result.volumes().contains(name)).isPresent();
  }
}
