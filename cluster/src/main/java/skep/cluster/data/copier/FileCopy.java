package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import skep.base.Failures;
import skep.cluster.data.copier.ChildProcess.Guard;

/// Copies one file of the host, with its owner and mode, while its writers are frozen.
///
/// @param directory of the record of the freeze
record FileCopy(Path source, Path target, Path directory, Duration maxPause, Guard guard) {
  /// How long to look for an instant without a lock. Some programs never release theirs.
  static final Duration LOCK_WAIT = Duration.ofSeconds(2);

  private static final Duration LOCK_POLL = Duration.ofMillis(10);
  private static final Path LOCKS = Path.of("/proc/locks");

  private static final byte[] SQLITE_MAGIC = "SQLite format 3\0".getBytes(US_ASCII);

  /// The offset of the write version in SQLite's header, which is 2 in WAL mode.
  private static final int SQLITE_WRITE_VERSION = 18;

  /// SQLite keeps its journal and WAL beside the mount, in the container. The file alone is whole
  /// only while nobody holds the locks that are named here.
  private enum Format {
    OTHER("WRITE"),
    SQLITE_JOURNAL("WRITE"),
    /// Each connection holds a read lock, and the last one to close merges the WAL into the file.
    SQLITE_WAL("(READ|WRITE)");

    final String locks;

    Format(String locks) {
      this.locks = locks;
    }
  }

  /// @throws IOException unless the source is a regular file
  long size() throws IOException {
    if (Files.notExists(source)) {
      throw new IOException(source + " is missing; `skep up --restore` brings it back");
    }
    if (!Files.isRegularFile(source)) {
      throw new IOException(
          source + " is not a regular file; restore it, or list it under x-skep-backup.exclude");
    }
    return Files.size(source);
  }

  /// Prefers an instant between two commits, and fails for a SQLite database that has none.
  void run(List<Path> cgroups) throws IOException {
    if (cgroups.isEmpty()) {
      copy(guard);
      return;
    }
    long deadline = System.nanoTime() + LOCK_WAIT.toNanos();
    while (!copyFrozen(cgroups, System.nanoTime() - deadline < 0)) {
      try {
        Thread.sleep(LOCK_POLL);
      } catch (InterruptedException e) {
        throw Failures.interrupted("the copy was cancelled");
      }
    }
  }

  private boolean copyFrozen(List<Path> cgroups, boolean mayWait) throws IOException {
    try (var freeze = new Freeze(directory, cgroups, maxPause)) {
      freeze.await();
      var format = format();
      if (isLocked(format)) {
        if (mayWait) {
          return false;
        }
        if (format != Format.OTHER) {
          throw new IOException(
              ("%s is a SQLite database whose %s is in its container, so a copy of the file would"
                      + " be incomplete; mount its directory, or list it under"
                      + " x-skep-backup.exclude")
                  .formatted(source, format == Format.SQLITE_WAL ? "WAL" : "journal"));
        }
      }
      copy(guard.and(freeze::requireTime));
      freeze.requireUnbroken();
      return true;
    }
  }

  private Format format() throws IOException {
    try (var file = Files.newInputStream(source)) {
      var header = file.readNBytes(SQLITE_WRITE_VERSION + 1);
      if (header.length <= SQLITE_WRITE_VERSION
          || !Arrays.equals(SQLITE_MAGIC, Arrays.copyOf(header, SQLITE_MAGIC.length))) {
        return Format.OTHER;
      }
      return header[SQLITE_WRITE_VERSION] == 2 ? Format.SQLITE_WAL : Format.SQLITE_JOURNAL;
    }
  }

  /// Ignores the device, which differs from that of `stat` on btrfs.
  private boolean isLocked(Format format) throws IOException {
    var inode = Files.getAttribute(source, "unix:ino");
    var lock = ".* (POSIX|OFDLCK) .* %s .*:%s .*".formatted(format.locks, inode);
    return Files.exists(LOCKS)
        && Files.readAllLines(LOCKS).stream().anyMatch(line -> line.matches(lock));
  }

  private void copy(Guard limit) throws IOException {
    var stamp = "unix:ino,size,ctime";
    var before = Files.readAttributes(source, stamp);
    ChildProcess.run(limit, "cp", "-pLT", "--reflink=auto", source.toString(), target.toString());
    if (!before.equals(Files.readAttributes(source, stamp))) {
      throw new IOException(
          "the copy was given up: a process that does not mount %s wrote it".formatted(source));
    }
  }
}
