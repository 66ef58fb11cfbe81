package skep.core.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.core.cron.CronSchedule;
import skep.core.members.Member;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupRunBuilder;
import skep.model.JobSchedule;
import skep.model.Node.NodeState;
import skep.model.StoredFile.Secret;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.spec.BackupOptions;

/// Decides when backups begin and what their results change.
///
/// A due backup stays due until it can begin, so times that were missed result in one run. Only one
/// scheduled backup at a time uses a repository: two would block each other's clean-up, or both
/// create it.
public record BackupRuns(VolumeFacts facts, Instant now, Supplier<String> ids) {
  public static final Duration RETRY_AFTER = Duration.ofMinutes(10);

  /// After this many failures in a row, the next attempt waits for the schedule.
  private static final int ATTEMPTS_MAX = 3;

  /// A record that was written further in the future than this was written with a wrong clock.
  private static final Duration WRONG_CLOCK = Duration.ofDays(1);

  /// The records that are to change now.
  public List<VolumeBackup> changes() {
    var state = facts.state();
    var stored = state.all(VolumeBackup.KIND);
    var labelled = BackupLabels.all(facts);
    var all = new TreeMap<String, VolumeBackup>(stored);
    labelled.keySet().forEach(name -> all.putIfAbsent(name, VolumeBackup.of(name)));
    all.replaceAll((name, backup) ->
        withoutLostRun(withLabels(withClock(backup), Optional.ofNullable(labelled.get(name)))));
    var running = new ArrayList<>(all.values().stream().flatMap(it -> it.run().stream()).toList());
    var due =
        all.values().stream()
            .filter(backup -> backup.run().isEmpty())
            .filter(backup -> backup.nextRun().filter(next -> !next.isAfter(now)).isPresent())
            .filter(backup -> memberBehind(backup.id()).isEmpty())
            .sorted(Comparator.comparing(backup -> backup.nextRun().orElseThrow()))
            .toList();
    for (var backup : due) {
      var next = begunIfFree(backup, running);
      next.run().ifPresent(running::add);
      all.put(backup.id(), next);
    }
    for (var backup : List.copyOf(all.values())) {
      var next = new VerifyRuns(this).begunIfDue(backup, running);
      next.run().filter(_ -> backup.run().isEmpty()).ifPresent(running::add);
      all.put(backup.id(), next);
    }
    return all.values().stream()
        .filter(backup -> !backup.equals(stored.get(backup.id())))
        .map(backup -> backup.withUpdatedAt(now))
        .toList();
  }

  private VolumeBackup withClock(VolumeBackup backup) {
    return backup.updatedAt().isAfter(now.plus(WRONG_CLOCK))
        ? new VerifyRuns(this)
            .rescheduled(backup.withUpdatedAt(now).withNextRun(backup.schedule().map(this::next)))
        : backup;
  }

  /// When the labels go, as with their stack, the repository stays known for a restore.
  private VolumeBackup withLabels(VolumeBackup backup, Optional<BackupOptions> labels) {
    if (labels.isEmpty()) {
      return backup.isFromLabels() ? unscheduled(backup).withIsFromLabels(false) : backup;
    }
    try {
      return backup.isFromLabels() && backup.plan().equals(Optional.of(labels.get().plan()))
          ? backup
          : planned(backup, BackupLabels.checked(labels.get())).withIsFromLabels(true);
    } catch (IllegalArgumentException e) {
      // An earlier version of skep stores labels without checking them.
      return unscheduled(backup).withIsFromLabels(true).withFailure(String.valueOf(e.getMessage()));
    }
  }

  private VolumeBackup withoutLostRun(VolumeBackup backup) {
    return backup
        .run()
        .filter(run ->
            facts
                .state()
                .node(run.source().nodeId())
                .filter(node -> node.status().state() != NodeState.DOWN)
                .isEmpty())
        .map(run -> ended(backup, run.failed("node %s went down".formatted(run.source().node()))))
        .orElse(backup);
  }

  private VolumeBackup begunIfFree(VolumeBackup backup, List<BackupRun> running) {
    try {
      var plan = backup.plan().orElseThrow();
      boolean isHeld = backup.retention().filter(BackupRetention::isHeld).isPresent();
      var run = run(backup.id(), isHeld ? plan.withKeep(new TreeMap<>()) : plan, true);
      boolean isPaused =
          run.source().volumes().stream().map(facts::homes).anyMatch(CopyFacts::isPaused)
              || run.source().volumes().stream()
                  .flatMap(facts.newer()::roundsOf)
                  .anyMatch(facts.newer()::seemsNewer);
      return isPaused || running.stream().anyMatch(other -> conflict(run, other))
          ? backup
          : backup.withRun(Optional.of(run)).withNextRun(backup.schedule().map(this::next));
    } catch (BackupObstacle e) {
      return backup.withFailure(String.valueOf(e.getMessage()));
    }
  }

  /// Whether two runs share a repository or a volume.
  public static boolean conflict(BackupRun one, BackupRun other) {
    var repository = one.plan().repository();
    boolean isSameNode = one.source().nodeId().equals(other.source().nodeId());
    return (repository.location().equals(other.plan().repository().location())
            && (isSameNode || !repository.isDirectory()))
        || (isSameNode
            && one.source().volumes().stream().anyMatch(other.source().volumes()::contains));
  }

