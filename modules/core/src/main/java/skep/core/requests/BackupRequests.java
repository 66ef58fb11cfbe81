package skep.core.requests;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.core.volumes.BackupLabels;
import skep.core.volumes.BackupRuns;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.core.volumes.InPlaceFiles;
import skep.core.volumes.RetentionGuard;
import skep.core.volumes.VerifyRuns;
import skep.core.volumes.VolumeFacts;
import skep.health.DivergedText;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;

/// Carries out users' requests about backups.
public final class BackupRequests {
  private final Draft draft;
  private final VolumeFacts facts;
  private final BackupRuns runs;
  private final Instant now;

  /// A request about the backups of one volume.
  public sealed interface BackupChange {
    /// Stores a plan in place of the earlier one.
    record StorePlan(SortedMap<String, String> options) implements BackupChange {}

    /// Ends the schedule. The repository stays known.
    record EndSchedule() implements BackupChange {}

    /// The result is the run's id.
    ///
    /// @param options empty: those of the stored plan
    record StartRun(SortedMap<String, String> options) implements BackupChange {}

    /// The result is the run's id.
    record CancelRun() implements BackupChange {}

    /// The result is the run's id.
    ///
    /// @param options in place of those of the stored plan
    record StartVerification(SortedMap<String, String> options) implements BackupChange {}

    /// Starts a run that reserves the repository for a client's restic command. The result is the
    /// run's id.
    ///
    /// @param options the repository's options; empty means those of the stored plan
    record StartRestic(SortedMap<String, String> options, List<String> arguments)
        implements BackupChange {}

    /// Sets how the stored plan's backups are verified.
    ///
    /// @param options empty: ends the schedule and forgets the command
    record PlanVerification(SortedMap<String, String> options) implements BackupChange {}

    /// Accepts the current data, so that the next scheduled backup removes snapshots again.
    record ResumeRetention() implements BackupChange {}

    /// Notes a backup that a client has written to a file.
    record NoteFile(BackupResult result) implements BackupChange {}
  }

  BackupRequests(Draft draft, Instant now, Supplier<String> ids) {
    this.draft = draft;
    this.facts = new VolumeFacts(draft.state());
    this.runs = new BackupRuns(facts, now, ids);
    this.now = now;
  }

  String handle(String volume, BackupChange change) {
    var stored = draft.state().object(VolumeBackup.KIND, volume);
    if (stored.isEmpty()
        && !facts.names().contains(volume)
        && !InPlaceFiles.all(draft.state()).containsKey(volume)
        && !volume.equals(VolumeBackup.OF_SWARM)) {
      throw new ControlException(
          Kind.NOT_FOUND, "volume %s not found".formatted(volume), "see `skep volume ls`");
    }
    var before = stored.orElseGet(() -> VolumeBackup.of(volume));
    try {
      var after =
          switch (change) {
            case BackupChange.StorePlan(var options) -> planned(before, plan(options));
            case BackupChange.EndSchedule() -> unscheduled(before);
            case BackupChange.StartRun(var options) -> started(before, options);
            case BackupChange.StartVerification(var options) -> verifying(before, options);
            case BackupChange.StartRestic(var options, var arguments) ->
                withRun(
                    before,
                    runs.resticRun(
                        volume, planOf(before, options), ResticArguments.checked(arguments)));
            case BackupChange.PlanVerification(var options) -> withVerifyPlan(before, options);
            case BackupChange.ResumeRetention() -> resumed(before);
            case BackupChange.CancelRun() -> cancelled(before);
            case BackupChange.NoteFile(var result) -> withFile(before, result);
          };
      draft.put(after.withUpdatedAt(now));
      return after.run().or(before::run).map(BackupRun::id).orElse(volume);
    } catch (BackupObstacle e) {
      throw new ControlException(Kind.PRECONDITION, String.valueOf(e.getMessage()));
    }
  }

  static void checkLabels(Mount mount) {
    checkLabels(mount.source(), DataMounts.spec(mount).labels());
  }

