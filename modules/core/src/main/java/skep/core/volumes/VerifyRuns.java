package skep.core.volumes;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.core.cron.CronSchedule;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRunBuilder;
import skep.model.BackupVerification;
import skep.model.BackupVerification.RestoredMount;
import skep.model.BackupVerification.VerifyJob;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.JobSchedule;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;

/// Decides when verifications begin and what their results change. A verification is a run like a
/// backup and takes turns with those, so retention never removes the snapshot that it reads.
public record VerifyRuns(BackupRuns runs) {

  /// A new run.
  ///
  /// @param plan has the repository and the service
  /// @param isPlanned whether the repository is that of the stored plan
  public BackupRun run(String volume, BackupPlan plan, VerifyPlan verify, boolean isPlanned)
      throws BackupObstacle {
    var facts = runs.facts();
    BackupRuns.requireSecrets(facts.state(), plan.repository().secretNames());
    var source = new BackupSources(facts).find(volume, plan, false);
    var job =
        verify.command().isEmpty() && plan.loadCommand().isEmpty()
            ? new VerifyJob(verify, "", "", List.of(), List.of())
            : job(verify, volume, task(volume, source.nodeId(), plan.service()));
    var once = plan.withSchedule(Optional.empty()).withKeep(new TreeMap<>());
    return BackupRunBuilder.builder()
        .id(runs.ids().get())
        .plan(once)
        .isPlanned(isPlanned)
        .source(source)
        .startedAt(runs.now())
        .verify(Optional.of(job))
        .build();
  }

  private Task task(String volume, String nodeId, String service) throws BackupObstacle {
    var all =
        tasksOn(nodeId, volume)
            .filter(task -> service.isEmpty() || task.serviceName().equals(service))
            .sorted(Comparator.comparing(Task::createdAt))
            .toList();
    var running = all.stream().filter(task -> task.state() == TaskState.RUNNING).toList();
    var tasks = running.isEmpty() ? all : running;
    var services = tasks.stream().map(Task::serviceName).distinct().sorted().toList();
    if (services.size() != 1) {
      throw new BackupObstacle(
          services.isEmpty()
              ? "no task mounts volume %s, so there is no image for the command".formatted(volume)
              : "%s mount volume %s; name the service whose image is to run the command"
                  .formatted(String.join(", ", services), volume));
    }
    return tasks.getLast();
  }

  /// Of a file, only the services that write nothing else count, if there are any.
  private Stream<Task> tasksOn(String nodeId, String volume) {
    var state = runs.facts().state();
    var writers = InPlaceFiles.writers(state, volume);
    if (writers.isEmpty()) {
      return runs.facts().tasksOn(nodeId, volume);
    }
    return writers.stream()
        .filter(writer -> writer.isOnlyData() || writers.stream().noneMatch(FileWriter::isOnlyData))
        .flatMap(writer -> state.tasksOfService(writer.service().id()).values().stream())
        .filter(task -> task.nodeId().equals(Optional.of(nodeId)));
  }

  private VerifyJob job(VerifyPlan verify, String volume, Task task) {
    var container = task.spec().containerSpec();
    var kept = new ArrayList<String>();
    container.files().forEach(file -> kept.add(file.path()));
    container.mounts().stream()
        .filter(mount -> ProjectMount.shippedTree(mount).isPresent())
        .forEach(mount -> kept.add(mount.target()));
    var mounts = mounts(volume, task, runs.facts().state().service(task.serviceId()));
    return new VerifyJob(verify, task.id(), task.serviceId(), mounts, kept);
  }

  /// Returns the task's mounts of named volumes, and its mount of `volume` if that is a single
  /// file.
  public static List<RestoredMount> mounts(String volume, Task task, Optional<Service> service) {
    var mounts = new ArrayList<RestoredMount>();
    for (var mount : task.spec().containerSpec().mounts()) {
      if (DataMounts.isNamedVolume(mount)) {
        var name = DataMounts.use(mount, task, service).name();
        mounts.add(new RestoredMount(name, MountedParts.subpath(mount), mount.target()));
      } else if (ProjectVolume.hostFile(volume).equals(Optional.of(mount.source()))) {
        mounts.add(new RestoredMount(volume, "", mount.target()));
      }
    }
    return mounts;
  }

  /// When the next scheduled verification is due. It waits for the plan's first backup.
  public static Optional<Instant> due(VolumeBackup backup) {
    return backup
        .verification()
        .flatMap(BackupVerification::nextRun)
        .filter(_ -> backup.lastPlanned().filter(last -> isOfPlan(backup, last)).isPresent());
  }

  private static boolean isOfPlan(VolumeBackup backup, BackupResult result) {
    return backup
        .plan()
        .map(plan -> plan.repository().location().equals(result.destination()))
        .orElse(true);
  }

  VolumeBackup begunIfDue(VolumeBackup backup, List<BackupRun> running) {
    if (backup.run().isPresent() || due(backup).filter(due -> !due.isAfter(runs.now())).isEmpty()) {
      return backup;
    }
    try {
      var plan = backup.plan().orElseThrow();
      var run = run(backup.id(), plan, plan.verify().orElseThrow(), true);
      return running.stream().anyMatch(other -> BackupRuns.conflict(run, other))
          ? backup
          : rescheduled(backup.withRun(Optional.of(run)));
    } catch (BackupObstacle e) {
      return with(backup, it -> it.withFailure(String.valueOf(e.getMessage())));
    }
  }

  static Optional<JobSchedule> schedule(VolumeBackup backup) {
    return backup.plan().flatMap(BackupPlan::verify).flatMap(VerifyPlan::schedule);
  }

  /// With the next time of its plan. The end of a schedule ends its problem.
  VolumeBackup rescheduled(VolumeBackup backup) {
    var next =
        schedule(backup).map(it -> CronSchedule.parse(it.cron(), it.timeZone()).next(runs.now()));
    return next.isEmpty() ? unscheduled(backup) : with(backup, it -> it.withNextRun(next));
  }

  public static VolumeBackup unscheduled(VolumeBackup backup) {
    var plan =
        backup
            .plan()
            .map(it ->
                it.withVerify(it.verify().map(verify -> verify.withSchedule(Optional.empty()))));
    return backup
        .withPlan(plan)
        .withVerification(
            backup.verification().map(it -> it.withNextRun(Optional.empty()).withFailure("")));
  }

  /// With the result of its run. Another repository says nothing about the plan's backups.
  VolumeBackup ended(VolumeBackup backup, BackupResult result) {
    var ended = cancelled(backup, result);
    if (!isOfPlan(backup, result)) {
      return ended;
    }
    return with(
        ended,
        it -> result.error().isEmpty() ? it.passed(runs.now()) : it.withFailure(result.error()));
  }

  /// Without its run, and without a verdict.
  public static VolumeBackup cancelled(VolumeBackup backup, BackupResult result) {
    return with(backup.withRun(Optional.empty()), it -> it.withLastResult(result));
  }

  private static VolumeBackup with(VolumeBackup backup, UnaryOperator<BackupVerification> change) {
    return backup.withVerification(
        Optional.of(change.apply(backup.verification().orElse(BackupVerification.NONE))));
  }
}
