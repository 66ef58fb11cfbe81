package skep.watch;

import static skep.view.ProjectStatus.StatusState.FAILING;
import static skep.view.ProjectStatus.StatusState.GAP;
import static skep.view.ProjectStatus.StatusState.NOTE;
import static skep.view.ProjectStatus.StatusState.OK;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.model.BackupInfo;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupVerification;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.VolumeType;
import skep.spec.ProjectBackup;
import skep.spec.ProjectVolume;
import skep.view.BackupText;
import skep.view.DivergedText;
import skep.view.ProblemKind;
import skep.view.ProjectStatus.StatusEntry;
import skep.view.ProjectStatus.StatusState;
import skep.view.ProjectStatus.StatusTopic;
import skep.view.StandbyText;
import skep.view.VolumeText;

/// The part of [ProjectCheck] about one volume. Its line has the ages first, then the place, then
/// the causes. State and command are those of the first of its worst findings.
final class VolumeProtection {
  private final VolumeInfo volume;
  private final List<Service> services;
  private final Instant now;
  private final List<String> ages = new ArrayList<>();
  private final List<String> causes = new ArrayList<>();
  private StatusState state = OK;
  private String next = "";

  private VolumeProtection(VolumeInfo volume, List<Service> services, Instant now) {
    this.volume = volume;
    this.services = services;
    this.now = now;
  }

  /// @param services of the project
  /// @param nodes how many the swarm has
  static StatusEntry of(VolumeInfo volume, List<Service> services, int nodes, Instant now) {
    var check = new VolumeProtection(volume, services, now);
    var inspection = "skep volume inspect --pretty " + volume.name();
    if (!volume.problem().isEmpty()) {
      check.found(FAILING, volume.problem(), inspection);
    }
    DivergedText.trouble(volume).ifPresent(text -> check.found(FAILING, text, inspection));
    VolumeText.leftovers(volume).ifPresent(text -> check.found(GAP, text, inspection));

    var exemption = check.exemption();
    boolean isPlanned = volume.backup().flatMap(BackupInfo::plan).isPresent();
    if (exemption.isEmpty() || isPlanned) {
      check.backup();
    } else {
      check.found(NOTE, exemption.get(), "");
    }
    check.standby(exemption.isEmpty(), nodes, inspection);
    StandbyText.runningMove(volume)
        .ifPresent(move -> check.found(NOTE, StandbyText.move(move, now), ""));

    var text =
        Stream.concat(
                Stream.of(String.join(", ", check.ages), VolumeText.location(volume)),
                check.causes.stream())
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("; ", volume.name() + ": ", ""));
    return new StatusEntry(StatusTopic.DATA, volume.name(), check.state, text, check.next);
  }

  /// @param cause empty if the ages or the place say it
  private void found(StatusState finding, String cause, String command) {
    causes.add(cause);
    if (finding.compareTo(state) > 0) {
      state = finding;
      next = command;
    }
  }

  /// Why the volume cannot or need not be protected; an empty text if its place says so.
  private Optional<String> exemption() {
    if (volume.type() == VolumeType.SCRATCH) {
      return Optional.of("");
    }
    if (volume.type() == VolumeType.SHARED
        || (volume.type() == VolumeType.PER_NODE
            && volume.copies().stream().filter(CopyInfo::exists).count() > 1)) {
      return Optional.of("skep cannot back that up");
    }
    var mounts = services.stream().flatMap(this::mounts).toList();
    if (!mounts.isEmpty() && mounts.stream().allMatch(Mount::readOnly)) {
      return Optional.of("the project only reads it");
    }
    for (var service : services) {
      var settings = ProjectBackup.of(service.labels());
      if (settings.isPresent() && mounts(service).anyMatch(settings.get()::excludes)) {
        return Optional.of("excluded from backups");
      }
    }
    return Optional.empty();
  }

  /// A source may be a template, such as `db-{{.Task.Slot}}`.
  private Stream<Mount> mounts(Service service) {
    return service.spec().taskTemplate().containerSpec().mounts().stream()
        .filter(mount -> volume.services().contains(service.name()))
        .filter(
            mount ->
                volume
                    .name()
                    .matches(
                        Stream.of(mount.source().split("\\{\\{.*?}}", -1))
                            .map(Pattern::quote)
                            .collect(Collectors.joining(".+"))));
  }

  private void backup() {
    ages.add(VolumeText.backupAge(volume, now));
    var backup = volume.backup();
    var project = services.getFirst().stack();
    var setup = "skep backup --setup --write -p " + project;
    var run = "skep backup -p %s %s".formatted(project, volume.name());
    var failure = backup.map(BackupInfo::failure).orElse("");
    if (!failure.isEmpty()) {
      found(FAILING, "the backup failed: " + failure, run);
    }
    var last = backup.flatMap(BackupInfo::last);
    boolean hasPlan = backup.flatMap(BackupInfo::plan).isPresent();
    if (last.flatMap(BackupResult::takenAt).isEmpty()) {
      // Only the first backup tells that another volume's plan covers this one.
      boolean isCovered =
          services.stream().anyMatch(service -> ProjectBackup.of(service.labels()).isPresent());
      found(GAP, "", hasPlan || isCovered ? "skep backup -p " + project : setup);
      return;
    }
    if (backup.flatMap(BackupInfo::plan).flatMap(BackupPlan::schedule).isEmpty()) {
      found(GAP, "no schedule", setup);
    } else if (isOverdue(backup.flatMap(BackupInfo::nextRun))) {
      found(GAP, "", run);
    }
    verification(backup.flatMap(BackupInfo::verification), "skep backup --verify -p " + project);
    for (var problem : BackupText.problems(volume, now)) {
      if (problem.kind() == ProblemKind.RETENTION_STOPPED) {
        found(GAP, problem.cause(), "skep volume inspect --pretty " + volume.name());
      }
    }
    if (last.get().isOnNode()) {
      found(NOTE, "the backup is in a directory of " + last.get().node(), "");
    }
  }

  private void verification(Optional<BackupVerification> verification, String command) {
    var passed = verification.flatMap(BackupVerification::passedAt);
    var failure = verification.map(BackupVerification::failure).orElse("");
    ages.add(passed.map(at -> "verified " + StandbyText.age(at, now)).orElse("never verified"));
    if (!failure.isEmpty()) {
      found(FAILING, "the verification failed: " + failure, command);
    } else if (passed.isEmpty()) {
      found(GAP, "", command);
    } else if (isOverdue(verification.flatMap(BackupVerification::nextRun))) {
      found(GAP, "the verification is overdue", command);
    }
  }

  private boolean isOverdue(Optional<Instant> due) {
    return due.filter(at -> at.plus(BackupText.LATE_AFTER).isBefore(now)).isPresent();
  }

  private void standby(boolean isNeeded, int nodes, String inspection) {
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
      } else if (volume.type() != VolumeType.LOCAL
          || volume.name().startsWith(ProjectVolume.IN_PLACE_PREFIX)) {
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
