package skep.core.volumes;

import java.util.Optional;
import java.util.TreeSet;
import skep.model.ContainerSpec.Mount;
import skep.model.Task;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;

/// Finds the tasks that use a host directory by another name than its volume's: through the volume
/// of a directory inside it, or through a bind mount. A restore does not stop them, and their node
/// would refuse to replace the files only after the volume's own tasks have stopped.
final class InnerMounts {
  private InnerMounts() {}

  /// Why the restore must not stop anything: the cause, a semicolon, and the way out.
  static Optional<String> obstacle(VolumeFacts facts, VolumeMove move) {
    var directories =
        move.volumes().keySet().stream()
            .flatMap(name -> InPlaceVolumes.hostDirectory(name).stream())
            .toList();
    if (move.cause() != MoveCause.RESTORE || directories.isEmpty()) {
      return Optional.empty();
    }
    var services = new TreeSet<String>();
    var paths = new TreeSet<String>();
    for (var task : facts.state().tasksOfNode(move.target().nodeId()).values()) {
      if (task.state().isTerminal() || isStoppedBy(facts, move, task)) {
        continue;
      }
      for (var mount : task.spec().containerSpec().mounts()) {
        var path = hostPath(mount);
        if (path.isPresent()
            && directories.stream().anyMatch(it -> DataMounts.isWithin(path.get(), it))) {
          services.add(task.serviceName());
          paths.add(path.get());
        }
      }
    }
    if (services.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "the restore would also replace %s, in use by %s; run `skep stop %3$s`, repeat the restore, then run `skep start %3$s`"
            .formatted(
                String.join(", ", paths), String.join(", ", services), String.join(" ", services)));
  }

  private static boolean isStoppedBy(VolumeFacts facts, VolumeMove move, Task task) {
    return move.volumes().keySet().stream().anyMatch(name -> facts.isMountedBy(task, name));
  }

  private static Optional<String> hostPath(Mount mount) {
    if (mount.type().equalsIgnoreCase("bind")) {
      return Optional.of(mount.source());
    }
    return ProjectMount.of(mount)
        .filter(ProjectMount::isHostDirectory)
        .map(it -> it.subpath().isEmpty() ? it.path() : it.path() + "/" + it.subpath());
  }
}
