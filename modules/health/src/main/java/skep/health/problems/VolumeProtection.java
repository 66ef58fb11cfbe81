package skep.health.problems;

import static skep.health.ProjectStatus.StatusState.FAILING;
import static skep.health.ProjectStatus.StatusState.GAP;
import static skep.health.ProjectStatus.StatusState.NOTE;
import static skep.health.ProjectStatus.StatusState.OK;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.health.BackupText;
import skep.health.DivergedText;
import skep.health.ProblemKind;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupVerification;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.StandbyInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData.DataCoverage;
import skep.spec.ProjectData.DataItem;
import skep.spec.ProjectData.DataKind;

/// The part of [ProjectCheck] about one volume. Its line has the ages first, then the place, then
/// the causes. State and command are those of the first of its worst findings. If a finding is also
/// a problem, [StatusSheet#explained] replaces the command with that problem's remedy.
final class VolumeProtection {
  private final VolumeInfo volume;
  private final String inspection;
  private final DataItem item;
  private final PathProtection paths;
  private final Instant now;
  private final List<String> ages = new ArrayList<>();
  private final List<String> causes = new ArrayList<>();
  private StatusState state = OK;
  private String next = "";

  private VolumeProtection(DataItem item, PathProtection paths, Instant now) {
    this.volume = item.volume().orElseThrow();
    this.inspection = "skep volume inspect --pretty " + volume.name();
    this.item = item;
    this.paths = paths;
    this.now = now;
  }

