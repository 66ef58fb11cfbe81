package skep.core.volumes;

import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.cron.CronSchedule;
import skep.model.BackupPlan;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.ContainerSpec.Mount;
import skep.model.Volume;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;

/// The backup plans that labels of volumes and of their mounts define.
public final class BackupLabels {
  static final String SLOT = "{{.Task.Slot}}";

  private BackupLabels() {}

  /// The plan with a valid schedule, if it has one.
  ///
  /// @throws IllegalArgumentException with the cause and the fix
  public static BackupPlan checked(BackupOptions options) {
    var plan = options.plan();
    plan.schedule().ifPresent(schedule -> CronSchedule.parse(schedule.cron(), schedule.timeZone()));
    checked(options.verifyPlan());
    return plan;
  }

  /// @throws IllegalArgumentException if its schedule is invalid
  public static VerifyPlan checked(VerifyPlan plan) {
    plan.schedule().ifPresent(schedule -> CronSchedule.parse(schedule.cron(), schedule.timeZone()));
    return plan;
  }

  /// @param volume its name, as a mount has it
  /// @throws IllegalArgumentException with the cause and the fix
  public static void check(String volume, Map<String, String> labels) {
    var plan = BackupOptions.ofLabels(labels).map(BackupLabels::checked);
    if (plan.isPresent() && volume.replace(SLOT, "").contains("{{")) {
      throw new IllegalArgumentException(
          "a volume with backup labels can have no template in its name but " + SLOT);
    }
  }

  /// By volume name. A volume's own labels take precedence over those of mounts, and those over the
  /// settings of its project.
  public static SortedMap<String, BackupOptions> all(VolumeFacts facts) {
    var all = new TreeMap<String, BackupOptions>();
    for (var service : facts.state().services().values()) {
      for (var mount : service.spec().taskTemplate().containerSpec().mounts()) {
        var options = of(mount);
        if (options.isEmpty()) {
          continue;
        }
        if (!mount.source().contains("{{")) {
          all.putIfAbsent(mount.source(), options.get());
          continue;
        }
        facts.mounts(service).stream()
            .filter(user ->
                user.volume().equals(mount.source().replace(SLOT, String.valueOf(user.slot()))))
            .forEach(user -> all.putIfAbsent(user.volume(), options.get()));
      }
    }
    for (var volume : facts.state().all(Volume.KIND).values()) {
      BackupOptions.ofLabels(volume.labels()).ifPresent(options -> all.put(volume.name(), options));
    }
    all.putAll(new ProjectPlans(facts).all(all.keySet()));
    return all;
  }

  private static Optional<BackupOptions> of(Mount mount) {
    return DataMounts.isNamedVolume(mount)
        ? BackupOptions.ofLabels(DataMounts.spec(mount).labels())
        : Optional.empty();
  }
}
