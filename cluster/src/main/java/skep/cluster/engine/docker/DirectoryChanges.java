package skep.cluster.engine.docker;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.Optional;
import skep.base.Closeables;

/// Waits until a file in a directory may have been written. Where the directory cannot be watched,
/// as when the host's inotify instances are used up, it waits for a fixed time instead.
final class DirectoryChanges implements AutoCloseable {
  private final Optional<WatchService> watcher;
  private final Duration poll;

  DirectoryChanges(Path directory, Duration poll) {
    this.watcher = watch(directory);
    this.poll = poll;
  }

  private static Optional<WatchService> watch(Path directory) {
    Optional<WatchService> watcher = Optional.empty();
    try {
      watcher = Optional.of(directory.getFileSystem().newWatchService());
      directory.register(watcher.get(), ENTRY_CREATE, ENTRY_MODIFY);
      return watcher;
    } catch (IOException _) {
      watcher.ifPresent(Closeables::closeQuietly);
      return Optional.empty();
    }
  }

  /// Returns at once after a change since the last call.
  void await() throws InterruptedException {
    if (watcher.isEmpty()) {
      Thread.sleep(poll);
      return;
    }
    var key = watcher.get().take();
    key.pollEvents();
    key.reset();
  }

  @Override
  public void close() {
    watcher.ifPresent(Closeables::closeQuietly);
  }
}
