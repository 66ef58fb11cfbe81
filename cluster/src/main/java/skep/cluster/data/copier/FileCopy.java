package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import skep.base.Failures;
import skep.cluster.data.copier.ChildProcess.Guard;

/// Copies one file of the host, with its owner and mode, while its writers are frozen.
///
/// @param directory of the record of the freeze
record FileCopy(Path source, Path target, Path directory, Duration maxPause, Guard guard) {
  /// How long to look for an instant without a write lock. Some programs never release theirs.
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

  /// SQLite keeps its journal beside the mount, in the container. A copy from the middle of a
  /// commit could therefore not be rolled back, so this prefers an instant between two commits.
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

  private boolean copyFrozen(List<Path> cgroups, boolean heedsLock) throws IOException {
    try (var freeze = new Freeze(directory, cgroups, maxPause)) {
      freeze.await();
      if (heedsLock && isWriteLocked()) {
        return false;
      }
      copy(guard.and(freeze::requireTime));
      freeze.requireUnbroken();
      return true;
    }
  }

  /// Ignores the device, which differs from that of `stat` on btrfs.
  private boolean isWriteLocked() throws IOException {
    var lock =
        ".* (POSIX|OFDLCK) .* WRITE .*:%s .*".formatted(Files.getAttribute(source, "unix:ino"));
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
