package skep.core.volumes;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.BackupPlan.BackupMethod;
import skep.model.ContainerSpec.Mount;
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
    var checked = new ArrayList<VolumeUser>();
    for (var user : candidates()) {
      if (covered.add(user.volume())) {
        var method = method(user);
        var options = settings(user.service()).orElseThrow().optionsFor(method);
        var beside = facts.mounts(user.service(), user.slot());
        // A verify command sees only one snapshot, so only the task's first plan gets the command.
        if (beside.stream().anyMatch(checked::contains) && isSplit(beside)) {
          options = withoutCommand(options);
        }
        checked.add(user);
        plans.put(user.volume(), options);
        beside.stream()
            .filter(other -> facts.needsHome(user) && facts.needsHome(other))
            .filter(other -> other.use().isWritable())
            .filter(other -> method == BackupMethod.FROZEN && !isApart(other.volume()))
            .forEach(other -> covered.add(other.volume()));
      }
    }
    InPlaceFiles.all(facts.state())
        .forEach((name, writers) -> {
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
    return settings(writer.service())
        .map(settings -> settings.optionsFor(BackupMethod.FROZEN))
        .map(options -> writer.isOnlyData() ? options : withoutCommand(options));
  }

  private static BackupOptions withoutCommand(BackupOptions options) {
    var values = new TreeMap<>(options.values());
    values.remove(ProjectBackup.VERIFY_COMMAND);
    return new BackupOptions(options.prefix(), values);
  }

  private boolean isSplit(List<VolumeUser> ofTask) {
    return ofTask.stream().map(VolumeUser::volume).anyMatch(this::isApart);
  }

  /// Whether the volume is dumped or read live. The snapshot of another volume never includes such
  /// a volume.
  boolean isApart(String volume) {
    return facts.usersOf(volume).stream().anyMatch(it -> method(it) != BackupMethod.FROZEN);
  }

  private static BackupMethod method(VolumeUser user) {
    return settings(user.service())
        .flatMap(settings -> mounts(user).map(settings::methodOf).findFirst())
        .orElse(BackupMethod.FROZEN);
  }

  private boolean hasOwnSchedule(String name) {
    return has(name, plan -> plan.schedule().isPresent() && !plan.isFromLabels());
  }

  /// Returns the volumes that may get a plan, in order of preference. Dumped volumes come first,
  /// and live volumes last. Within each method, services with a verify command come first, because
  /// the command would otherwise never run. Volumes that already have the plan follow, because
  /// retention applies only to a plan's own snapshots.
  private List<VolumeUser> candidates() {
    return facts.state().services().values().stream()
        .filter(service -> settings(service).isPresent())
        .flatMap(service -> facts.mounts(service).stream())
        .filter(user -> user.use().isWritable() && facts.storage(user) == Storage.LOCAL)
        .filter(user -> !user.volume().contains("{{") && !isExcluded(user))
        .filter(user -> !hasOwnSchedule(user.volume()))
        .sorted(
            Comparator.comparing(ProjectPlans::method)
                .thenComparing(user -> !hasCommand(user.service()))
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
    return settings(user.service()).filter(it -> mounts(user).anyMatch(it::excludes)).isPresent();
  }

  private static Stream<Mount> mounts(VolumeUser user) {
    var slot = String.valueOf(user.slot());
    return user.service().taskSpec().containerSpec().mounts().stream()
        .filter(mount -> mount.source().replace(BackupLabels.SLOT, slot).equals(user.volume()));
  }
}
