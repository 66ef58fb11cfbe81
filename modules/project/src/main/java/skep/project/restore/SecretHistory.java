package skep.project.restore;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.protocol.model.ProjectSecrets;
import skep.spec.ProjectBackup;

/// The secrets, configs and variables that a project has had over time. Reads each snapshot at most
/// once. Not thread-safe.
final class SecretHistory {
  private final String stack;
  private final List<FoundSnapshot> snapshots;
  private final Function<FoundSnapshot, Optional<ProjectSecrets>> reader;
  private final Map<FoundSnapshot, Optional<ProjectSecrets>> read = new LinkedHashMap<>();

  /// @param all of one swarm, oldest first
  /// @param reader gives nothing for a snapshot that a crash has cut short
  SecretHistory(
      String stack,
      List<FoundSnapshot> all,
      Function<FoundSnapshot, Optional<ProjectSecrets>> reader) {
    var name = ProjectBackup.secretsName(stack);
    this.stack = stack;
    this.snapshots = all.stream().filter(it -> it.snapshot().volumes().contains(name)).toList();
    this.reader = reader;
  }

  /// The values that were current at `time`. Today's files may need names that did not exist yet,
  /// so those come from later snapshots. The names of kept volumes are always the newest.
  SavedValues at(Instant time) {
    var earlier = snapshots.stream().filter(it -> !storedAt(it).isAfter(time)).toList();
    var later = snapshots.subList(earlier.size(), snapshots.size());
    var values = new SavedValues(stack);
    for (var candidates : List.of(earlier.reversed(), later, later.reversed())) {
      candidates.stream()
          .filter(it -> read.computeIfAbsent(it, reader).isPresent())
          .findFirst()
          .ifPresent(
              it -> values.add(it.snapshot(), read.computeIfAbsent(it, reader).orElseThrow()));
    }
    return values;
  }

  /// The latest point in time that has the same values as `time`; empty if they never changed
  /// again.
  Optional<Instant> unchangedUntil(Instant time) {
    return snapshots.stream()
        .map(SecretHistory::storedAt)
        .filter(time::isBefore)
        .findFirst()
        .map(next -> next.minusSeconds(1));
  }

  /// A run stores the secrets just before its data, whose snapshot has only whole seconds.
  private static Instant storedAt(FoundSnapshot found) {
    return found.snapshot().takenAt().truncatedTo(ChronoUnit.SECONDS);
  }
}