  /// @param item has a volume
  /// @param nodes how many the swarm has
  /// @param isCovered whether the backups of another member of its cluster stand for its own
  static StatusEntry of(
      DataItem item, PathProtection paths, int nodes, boolean isCovered, Instant now) {
    var check = new VolumeProtection(item, paths, now);
    var volume = check.volume;
    var inspection = check.inspection;
    if (!volume.problem().isEmpty()) {
      check.found(FAILING, volume.problem(), inspection);
    }
    DivergedText.trouble(volume).ifPresent(text -> check.found(FAILING, text, inspection));
    VolumeText.pause(volume).ifPresent(text -> check.found(GAP, text, inspection));
    VolumeText.leftovers(volume).ifPresent(text -> check.found(GAP, text, inspection));

    var exemption = check.exemption();
    boolean isPlanned = volume.backup().flatMap(BackupInfo::plan).isPresent();
    boolean isUnreachable = item.coverage() == DataCoverage.UNREACHABLE;
    boolean canProtect = exemption.isEmpty() && !isUnreachable;
    if (isCovered && canProtect && volume.backup().map(BackupInfo::failure).orElse("").isEmpty()) {
      check.found(NOTE, "the backups of another member cover it", "");
    } else if (canProtect || isPlanned) {
      check.backup();
    } else if (isUnreachable) {
      check.found(GAP, PathProtection.fix(item), paths.nextForUnreachable());
    } else {
      check.found(NOTE, exemption.orElseThrow(), "");
    }
    // The other members of a cluster are its copies.
    check.standby(canProtect && volume.cluster().isEmpty(), nodes);
    check.repository(canProtect && volume.cluster().isEmpty());
    StandbyText.runningMove(volume)
        .ifPresent(move -> check.found(NOTE, StandbyText.move(move, now), ""));

    boolean isFile = item.kind() == DataKind.FILE;
    var place = isFile ? paths.place(item) : VolumeText.location(volume);
    var text =
        Stream.concat(Stream.of(String.join(", ", check.ages), place), check.causes.stream())
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("; ", (isFile ? item.shown() : volume.name()) + ": ", ""));
    return new StatusEntry(StatusTopic.DATA, volume.name(), check.state, text, check.next);
  }

  /// Whether the backups of the item's volume leave nothing to do.
  static boolean isBackedUp(DataItem item, PathProtection paths, Instant now) {
    var check = new VolumeProtection(item, paths, now);
    check.backup();
    return !check.state.needsAttention();
  }

  /// @param cause empty if the ages or the place say it
  private void found(StatusState finding, String cause, String command) {
    causes.add(cause);
    if (finding.compareTo(state) > 0) {
      state = finding;
      next = command;
    }
  }

  /// Why the volume need not be protected; an empty text if its place says so.
  private Optional<String> exemption() {
    return switch (item.coverage()) {
      case SCRATCH, SYSTEM -> Optional.of("");
      case READ_ONLY -> Optional.of("the project only reads it");
      case EXCLUDED -> Optional.of(PathProtection.EXCLUDED);
      case SCHEDULED, INSIDE, UNSCHEDULED, UNREACHABLE -> Optional.empty();
    };
  }

  private void backup() {
    ages.add(VolumeText.backupAge(volume, now));
    var backup = volume.backup();
    var project = paths.project().name();
    var setup = "skep backup --setup --write -p " + project;

    var failure = backup.map(BackupInfo::failure).orElse("");
    if (!failure.isEmpty()) {
      found(FAILING, "the backup failed: " + failure, inspection);
    }
    var last = backup.flatMap(BackupInfo::last);
    boolean hasPlan = backup.flatMap(BackupInfo::plan).isPresent();
    if (last.flatMap(BackupResult::takenAt).isEmpty()) {
      // Only the first backup tells that another volume's plan covers this one.
      boolean isCovered = paths.data().settings().isPresent();
      found(GAP, "", hasPlan || isCovered ? "skep backup -p " + project : setup);
      return;
    }
    // `backup --setup` leaves a snapshot without a plan, and only a plan records verifications.
    if (!hasPlan && !last.get().snapshot().isEmpty() && paths.data().settings().isEmpty()) {
      found(
          GAP,
          "no schedule until the Compose file's %s is deployed".formatted(ProjectBackup.KEY),
          "skep up");
      return;
    }
    if (backup.flatMap(BackupInfo::plan).flatMap(BackupPlan::schedule).isEmpty()) {
      var key = settingKey("schedule");
      var cause = key.map("no schedule: set "::concat).orElse("no schedule");
      found(GAP, cause, key.isPresent() ? "skep up" : setup);
    } else if (isOverdue(backup.flatMap(BackupInfo::nextRun))) {
      found(GAP, "", inspection);
    }
    verification(backup.flatMap(BackupInfo::verification), "skep backup --verify -p " + project);
    for (var problem : BackupText.problems(volume, now)) {
      if (problem.kind() == ProblemKind.RETENTION_STOPPED) {
        found(GAP, problem.cause(), inspection);
      }
    }
  }

  /// A backup in a directory of the volume's own node is lost with that node.
  private void repository(boolean isNeeded) {
    var last = volume.backup().flatMap(BackupInfo::last).filter(BackupResult::isOnNode);
    if (last.isEmpty()) {
      return;
    }
    var node = last.get().node();
    boolean isElsewhere =
        volume.standby().flatMap(StandbyInfo::asOf).isPresent()
            || volume.copies(CopyRole.HOME).stream().anyMatch(home -> !home.node().equals(node));
    var place = "the backup is in a directory of " + node;
    if (isElsewhere || !isNeeded) {
      found(NOTE, place, "");
    } else if (volume.standby().isPresent()) {
      var cause = "every copy is on %s until the first standby copy is whole".formatted(node);
      found(GAP, cause, inspection);
    } else {
      var cause = "every copy is on %s, the backup too: ".formatted(node);
      var key = settingKey("repo");
      found(
          GAP,
          cause + key.map(it -> "set " + it + " to").orElse("use") + " an s3: or sftp: repository",
          key.isPresent()
              ? "skep up"
              : "skep volume backup %s --schedule CRON --repo URL --password-secret SECRET"
                  .formatted(volume.name()));
    }
  }

  /// Where the Compose file has a setting of the volume's backups; empty if flags have them.
  private Optional<String> settingKey(String name) {
    var data = paths.data();
    return data.uses().stream()
            .anyMatch(use -> use.volume().equals(volume.name()) && use.labels().isPresent())
        ? Optional.of(BackupOptions.LABEL_PREFIX + name)
        : data.settings().map(_ -> ProjectBackup.KEY + "." + name);
  }

  private void verification(Optional<BackupVerification> verification, String command) {
    var passed = verification.flatMap(BackupVerification::passedAt);
    var failure = verification.map(BackupVerification::failure).orElse("");
    ages.add(passed.map(at -> "verified " + StandbyText.age(at, now)).orElse("never verified"));
    if (!failure.isEmpty()) {
      found(FAILING, "the verification failed: " + failure, inspection);
    } else if (passed.isEmpty()) {
      found(GAP, "", command);
    } else if (isOverdue(verification.flatMap(BackupVerification::nextRun))) {
      found(GAP, "the verification is overdue", command);
    }
  }

  private boolean isOverdue(Optional<Instant> due) {
    return due.filter(at -> at.plus(BackupText.LATE_AFTER).isBefore(now)).isPresent();
  }

  private void standby(boolean isNeeded, int nodes) {
    if (volume.standby().isPresent()) {
      var standby = volume.standby().get();
      ages.addFirst(VolumeText.standbyAge(volume, now));
      if (!standby.error().isEmpty()) {
        found(GAP, "the standby copy fails: " + standby.error(), inspection);
      } else if (standby.isLate(now)) {
        boolean isAway = !standby.node().isEmpty() && !standby.nodeState().equals(CopyInfo.READY);
        found(GAP, isAway ? standby.node() + " is " + standby.nodeState() : "", inspection);
      } else if (standby.asOf().isEmpty()) {
        found(NOTE, "", "");
      }
    } else if (isNeeded) {
      if (nodes < 2) {
        found(NOTE, "no second node for a standby", "");
      } else if (volume.type() != VolumeType.LOCAL || item.kind() != DataKind.VOLUME) {
        found(NOTE, "it cannot have a standby", "");
      } else if (volume.copies().stream().noneMatch(CopyInfo::exists)) {
        found(NOTE, "", "");
      } else {
        ages.addFirst("no standby");
        found(GAP, "", "skep volume update --standby 5m " + volume.name());
      }
    }
  }
}
