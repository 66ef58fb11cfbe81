package skep.health;

import static skep.base.text.ShellWords.quoted;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy.Consent;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupVerification;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.VolumeBackup;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.text.ByteSize;

/// The backups of a volume in words, the same in every interface.
public final class BackupText {
  /// How long a due backup may wait, as behind another one to the same repository.
  public static final Duration LATE_AFTER = Duration.ofMinutes(30);

  private static final String BEFORE_RESUMPTION = "restore what is missing, if anything; then ";

  private BackupText() {}

  /// `3h ago`, `3h ago, FAILED`, `none yet`; empty for a volume without plan and backups.
  public static String last(VolumeInfo volume, Instant now) {
    return volume.backup().map(backup -> last(backup, now)).orElse("");
  }

  private static String last(BackupInfo backup, Instant now) {
    var age = backup.last().flatMap(BackupResult::takenAt).map(at -> ago(at, now));
    var state = hasFailed(backup) ? ", FAILED" : isLate(backup, now) ? ", LATE" : "";
    return age.orElse("none yet") + state + (hold(backup).isPresent() ? ", RETENTION STOPPED" : "");
  }

  /// `2d ago`, `2d ago, FAILED`, `none yet`; empty if its backups are not verified.
  public static String verified(VolumeInfo volume, Instant now) {
    return volume
        .backup()
        .flatMap(BackupInfo::verification)
        .map(it -> verified(it, now))
        .orElse("");
  }

  private static String verified(BackupVerification verification, Instant now) {
    return verification.passedAt().map(at -> ago(at, now)).orElse("none yet")
        + (verification.failure().isEmpty() ? "" : ", FAILED");
  }

  /// All that is wrong with the volume's own backups, their verification and their retention.
  public static List<Problem> problems(VolumeInfo volume, Instant now) {
    var name = volume.name();
    var own = volume.backup().filter(backup -> backup.volume().equals(name));
    var problems = new ArrayList<Problem>();
    trouble(volume, now)
        .ifPresent(text ->
            problems.add(
                problem(ProblemKind.BACKUP_FAILING, name, "", text, Advice.of(backUp(name)))));
    own.flatMap(BackupInfo::verification)
        .filter(verification -> !verification.failure().isEmpty())
        .map(verification -> "failed verification: " + verification.failure())
        .ifPresent(text ->
            problems.add(
                problem(
                    ProblemKind.VERIFICATION_FAILED,
                    name,
                    "/verify",
                    text,
                    Advice.of(verify(name)))));
    own.flatMap(BackupText::hold)
        .map(hold -> "removes no old snapshots: " + hold)
        .ifPresent(text ->
            problems.add(
                problem(
                    ProblemKind.RETENTION_STOPPED,
                    name,
                    "/retention",
                    text,
                    Advice.of(Remedy.byHand("", resumption(name)), resume(name)))));
    return problems;
  }

  /// Returns the advice for the failing backups of the swarm itself.
  ///
  /// @param fix the fix in the daemon's warning, if it has one
  public static Advice swarmAdvice(Optional<String> fix) {
    var name = VolumeBackup.OF_SWARM;
    return fix.map(text -> Advice.of(Remedy.byHand("", text), resume(name), backUp(name)))
        .orElse(Advice.of(backUp(name)));
  }

  private static Remedy backUp(String name) {
    return Remedy.of(
        StepKind.BACK_UP.of(name),
        "remove the cause, then back up now",
        command("", name),
        Consent.CONFIRM);
  }

  /// The remedy makes a new backup first, because the same snapshot would fail its verification
  /// again.
  private static Remedy verify(String name) {
    var command = "%s && skep volume verify %s".formatted(command("", name), quoted(name));
    return Remedy.of(
            StepKind.VERIFY.of(name),
            "remove the cause, then back up now and verify that backup",
            command,
            Consent.CONFIRM)
        .withNote(
            "That restores the new snapshot into scratch space, and checks it. New snapshots reuse damaged data, which `skep volume restic %s check --read-data` finds; repair that first."
                .formatted(quoted(name)));
  }

