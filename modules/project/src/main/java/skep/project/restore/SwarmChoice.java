package skep.project.restore;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserInterface;
import skep.health.SafeText;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// Chooses the swarm whose backups restore a project. Staging and production often share a
/// repository and a project's name, and their data must not be mixed.
///
/// @param describe a snapshot's time and swarm
public record SwarmChoice(UserInterface ui, Function<BackupSnapshot, String> describe) {
  /// @param snapshots of the project, oldest first
  /// @param wanted an ID or its beginning; empty: none was given
  /// @return empty without snapshots
  public Optional<String> among(List<BackupSnapshot> snapshots, String wanted) {
    var bySwarm = new LinkedHashMap<String, BackupSnapshot>();
    snapshots.forEach(each -> bySwarm.putLast(each.swarm(), each));
    if (wanted.isEmpty() && bySwarm.size() <= 1) {
      return bySwarm.keySet().stream().findFirst();
    }
    var id = wanted.isEmpty() ? asked(bySwarm.values()) : wanted;
    var found = bySwarm.keySet().stream().filter(swarm -> swarm.startsWith(id)).toList();
    if (found.size() != 1) {
      throw new UserError(
          Exit.NOT_FOUND,
          "%s whose ID begins with \"%s\" backed up this project"
              .formatted(found.isEmpty() ? "no swarm" : "several swarms", SafeText.line(id)),
          "without --restore-from, the command lists the swarms");
    }
    return Optional.of(found.getFirst());
  }

  private String asked(Collection<BackupSnapshot> newest) {
    ui.warn("Several swarms have backed up this project. Their newest snapshots:");
    newest.forEach(each -> ui.warn("  " + describe.apply(each)));
    var id = ui.canAsk() ? ui.chooseSwarm() : Optional.<String>empty();
    if (id.isEmpty()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "no swarm was chosen; nothing was restored or started",
          "name one with --restore-from ID");
    }
    return id.get();
  }
}