  /// @throws ControlException INVALID unless the backup labels among them make a plan
  static void checkLabels(String volume, SortedMap<String, String> labels) {
    try {
      BackupLabels.check(volume, labels);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private static BackupPlan plan(SortedMap<String, String> options) {
    return plan(BackupOptions.ofFlags(options));
  }

  /// @throws ControlException INVALID unless the options make a plan
  static BackupPlan plan(BackupOptions options) {
    try {
      return BackupLabels.checked(options);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private VolumeBackup planned(VolumeBackup backup, BackupPlan plan) throws BackupObstacle {
    requireNoLabels(backup);
    BackupRuns.requireSecrets(draft.state(), plan.repository().secretNames());
    var name = backup.id();
    if (facts.storage(name) == Storage.SHARED) {
      throw new BackupObstacle(
          "volume %s is on shared storage; back it up on its server".formatted(name));
    }
    if (!plan.service().isEmpty()
        && facts.usersIncludingStopped(name).stream()
            .noneMatch(service -> service.name().equals(plan.service()))) {
      throw new BackupObstacle(
          "service %s does not mount volume %s".formatted(plan.service(), name));
    }
    return runs.planned(
        backup, plan.withVerify(plan.verify().or(() -> backup.plan().flatMap(BackupPlan::verify))));
  }

  private VolumeBackup withVerifyPlan(VolumeBackup backup, SortedMap<String, String> options)
      throws BackupObstacle {
    requireNoLabels(backup);
    if (options.isEmpty()) {
      return VerifyRuns.unscheduled(
          backup.withPlan(backup.plan().map(it -> it.withVerify(Optional.empty()))));
    }
    var schedule =
        backup
            .schedule()
            .orElseThrow(() ->
                new BackupObstacle(
                    "volume %s has no backup schedule; set one with `skep volume backup --schedule`"
                        .formatted(backup.id())));
    var zoned = new TreeMap<>(options);
    zoned.put("timezone", schedule.timeZone());
    return runs.planned(
        backup, backup.plan().orElseThrow().withVerify(Optional.of(verifyPlan(zoned))));
  }

  private static VerifyPlan verifyPlan(SortedMap<String, String> options) {
    try {
      return BackupLabels.checked(BackupOptions.ofFlags(options).verifyPlan());
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private VolumeBackup verifying(VolumeBackup backup, SortedMap<String, String> options)
      throws BackupObstacle {
    boolean isPlanned = !options.containsKey("repo");
    var plan = planOf(backup, options);
    var given = verifyPlan(options);
    var stored = plan.verify().orElse(given);
    var verify =
        new VerifyPlan(
            Optional.empty(),
            (options.containsKey("verify-command") ? given : stored).command(),
            (options.containsKey("verify-timeout") ? given : stored).timeoutMillis());
    var service = options.getOrDefault("service", plan.service());
    return withRun(
        backup,
        new VerifyRuns(runs).run(backup.id(), plan.withService(service), verify, isPlanned));
  }

  /// The stored plan, unless the options name a repository.
  private static BackupPlan planOf(VolumeBackup backup, SortedMap<String, String> options) {
    if (!options.containsKey("repo") && backup.plan().isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s has no backup plan".formatted(backup.id()),
          "name the repository with --repo and --password-secret");
    }
    return options.containsKey("repo") ? plan(options) : backup.plan().orElseThrow();
  }

  private static VolumeBackup resumed(VolumeBackup backup) throws BackupObstacle {
    if (backup.plan().isEmpty() && !backup.id().equals(VolumeBackup.OF_SWARM)) {
      throw new BackupObstacle(
          "volume %s has no backup plan of its own; name the one that `skep volume ls` shows as stopped"
              .formatted(backup.id()));
    }
    var held =
        backup
            .retention()
            .filter(BackupRetention::isHeld)
            .orElseThrow(() ->
                new BackupObstacle(
                    "the retention of %s is not stopped"
                        .formatted(
                            backup.id().equals(VolumeBackup.OF_SWARM)
                                ? "the swarm's backups"
                                : "volume " + backup.id())));
    return backup.withRetention(Optional.of(held.withHold("")));
  }

  /// Stops the retention of the plans that have backed up data which a user gives up.
  ///
  /// @param event completes "volume NAME"
  static void holdRetention(Draft draft, String volume, String event) {
    for (var backup : draft.state().all(VolumeBackup.KIND).values()) {
      RetentionGuard.afterLoss(backup, volume, event)
          .ifPresent(held -> draft.put(backup.withRetention(Optional.of(held))));
    }
  }

  /// Removes a volume's record, except for the hold that a new volume of that name inherits.
  static void volumeRemoved(Draft draft, String volume) {
    holdRetention(draft, volume, "was removed");
    var stored = draft.state().object(VolumeBackup.KIND, volume);
    if (stored.flatMap(VolumeBackup::retention).isPresent()) {
      draft.put(
          VolumeBackup.of(volume)
              .withVersion(stored.get().version())
              .withRetention(stored.get().retention()));
    } else if (stored.isPresent()) {
      draft.remove(VolumeBackup.KIND, volume);
    }
  }

  private static VolumeBackup unscheduled(VolumeBackup backup) throws BackupObstacle {
    requireNoLabels(backup);
    if (backup.schedule().isEmpty()) {
      throw new BackupObstacle("volume %s has no backup schedule".formatted(backup.id()));
    }
    return BackupRuns.unscheduled(backup);
  }

  private static void requireNoLabels(VolumeBackup backup) throws BackupObstacle {
    if (backup.isFromLabels()) {
      throw new BackupObstacle(
          "the labels %s* of volume %s define its backups, or its project's %s; change them in its Compose file"
              .formatted(BackupOptions.LABEL_PREFIX, backup.id(), ProjectBackup.KEY));
    }
  }

  private VolumeBackup started(VolumeBackup backup, SortedMap<String, String> options)
      throws BackupObstacle {
    var plan = options.isEmpty() ? backup.plan() : Optional.of(plan(options));
    if (plan.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s has no backup plan".formatted(backup.id()),
          "name a FILE, or a repository with --repo");
    }
    // A backup on request often follows an accident, so it must not cost a snapshot.
    var once = plan.get().withSchedule(Optional.empty()).withKeep(new TreeMap<>());
    var run = runs.run(backup.id(), once, options.isEmpty());
    if (options.isEmpty()) {
      run.source().volumes().forEach(this::requireUnpaused);
    }
    return withRun(backup, run);
  }

  /// A restore takes the newest snapshot, which has to keep the earlier data during the pause.
  private void requireUnpaused(String volume) {
    for (var home : facts.homes(volume)) {
      var newer = facts.newer().newest(volume, home);
      if (newer.isPresent()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "volume %s went back in time, so its backups are paused".formatted(volume),
            DivergedText.choice(volume, newer.get()));
      }
      if (home.pausedAt().isPresent()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "volume %s was replaced, so its backups are paused and keep the earlier data"
                .formatted(volume),
            "to keep the new data, run `skep volume home %s %s` first"
                .formatted(volume, home.nodeName()));
      }
    }
  }

  private VolumeBackup withRun(VolumeBackup backup, BackupRun run) {
    for (var other : draft.state().all(VolumeBackup.KIND).values()) {
      if (other
          .run()
          .filter(it -> other.id().equals(backup.id()) || BackupRuns.conflict(run, it))
          .isPresent()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "a %s of volume %s is running".formatted(other.run().orElseThrow().noun(), other.id()),
            "try again when it has ended, or end it: `skep volume backup --cancel %s`"
                .formatted(other.id()));
      }
    }
    return backup.withRun(Optional.of(run));
  }

  private VolumeBackup cancelled(VolumeBackup backup) throws BackupObstacle {
    var run =
        backup
            .run()
            .orElseThrow(
                () -> new BackupObstacle("no backup of volume " + backup.id() + " is running"));
    var result = run.failed("it was cancelled");
    return run.verify().isPresent()
        ? VerifyRuns.cancelled(backup, result)
        : runs.ended(backup, result).withNextRun(backup.nextRun());
  }

  private static VolumeBackup withFile(VolumeBackup backup, BackupResult result) {
    ServiceSpecCheck.size("backup", result, Limits.SPEC_BYTES_MAX);
    if (result.takenAt().isEmpty() || !result.snapshot().isEmpty()) {
      throw new ControlException(Kind.INVALID, "a backup in a file has a time and no snapshot");
    }
    return backup.withLastBackup(Optional.of(result));
  }
}
