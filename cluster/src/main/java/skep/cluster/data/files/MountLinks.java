package skep.cluster.data.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import skep.core.volumes.SubpathBinds;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.Utf8Paths;

/// The Engine follows a symbolic link in the source of a bind mount on the host. These checks keep
/// such links from leading out of a project's files.
final class MountLinks {
  private MountLinks() {}

  static void requireInside(Path directory, String path) throws IOException {
    var source = directory;
    for (var name : Utf8Paths.of(path)) {
      source = source.resolve(name);
      if (!path.isEmpty()
          && Files.isSymbolicLink(source)
          && !(Files.exists(source) && source.toRealPath().startsWith(directory.toRealPath()))) {
        throw new IOException(path + " is a link that leaves the project's files");
      }
    }
  }

  /// For {@link SubpathBinds}: the leader tells by their paths which containers could replace a
  /// mounted part, and a link would make that wrong.
  static void requireNone(Path volume, List<String> path) throws IOException {
    var source = volume;
    for (var name : path) {
      source = source.resolve(Utf8Paths.of(name));
      if (Files.isSymbolicLink(source)) {
        throw new IOException(
            "%s passes a link, which needs Docker Engine %d; mount the link's target"
                .formatted(String.join("/", path), SubpathBinds.NATIVE_SINCE));
      }
    }
  }

  /// For {@link SubpathBinds}: an update must not put a link where a container has a bind mount.
  ///
  /// @param bindSources of all containers, also of ended ones
  static void requireUnmounted(Path volume, FileTree update, Supplier<Set<String>> bindSources)
      throws IOException {
    var links =
        update.entries().keySet().stream()
            .filter(path -> update.at(path).kind() == EntryKind.LINK)
            .toList();
    if (links.isEmpty()) {
      return;
    }
    var mounted =
        bindSources.get().stream()
            .map(source -> Utf8Paths.of(source).normalize())
            .filter(source -> source.startsWith(volume))
            .toList();
    for (var link : links) {
      var place = volume.resolve(Utf8Paths.of(link));
      if (mounted.stream().anyMatch(source -> source.startsWith(place))) {
        throw new IOException(
            "%s would become a link while a container mounts it; remove that container's service first"
                .formatted(link));
      }
    }
  }
}
