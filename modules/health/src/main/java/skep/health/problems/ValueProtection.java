package skep.health.problems;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.protocol.model.BackupInfo;
import skep.spec.ProjectData;

/// The part of [ProjectCheck] about the variables and secrets in a project's backups.
record ValueProtection(String project, List<Service> services, ProjectData data) {
  private static final String ALL = "the project's variables and secrets";

  /// Returns a gap if the project's backups lack variables or secrets. The result is empty if no
  /// planned backup has been made, because each volume's own line reports that.
  Optional<StatusEntry> gap() {
    var backups =
        data.items().stream()
            .filter(ProjectData.DataItem::needsBackup)
            .flatMap(item -> item.volume().flatMap(it -> it.backup()).stream())
            .filter(backup -> backup.plan().isPresent())
            .toList();
    var made =
        backups.stream()
            .flatMap(backup -> backup.last().filter(it -> it.takenAt().isPresent()).stream())
            .sorted(Comparator.comparing(it -> it.takenAt().orElseThrow()))
            .toList();
    var unsaved = made.reversed().stream().flatMap(it -> it.unsaved().stream()).findFirst();
    if (made.isEmpty() || unsaved.filter(List::isEmpty).isPresent()) {
      return Optional.empty();
    }
    if (backups.stream().anyMatch(this::isInProjectRepository)) {
      var next = "skep backup -p " + project;
      return gap(unsaved.map(it -> String.join("; ", it)).orElse(ALL), next);
    }
    var next =
        data.settings().isEmpty()
            ? "skep backup --setup --write -p " + project
            : "skep volume backup %s --schedule off".formatted(backups.getFirst().volume());
    return gap(ALL + ": a volume must follow x-skep-backup, not flags or labels of its own", next)
        .filter(_ -> services.stream().anyMatch(ValueProtection::hasValues));
  }

  private boolean isInProjectRepository(BackupInfo backup) {
    var location = backup.plan().orElseThrow().repository().location();
    return data.settings().stream().anyMatch(it -> it.options().location().equals(location));
  }

  /// Whether the service may use stored values. A spec does not show which of its variables are
  /// literals in the Compose file, so any variable counts.
  private static boolean hasValues(Service service) {
    var container = service.taskSpec().containerSpec();
    return service.labels().containsKey(ComposeLabels.SOURCE)
        && !(container.env().isEmpty() && container.files().isEmpty());
  }

  private static Optional<StatusEntry> gap(String what, String next) {
    return Optional.of(
        new StatusEntry(StatusTopic.DATA, "", StatusState.GAP, "the backups lack " + what, next));
  }
}