  /// A new run.
  public BackupRun run(String volume, BackupPlan plan, boolean isPlanned) throws BackupObstacle {
    requireSecrets(facts.state(), plan.repository().secretNames());
    var source = new BackupSources(facts).find(volume, plan, true);
    var behind = memberBehind(volume);
    if (behind.isPresent()) {
      throw new BackupObstacle(
          behind.get().trouble().text() + ", so its data may be behind; back up another member");
    }
    return BackupRunBuilder.builder()
        .id(ids.get())
        .plan(plan)
        .isPlanned(isPlanned)
        .source(source)
        .startedAt(now)
        .build();
  }

  /// A run in which a client uses restic with the plan's repository.
  public BackupRun resticRun(String volume, BackupPlan plan, List<String> arguments)
      throws BackupObstacle {
    requireSecrets(facts.state(), plan.repository().secretNames());
    var source = new BackupSources(facts).find(volume, plan, false);
    return new BackupRun(
        ids.get(), plan, false, source, now, "", Optional.empty(), Optional.of(arguments));
  }

  /// The volume's member of a cluster, if another one may have newer data. It gets no backup,
  /// because a restore takes the newest snapshot of any member.
  private Optional<Member> memberBehind(String volume) {
    return facts
        .clusterOf(volume)
        .filter(cluster -> cluster.members().stream().anyMatch(Member::isHealthy))
        .flatMap(cluster -> cluster.memberWith(volume))
        .filter(member -> !member.isHealthy());
  }

  public static void requireSecrets(ClusterState state, Collection<String> names)
      throws BackupObstacle {
    for (var name : names) {
      if (!state.ids(Secret.KIND).containsKey(name)) {
        throw new BackupObstacle(
            "secret %1$s not found; create it with `skep secret create %1$s FILE`".formatted(name));
      }
    }
  }

  /// With another plan. A failure stays until a backup succeeds, or the schedule ends.
  public VolumeBackup planned(VolumeBackup backup, BackupPlan plan) {
    var changed = withEarlierBackup(backup, plan).withPlan(Optional.of(plan));
    if (backup.plan().filter(old -> old.method() != plan.method()).isPresent()) {
      changed = RetentionGuard.withNewBaseline(changed);
    }
    if (plan.schedule().isEmpty()) {
      return unscheduled(changed);
    }
    if (!VerifyRuns.schedule(changed).equals(VerifyRuns.schedule(backup))) {
      changed = new VerifyRuns(this).rescheduled(changed);
    }
    return plan.schedule().equals(backup.schedule())
        ? changed
        : changed.withNextRun(plan.schedule().map(this::next));
  }

  /// A backup on request counts as the first one of a plan that would have made the same.
  private static VolumeBackup withEarlierBackup(VolumeBackup backup, BackupPlan plan) {
    Predicate<BackupResult> fits =
        result ->
            result.isRestorableWith(Optional.of(plan))
                && result.isDump() == !plan.command().isEmpty()
                && result.destination().equals(plan.repository().location());
    return backup.lastBackup().filter(fits).isPresent()
            && backup.lastPlanned().filter(fits).isEmpty()
        ? backup.withLastPlanned(backup.lastBackup())
        : backup;
  }

  public static VolumeBackup unscheduled(VolumeBackup backup) {
    var unverified = VerifyRuns.unscheduled(backup);
    return unverified
        .withPlan(unverified.plan().map(plan -> plan.withSchedule(Optional.empty())))
        .withNextRun(Optional.empty())
        .withFailure("")
        .withFailures(0);
  }

  /// With the result of its run, and what its node reports of retention.
  public VolumeBackup ended(
      VolumeBackup backup, BackupResult result, Optional<BackupRetention> report) {
    return ended(report.map(it -> RetentionGuard.reported(backup, it)).orElse(backup), result);
  }

  /// With the result of its run.
  public VolumeBackup ended(VolumeBackup backup, BackupResult result) {
    if (backup.run().flatMap(BackupRun::restic).isPresent()) {
      return backup.withRun(Optional.empty());
    }
    if (backup.run().flatMap(BackupRun::verify).isPresent()) {
      return new VerifyRuns(this).ended(backup, result);
    }
    var good = Optional.of(result).filter(_ -> result.takenAt().isPresent());
    var ended =
        backup
            .withRun(Optional.empty())
            .withLastResult(Optional.of(result))
            .withLastBackup(good.or(backup::lastBackup));
    if (backup.run().filter(BackupRun::isPlanned).isEmpty()) {
      return ended;
    }
    ended = ended.withLastPlanned(good.or(backup::lastPlanned));
    if (backup.schedule().isEmpty()) {
      return ended;
    }
    int failures = good.isPresent() ? 0 : backup.failures() + 1;
    var retry = now.plus(RETRY_AFTER);
    boolean isRetried = failures > 0 && failures < ATTEMPTS_MAX;
    return ended
        .withFailure(result.error())
        .withFailures(failures)
        .withNextRun(
            backup.nextRun().map(next -> isRetried && retry.isBefore(next) ? retry : next));
  }

  /// Whether a run may create its repository. Once the plan has a backup there, a missing
  /// repository is an error: its disk may not be mounted.
  public static boolean mayCreateRepository(VolumeBackup backup, BackupRun run) {
    return !run.isPlanned()
        || backup
            .lastPlanned()
            .filter(last -> last.destination().equals(run.plan().repository().location()))
            .filter(last -> !last.isOnNode() || last.node().equals(run.source().node()))
            .isEmpty();
  }

  private Instant next(JobSchedule schedule) {
    return CronSchedule.parse(schedule.cron(), schedule.timeZone()).next(now);
  }
}