  private static Remedy resume(String name) {
    return Remedy.of(
            StepKind.RESUME_RETENTION.of(name),
            "resume retention",
            command(" --resume-retention", name),
            Consent.CONFIRM)
        .withLoss("Accepts the data as it is. Old snapshots are then removed again, for good.");
  }

  private static String command(String flag, String name) {
    return name.equals(VolumeBackup.OF_SWARM)
        ? "skep swarm backup" + flag
        : "skep volume backup%s %s".formatted(flag, quoted(name));
  }

  private static Problem problem(
      ProblemKind kind, String name, String idSuffix, String text, Advice advice) {
    return new Problem(
        kind,
        name + idSuffix,
        name,
        kind == ProblemKind.RETENTION_STOPPED ? Tone.WARNING : Tone.BAD,
        "backup " + text,
        "the backup of volume " + name + " " + text,
        List.of(),
        advice);
  }

  /// A hold matters only while the plan would remove snapshots.
  private static Optional<String> hold(BackupInfo backup) {
    return backup
        .retention()
        .filter(BackupRetention::isHeld)
        .filter(_ ->
            backup
                .plan()
                .filter(plan -> plan.schedule().isPresent() && !plan.keep().isEmpty())
                .isPresent())
        .map(BackupRetention::hold);
  }

  private static String resumption(String name) {
    return BEFORE_RESUMPTION + resume(name).command();
  }

  /// What is wrong with the volume's own scheduled backups, as the rest of a sentence that begins
  /// with "the backup of volume NAME".
  public static Optional<String> trouble(VolumeInfo volume, Instant now) {
    return volume
        .backup()
        .filter(backup -> backup.volume().equals(volume.name()))
        .flatMap(backup -> trouble(backup, now));
  }

  private static Optional<String> trouble(BackupInfo backup, Instant now) {
    if (hasFailed(backup)) {
      return Optional.of("failed: " + backup.failure());
    }
    var why = backup.runningSince().isPresent() ? ", and the one before it is still running" : "";
    return backup
        .nextRun()
        .filter(_ -> isLate(backup, now))
        .map(due -> "is late: it was due " + ago(due, now) + why);
  }

  /// What is wrong with the scheduled backups of the swarm's own state.
  public static Optional<String> swarmWarning(VolumeBackup backup, Instant now) {
    var info = ofSwarm(backup);
    return trouble(info, now)
        .or(() ->
            hold(info)
                .map(
                    "removes no old snapshots: %s; `skep swarm backup --resume-retention` accepts that"
                        ::formatted))
        .map(text -> "the backup of the swarm " + text);
  }

  /// What ends the [#swarmWarning]; empty if another backup does.
  public static Optional<String> swarmFix(VolumeBackup backup, Instant now) {
    return trouble(ofSwarm(backup), now).isPresent()
        ? Optional.empty()
        : Optional.of(resumption(VolumeBackup.OF_SWARM));
  }

  private static BackupInfo ofSwarm(VolumeBackup backup) {
    return new BackupInfo(
        backup.lastBackup(),
        backup.id(),
        backup.plan(),
        backup.nextRun(),
        backup.run().map(VolumeBackup.BackupRun::startedAt),
        backup.failure(),
        backup.retention(),
        Optional.empty());
  }

  static boolean hasFailed(BackupInfo backup) {
    return !backup.failure().isEmpty();
  }

  static boolean isLate(BackupInfo backup, Instant now) {
    return backup.nextRun().filter(due -> due.plus(LATE_AFTER).isBefore(now)).isPresent();
  }

  /// `s3:host/bucket`, `/mnt/backups on n2`, `file db.tar`
  public static String destination(BackupResult result) {
    if (result.snapshot().isEmpty()) {
      return "file " + result.destination();
    }
    return result.destination() + (result.isOnNode() ? " on " + result.node() : "");
  }

