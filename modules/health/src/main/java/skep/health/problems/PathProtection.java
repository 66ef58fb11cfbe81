package skep.health.problems;

import static skep.health.ProjectStatus.StatusState.GAP;
import static skep.health.ProjectStatus.StatusState.NOTE;

import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.StackHealth;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataCoverage;
import skep.spec.ProjectData.DataItem;

/// The part of [ProjectCheck] about data that has no volume, or that skep cannot back up.
record PathProtection(StackHealth project, ProjectData data) {
  static final String EXCLUDED = "excluded from backups";

  /// Empty for a socket, and for anything else that is no data.
  Optional<StatusEntry> line(DataItem item) {
    return switch (item.coverage()) {
      case UNREACHABLE ->
          Optional.of(entry(item, GAP, nextForUnreachable(), "no backup", place(item), fix(item)));
      case INSIDE ->
          Optional.of(entry(item, NOTE, "", "in the backups of " + item.holder().orElseThrow()));
      case EXCLUDED -> Optional.of(entry(item, NOTE, "", place(item), EXCLUDED));
      case SCHEDULED, UNSCHEDULED, SCRATCH, READ_ONLY, SYSTEM -> Optional.empty();
    };
  }

  /// The cause, and the edit of the Compose file that closes the gap.
  static String fix(DataItem item) {
    return "skep cannot back up %s: use a volume on one node, or back it up another way and list it under %s.%s"
        .formatted(item.kind().obstacle().orElseThrow(), ProjectBackup.KEY, ProjectBackup.EXCLUDE);
  }

  /// `--setup` comes first, because it also covers the data that skep can reach.
  String nextForUnreachable() {
    return data.settings().isEmpty() && !data.with(DataCoverage.UNSCHEDULED).isEmpty()
        ? "skep backup --setup --write -p " + project.name()
        : "skep up";
  }

  String place(DataItem item) {
    var nodes =
        project.services().stream()
            .filter(row -> item.services().contains(row.name()))
            .flatMap(row -> row.nodes().stream())
            .distinct()
            .sorted()
            .toList();
    return nodes.isEmpty() ? "" : "on " + String.join(", ", nodes);
  }

  private static StatusEntry entry(DataItem item, StatusState state, String next, String... parts) {
    var text =
        Stream.of(parts)
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("; ", item.shown() + ": ", ""));
    return new StatusEntry(StatusTopic.DATA, item.name(), state, text, next);
  }
}
