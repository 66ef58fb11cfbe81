package skep.project.restore;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserInterface;
import skep.health.SafeText;
import skep.model.BackupRetention;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.project.restore.RestorePlan.RestoreStep;
import skep.project.volume.SnapshotDoubt;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// Chooses the point in time to which a project returns: the snapshots of its data, and the secrets
/// that belong to them. Where the newest may be wrong it asks, unless the user has named a time.
///
/// @param at the time that the user has named
/// @param holds see [skep.project.volume.BackupClient#holdOn]
/// @param describe a snapshot's time and swarm
record RestorePoint(
    Optional<Instant> at,
    UserInterface ui,
    Function<BackupSnapshot, Optional<BackupRetention>> holds,
    Function<BackupSnapshot, String> describe) {

  /// @param all of one swarm, oldest first
  /// @param planner restores each volume from the last of the given snapshots
  RestorePlan plan(List<FoundSnapshot> all, Function<List<FoundSnapshot>, RestorePlan> planner) {
    var listed = all.stream().map(FoundSnapshot::snapshot).toList();
    var usable = new ArrayList<>(all);
    at.ifPresent(time -> usable.removeIf(found -> found.snapshot().takenAt().isAfter(time)));
    var newest = planner.apply(usable);
    if (!newest.obstacles().isEmpty()) {
      return newest;
    }
    for (var source : sources(newest)) {
      var volumes = volumesFrom(source, newest);
      var doubt = SnapshotDoubt.of(source, volumes.getFirst(), listed, holds.apply(source));
      if (doubt.isPresent() && at.isPresent()) {
        doubt.get().warn(ui);
      } else if (doubt.isPresent()) {
        var later = listed.subList(listed.indexOf(asked(doubt.get())) + 1, listed.size());
        usable.removeIf(found ->
            later.contains(found.snapshot())
                && found.snapshot().volumes().stream().anyMatch(volumes::contains));
      }
    }
    return planner.apply(usable);
  }

  private BackupSnapshot asked(SnapshotDoubt doubt) {
    var until = doubt.lastGood().map(_ -> doubt.goodUntil());
    return doubt
        .ask(ui, this::withVolumes)
        .orElseThrow(() -> notChosen(until, "the last good one"));
  }

  /// The time whose secrets belong to the plan's data.
  ///
  /// @param values those that the restore would take for a time, by their names for people
  Instant timeOfSecrets(
      RestorePlan plan,
      SecretHistory history,
      Function<Instant, SortedMap<String, Object>> values) {
    var sources = sources(plan);
    if (sources.isEmpty()) {
      return at.orElse(Instant.MAX);
    }
    var newest = sources.getLast();
    var taken = values.apply(newest.takenAt());
    var changed = new TreeSet<String>();
    for (var source : sources) {
      var others = new TreeMap<>(values.apply(source.takenAt()));
      others.entrySet().removeAll(taken.entrySet());
      changed.addAll(others.keySet());
    }
    if (changed.isEmpty()) {
      return newest.takenAt();
    }
    ui.warn(
        "warning: %s changed between the snapshots of the volumes"
            .formatted(SafeText.line(String.join(", ", changed))));
    if (at.isPresent()) {
      ui.warn("The values are those of the newest: " + withVolumes(newest));
      return newest.takenAt();
    }
    ui.warn("Choose the snapshot whose values are restored:");
    var until = history.unchangedUntil(sources.getFirst().takenAt());
    return ui.chooseSnapshot(sources, this::withVolumes)
        .orElseThrow(() -> notChosen(until, "everything from before the change"))
        .takenAt();
  }

  /// Oldest first.
  private static List<BackupSnapshot> sources(RestorePlan plan) {
    return plan.steps().stream()
        .map(step -> step.source().snapshot())
        .distinct()
        .sorted(Comparator.comparing(BackupSnapshot::takenAt))
        .toList();
  }

  /// Their names in the snapshot.
  private static List<String> volumesFrom(BackupSnapshot source, RestorePlan plan) {
    return plan.steps().stream()
        .filter(step -> step.source().snapshot().equals(source))
        .map(RestoreStep::names)
        .flatMap(names -> names.values().stream())
        .toList();
  }

  private String withVolumes(BackupSnapshot snapshot) {
    return SafeText.line(String.join(", ", snapshot.volumes())) + " of " + describe.apply(snapshot);
  }

  /// @param until the time that selects `earlier`
  private static UserError notChosen(Optional<Instant> until, String earlier) {
    var first =
        until.map(time ->
            "%s with --restore-at %s, or "
                .formatted(earlier, time.truncatedTo(ChronoUnit.SECONDS)));
    return new UserError(
        Exit.NEEDS_CONFIRMATION,
        "no snapshot was chosen; nothing was restored or started",
        "take " + first.orElse("") + "the newest with --restore-at 0s");
  }
}
