package skep.project.volume;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.common.UserInterface;
import skep.health.SafeText;
import skep.model.BackupRetention;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// A snapshot that is incomplete, or that retention distrusts because the data shrank or was
/// replaced before it was made. Every way to restore decides with this.
///
/// @param lastGood absent if the repository has no earlier snapshot of the volume
/// @param goodUntil the latest point in time that selects `lastGood`
public record SnapshotDoubt(
    BackupSnapshot snapshot, String reason, Optional<BackupSnapshot> lastGood, Instant goodUntil) {

  /// The swarm's hold covers snapshots without a tag, such as those of earlier versions. The tag
  /// outlasts the swarm, and the hold.
  ///
  /// @param all the repository's snapshots, oldest first
  /// @param hold of the plan that has made `snapshot`, if that is a plan of this swarm
  public static Optional<SnapshotDoubt> of(
      BackupSnapshot snapshot,
      String volume,
      List<BackupSnapshot> all,
      Optional<BackupRetention> hold) {
    int position = all.indexOf(snapshot);
    var held =
        hold.flatMap(BackupRetention::lastGood)
            .flatMap(id -> positionOf(id, all))
            .filter(good -> good < position);
    if (held.isEmpty() && snapshot.lastGood().isEmpty() && !snapshot.isIncomplete()) {
      return Optional.empty();
    }
    var good = held.or(() -> snapshot.lastGood().flatMap(id -> positionOf(id, all)));
    var lastGood = Optional.<BackupSnapshot>empty();
    var firstDoubted = snapshot;
    for (int i = position - 1; i >= 0 && lastGood.isEmpty(); i--) {
      var earlier = all.get(i);
      if (earlier.swarm().equals(snapshot.swarm()) && earlier.volumes().contains(volume)) {
        if (!earlier.isIncomplete()
            && (good.isPresent() ? i <= good.get() : earlier.lastGood().isEmpty())) {
          lastGood = Optional.of(earlier);
        } else {
          firstDoubted = earlier;
        }
      }
    }
    var reason =
        held.isPresent()
            ? hold.orElseThrow().hold()
            : snapshot
                .lastGood()
                .map(id -> "the data had shrunk or was replaced" + BackupRetention.SINCE + id)
                .orElse(
                    "it has a mounted file without its SQLite WAL, or only a link to the file; snapshots from before skep 0.7 were not checked for that");
    return Optional.of(
        new SnapshotDoubt(snapshot, reason, lastGood, firstDoubted.takenAt().minusSeconds(1)));
  }

  private static Optional<Integer> positionOf(String id, List<BackupSnapshot> all) {
    return all.stream().filter(each -> each.id().startsWith(id)).findFirst().map(all::indexOf);
  }

  /// For a snapshot that the user has named, by its ID or by a time.
  public void warn(UserInterface ui) {
    ui.warn(
        "warning: snapshot %s may lack data: %s"
            .formatted(shortId(snapshot), SafeText.line(reason)));
  }

  /// Offers the last good snapshot beside this one.
  ///
  /// @param describe a snapshot's time
  /// @return empty if nobody can be asked, or the user names neither
  public Optional<BackupSnapshot> ask(UserInterface ui, Function<BackupSnapshot, String> describe) {
    warn(ui);
    var offered = new ArrayList<BackupSnapshot>();
    lastGood.ifPresent(offered::add);
    offered.add(snapshot);
    return ui.chooseSnapshot(
        offered,
        each ->
            (each.equals(snapshot) ? "the newest:    " : "the last good: ") + describe.apply(each));
  }

  /// What a script adds to a command that has `--snapshot`.
  public String snapshotHint() {
    return lastGood
            .map(good -> "take the last good one with --snapshot %s, or ".formatted(shortId(good)))
            .orElse("take ")
        + "the newest with --snapshot "
        + shortId(snapshot);
  }

  private static String shortId(BackupSnapshot snapshot) {
    return BackupSnapshot.shortId(snapshot.id());
  }
}
