package skep.cluster.node.process;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.ingress.table.IngressTable;
import skep.model.ModelJson;

/// The file with the last ingress table that this node served. It is not forced to disk, because it
/// is a copy of what the managers know.
///
/// Releases up to 0.10.0 added a suffix to the name if a port had host addresses. Such a file is
/// read until the next table is written.
record IngressFile(Path path) {
  private static final System.Logger LOG = System.getLogger(IngressFile.class.getName());

  /// Every release deleted the other names that it knew. So if several files exist, the plain name
  /// has the newest table, and then the first of these suffixes.
  private static final List<String> EARLIER_SUFFIXES = List.of(".host-ips", ".level-45");

  /// Passes the newest table to `serve`, unless there is none or its file is damaged.
  void read(Consumer<IngressTable> serve) {
    var file =
        Stream.concat(Stream.of(path), earlierPaths().stream()).filter(Files::exists).findFirst();
    if (file.isEmpty()) {
      return;
    }
    try {
      serve.accept(ModelJson.read(IngressTable.class, Files.readAllBytes(file.get())));
    } catch (IOException | IllegalArgumentException damaged) {
      LOG.log(Level.WARNING, "published ports wait for a manager: " + file.get(), damaged);
    }
  }

  /// Replaces the saved table. An empty table leaves no file.
  void write(IngressTable table) {
    try {
      if (!table.isEmpty()) {
        AtomicFile.at(path).permissionsByUmask().unsynced().write(ModelJson.bytes(table));
      }
      // Delete the oldest file first, so that a crash cannot uncover a stale table.
      for (var earlier : earlierPaths().reversed()) {
        Files.deleteIfExists(earlier);
      }
      if (table.isEmpty()) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "the table of published ports could not be saved: " + e);
    }
  }

  private List<Path> earlierPaths() {
    return EARLIER_SUFFIXES.stream()
        .map(it -> path.resolveSibling(path.getFileName() + it))
        .toList();
  }
}
