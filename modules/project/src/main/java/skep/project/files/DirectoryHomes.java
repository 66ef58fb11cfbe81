package skep.project.files;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.core.volumes.InPlaceVolumes;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.Utf8Paths;

/// Finds the nodes that have the data of a host directory by its path, because its volume has one
/// name in place and another in a copied project. Pure.
///
/// A volume above the directory counts only if the directory has files on its node: a backup tool
/// that mounts `/srv` must not keep all projects in `/srv` from the other nodes.
record DirectoryHomes(SwarmFacts facts) {

  /// Data of a directory on one node.
  ///
  /// @param root the directory that the volume stands for
  /// @param shared the inner one of `root` and the directory that was asked for
  record DirectoryHome(VolumeInfo volume, CopyInfo copy, Path root, Path shared) {
    boolean isInPlace() {
      return InPlaceVolumes.isOne(volume.name());
    }

    /// By name, because a host that has joined again finds its volumes under a new id.
    boolean isOn(String node) {
      return copy.node().equals(node);
    }
  }

  /// The homes of the volumes that stand for the directory, or for one above or below it.
  List<DirectoryHome> of(Path directory) {
    return facts.volumes().stream()
        .flatMap(volume ->
            InPlaceVolumes.hostDirectory(volume.name())
                .map(Utf8Paths::of)
                .filter(root -> root.startsWith(directory) || directory.startsWith(root))
                .stream()
                .flatMap(root -> homes(volume, root, directory).stream()))
        .toList();
  }

  private List<DirectoryHome> homes(VolumeInfo volume, Path root, Path directory) {
    var shared = root.startsWith(directory) ? root : directory;
    return volume.copies(CopyRole.HOME).stream()
        .filter(copy -> copy.exists() && (shared.equals(root) || mayHave(copy, shared)))
        .map(copy -> new DirectoryHome(volume, copy, root, shared))
        .toList();
  }

  /// A node that has not responded may have files there.
  private boolean mayHave(CopyInfo copy, Path path) {
    return Optional.ofNullable(facts.sources().get(copy.nodeId()))
        .flatMap(sources -> sources.at(Utf8Paths.text(path)))
        .map(found -> found.exists() && !found.isEmpty())
        .orElse(true);
  }
}