  /// `snapshot 1a2b3c4d of pgdata, wal (41MiB) in s3:host/bucket`
  public static String summary(BackupResult result) {
    return "%s%s %s (%s) in %s"
        .formatted(
            result.snapshot().isEmpty() ? "" : "snapshot " + result.snapshot() + ": ",
            result.isDump() ? "dump of" : "files of",
            String.join(", ", result.volumes()),
            ByteSize.format(result.sizeBytes()),
            destination(result));
  }

  /// The lines about backups in a volume's description.
  public static List<String> description(VolumeInfo volume, Instant now) {
    var lines = new ArrayList<String>();
    volume.backup().ifPresent(backup -> describe(volume.name(), backup, now, lines));
    return lines;
  }

  private static void describe(String name, BackupInfo backup, Instant now, List<String> lines) {
    lines.add("Backup:   " + last(backup, now));
    backup.last().ifPresent(last -> lines.add("    " + summary(last)));
    backup.runningSince().ifPresent(since -> lines.add("    one began " + ago(since, now)));
    var owner = backup.volume().equals(name) ? "" : " (with volume " + backup.volume() + ")";
    backup.plan().ifPresent(plan -> lines.add("    " + plan(plan, backup.nextRun()) + owner));
    trouble(backup, now).ifPresent(text -> lines.add("    the scheduled backup " + text));
    backup
        .retention()
        .map(BackupRetention::removed)
        .filter(removed -> !removed.isEmpty())
        .ifPresent(
            removed -> lines.add("    retention last removed " + String.join(", ", removed)));
    hold(backup)
        .ifPresent(hold ->
            lines.addAll(
                List.of(
                    "    retention is stopped: " + hold, "    " + resumption(backup.volume()))));
    backup.verification().ifPresent(it -> describe(it, backup, now, lines));
  }

  private static void describe(
      BackupVerification verification, BackupInfo backup, Instant now, List<String> lines) {
    lines.add("Verified: " + verified(verification, now));
    if (!verification.failure().isEmpty()) {
      lines.add("    " + verification.failure());
    } else {
      verification
          .lastResult()
          .filter(last -> last.error().isEmpty())
          .ifPresent(last -> lines.add("    " + summary(last)));
    }
    backup
        .plan()
        .flatMap(BackupPlan::verify)
        .ifPresent(plan -> lines.add("    " + plan(plan, verification.nextRun())));
  }

  /// `at '@weekly', next 2026-01-04 00:00 UTC, with the command: ./check`
  public static String plan(VerifyPlan plan, Optional<Instant> nextRun) {
    var when =
        plan.schedule()
            .flatMap(schedule ->
                nextRun.map(next ->
                    "at '%s', next %s %s"
                        .formatted(
                            schedule.cron(),
                            ScheduleText.time(schedule.timeZone(), next),
                            schedule.timeZone())));
    return when.orElse("on request")
        + (plan.command().isEmpty() ? "" : ", with the command: " + SafeText.line(plan.command()));
  }

  /// `to s3:host/bucket at '0 3 * * *', next 2026-01-03 03:00 UTC, keeps daily=7`
  public static String plan(BackupPlan plan, Optional<Instant> nextRun) {
    var text = "to " + plan.repository().location();
    if (plan.schedule().isEmpty() || nextRun.isEmpty()) {
      return text + " on request";
    }
    var zone = plan.schedule().get().timeZone();
    return "%s at '%s', next %s %s, keeps %s"
        .formatted(
            text,
            plan.schedule().get().cron(),
            ScheduleText.time(zone, nextRun.get()),
            zone,
            plan.keep().isEmpty() ? "all" : VolumeText.pairs(plan.keep()));
  }

  public static String ago(Instant at, Instant now) {
    var age = Duration.between(at, now);
    return age.toSeconds() < 1 ? "just now" : QuorumText.age(age) + " ago";
  }
}
