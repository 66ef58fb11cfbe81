package skep.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.base.AtomicFile;
import skep.data.copier.ChildProcess.Guard;
import skep.text.ByteSize;

/// The durable steps of the store, and its free space. Tests make them fail.
class StoreDisk {
  private static final long RESERVE_BYTES_MAX = 2L << 30;

  /// Atomic and durable.
  void rename(Path from, Path to) throws IOException {
    AtomicFile.rename(from, to);
  }

  /// Writes out the file system that has `path`.
  void sync(Path path) throws IOException {
    ChildProcess.run(Guard.NONE, "sync", "-f", path.toString());
  }

  long freeBytes(Path path) {
    return path.toFile().getUsableSpace();
  }

  /// What copies leave free for the services: 5 % of the disk, at most 2 GiB.
  final long reserveBytes(Path path) {
    return Math.min(path.toFile().getTotalSpace() / 20, RESERVE_BYTES_MAX);
  }

  final void requireRoom(Path path, long bytes) throws IOException {
    long free = freeBytes(path);
    if (free - reserveBytes(path) < Math.max(0, bytes)) {
      throw new IOException(
          "not enough disk space for the copy: %s has %s free, and needs %s; free some space"
              .formatted(
                  path,
                  ByteSize.format(free),
                  bytes > 0
                      ? "%s and a reserve of %s"
                          .formatted(ByteSize.format(bytes), ByteSize.format(reserveBytes(path)))
                      : "a reserve of " + ByteSize.format(reserveBytes(path))));
    }
  }

  /// Atomic and durable.
  final void write(Path file, byte[] content) throws IOException {
    var draft = file.resolveSibling(file.getFileName() + ".tmp");
    Files.write(draft, content);
    AtomicFile.sync(draft);
    rename(draft, file);
  }
}
