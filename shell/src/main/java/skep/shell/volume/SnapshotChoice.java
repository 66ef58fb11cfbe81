package skep.shell.volume;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.BackupRetention;
import skep.project.volume.SnapshotDoubt;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.shell.command.ConsoleInterface;
import skep.shell.terminal.Console;

/// Chooses the snapshot to restore. Staging and production often share a repository and their
/// volumes' names, so "the newest" is a choice only while one swarm has made all of them, and
/// retention trusts it.
///
/// @param volume its name in the repository
/// @param describe a snapshot's time, size and swarm
/// @param holds see [skep.project.volume.BackupClient#holdOn]
public record SnapshotChoice(
    String volume,
    Console console,
    Function<BackupSnapshot, String> describe,
    Function<BackupSnapshot, Optional<BackupRetention>> holds) {

  /// @param all the repository's snapshots, oldest first
  /// @param wanted an ID, its beginning or `latest`
  BackupSnapshot among(List<BackupSnapshot> all, Optional<String> wanted) {
    var own = all.stream().filter(each -> each.volumes().contains(volume)).toList();
    var id = wanted.filter(it -> !it.equals("latest"));
    return confirmed(
        id.map(it -> withId(own, it)).orElseGet(() -> newest(own)), all, id.isPresent());
  }

  /// `snapshot`, or the last good one if retention distrusts it and the user prefers that.
  ///
  /// @param isNamed whether the user has given its ID, and so gets only a warning
  public BackupSnapshot confirmed(
      BackupSnapshot snapshot, List<BackupSnapshot> all, boolean isNamed) {
    var ui = new ConsoleInterface(console);
    var doubt = SnapshotDoubt.of(snapshot, volume, all, holds.apply(snapshot));
    if (doubt.isEmpty() || isNamed) {
      doubt.ifPresent(it -> it.warn(ui));
      return snapshot;
    }
    return doubt.get().ask(ui, describe).orElseThrow(() -> notChosen(doubt.get().snapshotHint()));
  }

  private static UserError notChosen(String hint) {
    return new UserError(
        Exit.NEEDS_CONFIRMATION, "no snapshot was chosen; nothing was changed", hint);
  }

  private BackupSnapshot withId(List<BackupSnapshot> own, String id) {
    var found = own.stream().filter(each -> !id.isEmpty() && each.id().startsWith(id)).toList();
    if (found.size() != 1) {
      throw notFound(
          "the repository has %s of volume %s whose ID begins with \"%s\""
              .formatted(found.isEmpty() ? "no snapshot" : "several snapshots", volume, id));
    }
    return found.getFirst();
  }

  private BackupSnapshot newest(List<BackupSnapshot> own) {
    if (own.isEmpty()) {
      throw notFound("the repository has no snapshot of volume " + volume);
    }
    var bySwarm = new LinkedHashMap<String, BackupSnapshot>();
    own.forEach(each -> bySwarm.putLast(each.swarm(), each));
    if (bySwarm.size() == 1) {
      return own.getLast();
    }
    console.warn(
        "Several swarms have backed up a volume %s. Their newest snapshots:".formatted(volume));
    for (var each : bySwarm.values()) {
      console.warn("  " + BackupSnapshot.shortId(each.id()) + "  " + describe.apply(each));
    }
    var id =
        console.keyboard().isAttended()
            ? console.keyboard().line("ID of the snapshot to restore: ").strip()
            : "";
    if (id.isEmpty()) {
      throw notChosen("name one with --snapshot ID");
    }
    return withId(own, id);
  }

  private UserError notFound(String message) {
    return new UserError(
        Exit.NOT_FOUND, message, "see `skep volume snapshots --all %s`".formatted(volume));
  }
}
