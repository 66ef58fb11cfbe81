package skep.core.volumes;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.ContainerSpec;
import skep.model.Service;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;

/// Applies the backup settings of Compose projects to their volumes and secrets.
public record ProjectPlans(VolumeFacts facts) {
  /// By volume name. A backup holds all volumes that a task writes, so only one of them gets a
  /// plan.
  ///
  /// @param labelled the volumes that have their own labels
  SortedMap<String, BackupOptions> all(Set<String> labelled) {
    var plans = new TreeMap<String, BackupOptions>();
    var covered = new TreeSet<>(labelled);
    for (var user : candidates()) {
      if (covered.add(user.volume())) {
        plans.put(user.volume(), settings(user.service()).orElseThrow().options());
        facts.mounts(user.service(), user.slot()).stream()
            .filter(other -> facts.needsHome(user) && facts.needsHome(other))
            .filter(other -> other.use().isWritable())
            .forEach(other -> covered.add(other.volume()));
      }
    }
    InPlaceFiles.all(facts.state())
        .forEach(
            (name, writers) -> {
              if (!hasOwnSchedule(name)) {
                writers.stream()
                    .sorted(
                        Comparator.comparing(
                            writer -> !(writer.isOnlyData() && hasCommand(writer.service()))))
                    .flatMap(writer -> optionsOf(writer).stream())
                    .findFirst()
                    .ifPresent(options -> plans.put(name, options));
              }
            });
    return plans;
  }

  /// A file's snapshot holds nothing else, so a command that may check other data cannot run on it.
  private static Optional<BackupOptions> optionsOf(FileWriter writer) {
    var labels = new TreeMap<>(writer.service().labels());
    if (!writer.isOnlyData()) {
      labels.remove(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND);
    }
    return ProjectBackup.of(labels).map(ProjectBackup::options);
  }

  private boolean hasOwnSchedule(String name) {
    return has(name, plan -> plan.schedule().isPresent() && !plan.isFromLabels());
  }

  /// Services with a command to verify with come first, or it would never run. Then volumes that
  /// have the plan: retention applies only to a plan's own snapshots.
  private List<VolumeUser> candidates() {
    return facts.state().services().values().stream()
        .filter(service -> settings(service).isPresent())
        .flatMap(service -> facts.mounts(service).stream())
        .filter(user -> user.use().isWritable() && facts.storage(user) == Storage.LOCAL)
        .filter(user -> !user.volume().contains("{{") && !isExcluded(user))
        .filter(user -> !hasOwnSchedule(user.volume()))
        .sorted(
            Comparator.comparing((VolumeUser user) -> !hasCommand(user.service()))
                .thenComparing(user -> !has(user.volume(), VolumeBackup::isFromLabels))
                .thenComparing(VolumeUser::volume)
                .thenComparing(user -> user.service().name()))
        .toList();
  }

  private static boolean hasCommand(Service service) {
    return service.labels().containsKey(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND);
  }

  private boolean has(String volume, Predicate<VolumeBackup> plan) {
    return facts.state().object(VolumeBackup.KIND, volume).filter(plan).isPresent();
  }

  private static Optional<ProjectBackup> settings(Service service) {
    return ProjectBackup.of(service.labels());
  }

  static boolean isExcluded(VolumeUser user) {
    var slot = String.valueOf(user.slot());
    return settings(user.service()).stream()
        .flatMap(settings -> container(user.service()).mounts().stream().filter(settings::excludes))
        .anyMatch(mount -> mount.source().replace(BackupLabels.SLOT, slot).equals(user.volume()));
  }

  private static ContainerSpec container(Service service) {
    return service.spec().taskTemplate().containerSpec();
  }
}
