package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.text.Failures;

/// Copies one file of the host, with its owner and mode, while its writers are frozen.
///
/// @param directory of the record of the freeze
record FileCopy(Path source, Path target, Path directory, Duration maxPause, Guard guard) {
  /// How long to look for an instant without a lock. Some programs never release theirs.
  static final Duration LOCK_WAIT = Duration.ofSeconds(2);

  private static final Duration LOCK_POLL = Duration.ofMillis(10);
  private static final Path LOCKS = Path.of("/proc/locks");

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

  /// Prefers an instant between two commits, and fails for a SQLite database with a journal that
  /// has none. Unlike a missing WAL, a commit in progress does not show in the copy.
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
      var log = sqliteLog();
      // Each connection in WAL mode holds a read lock, and the last one to close merges the WAL.
      if (isLocked(log.equals(Optional.of(SqliteLog.WAL)) ? "(READ|WRITE)" : "WRITE")) {
        if (mayWait) {
          return false;
        }
        if (log.equals(Optional.of(SqliteLog.JOURNAL))) {
          throw SqliteLog.JOURNAL.missing(source.toString());
        }
      }
      copy(guard.and(freeze::requireTime));
      freeze.requireUnbroken();
      return true;
    }
  }

  private Optional<SqliteLog> sqliteLog() throws IOException {
    try (var file = Files.newInputStream(source)) {
      return SqliteLog.of(file.readNBytes(SqliteLog.HEADER_BYTES));
    }
  }

  /// Ignores the device, which differs from that of `stat` on btrfs.
  private boolean isLocked(String kinds) throws IOException {
    var inode = Files.getAttribute(source, "unix:ino");
    var lock = ".* (POSIX|OFDLCK) .* %s .*:%s .*".formatted(kinds, inode);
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
