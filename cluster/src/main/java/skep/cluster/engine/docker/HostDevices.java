package skep.cluster.engine.docker;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.TreeSet;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DevicePaths;

/// Lists the host's devices for the node's description.
final class HostDevices {
  private HostDevices() {}

  /// Directories and links count, as in `devices: [/dev/dri]`.
  ///
  /// @param directory the host's `/dev`
  /// @return sorted; empty if the list would be incomplete
  static List<String> list(Path directory) {
    var found = new TreeSet<String>();
    try {
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
              return path.equals(directory) || add(path)
                  ? FileVisitResult.CONTINUE
                  : FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
              add(path);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path path, IOException error)
                throws IOException {
              if (Files.exists(path) && DevicePaths.isListed(name(path))) {
                throw error;
              }
              return FileVisitResult.CONTINUE;
            }

            private boolean add(Path path) {
              return DevicePaths.isListed(name(path)) && found.add(name(path));
            }

            private String name(Path path) {
              return "/dev/" + Utf8Paths.text(directory.relativize(path));
            }
          });
    } catch (IOException _) {
      return List.of();
    }
    return found.size() <= DevicePaths.COUNT_MAX ? List.copyOf(found) : List.of();
  }
}
