package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.base.AtomicFile;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.text.ByteSize;

/// The durable steps of the store, and its free space. Tests make them fail.
class StoreDisk {
  /// Atomic and durable.
  void rename(Path from, Path to) throws IOException {
    AtomicFile.rename(from, to);
  }

  /// The option with which cp shares a file's blocks, or fails.
  String reflinkOption() {
    return "--reflink=always";
  }

  /// Writes out the file system that has `path`.
  void sync(Path path) throws IOException {
    ChildProcess.run(Guard.NONE, "sync", "-f", path.toString());
  }

  DiskBudget budget(Path path) {
    return DiskBudget.of(path);
  }

  final void requireRoom(Path path, long bytes) throws IOException {
    var budget = budget(path).requireInodes(DiskUse.COPY, path, 0);
    if (budget.spareBytes(DiskUse.COPY) < Math.max(0, bytes)) {
      var reserve = ByteSize.format(budget.reserveBytes(DiskUse.COPY));
      throw new IOException(
          "%s: %s has %s free, and needs %s; free some space"
              .formatted(
                  VolumeCopier.NO_ROOM,
                  path,
                  ByteSize.format(budget.freeBytes()),
                  bytes > 0
                      ? "%s and a reserve of %s".formatted(ByteSize.format(bytes), reserve)
                      : "a reserve of " + reserve));
    }
  }

  final void requireInodes(Path path, long files) throws IOException {
    budget(path).requireInodes(DiskUse.COPY, path, files);
  }

  /// Atomic and durable.
  final void write(Path file, byte[] content) throws IOException {
    var draft = file.resolveSibling(file.getFileName() + ".tmp");
    Files.write(draft, content);
    AtomicFile.sync(draft);
    rename(draft, file);
  }
}
