package skep.data.copier;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import skep.base.AtomicFile;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.data.copier.ChildProcess.Guard;
import skep.text.ByteSize;

/// The durable steps of the store, and its free space. Tests make them fail.
class StoreDisk {

  /// Fewer new files are not worth a check.
  private static final long CHECKED_FILES_MIN = 1_000;

  /// @param total 0 if the file system has no fixed number
  record Inodes(long free, long total) {}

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
    var budget = budget(path);
    if (budget.spareBytes(DiskUse.COPY) < Math.max(0, bytes)) {
      var reserve = ByteSize.format(budget.reserveBytes(DiskUse.COPY));
      throw new IOException(
          "not enough disk space for the copy: %s has %s free, and needs %s; free some space"
              .formatted(
                  path,
                  ByteSize.format(budget.freeBytes()),
                  bytes > 0
                      ? "%s and a reserve of %s".formatted(ByteSize.format(bytes), reserve)
                      : "a reserve of " + reserve));
    }
  }

  /// Java cannot read them.
  Inodes inodes(Path path) throws IOException {
    var command = List.of("stat", "-f", "-c", "%d %c", ".");
    try (var stat = new ChildProcess(command, path, Map.of(), Guard.NONE)) {
      var output = new String(stat.stdout().readAllBytes(), US_ASCII).strip();
      if (!output.matches("\\d{1,18} \\d{1,18}")) {
        return new Inodes(0, 0);
      }
      var fields = output.split(" ", -1);
      return new Inodes(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
    }
  }

  /// Small files use up the inodes before the space. Copies leave 5 % of them free.
  final void requireInodes(Path path, long files) throws IOException {
    if (files < CHECKED_FILES_MIN) {
      return;
    }
    var inodes = inodes(path);
    long reserve = inodes.total() / 20;
    if (inodes.total() > 0 && inodes.free() - reserve < files) {
      throw new IOException(
          "not enough inodes for the copy: %s has %d free, and needs %d and a reserve of %d; remove files, or enlarge the disk"
              .formatted(path, inodes.free(), files, reserve));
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
