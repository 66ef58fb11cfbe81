package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.LongStream;
import skep.cluster.data.copier.ChildProcess.Guard;

/// Collects the inotify events of a tree's directories, and remembers the inodes of their files.
/// Paths are {@link RawPaths}. Thread-safe.
///
/// Below a renamed directory, events have the old path until {@link #add} has visited the new one.
final class TreeWatch implements AutoCloseable {
  /// The kernel queues 16,384 events by default.
  private static final Duration DRAIN_PERIOD = Duration.ofMillis(20);

  private final Path root;
  private final Inotify inotify = new Inotify();
  private final Map<Integer, WatchedDirectory> directories = new HashMap<>();
  private Map<String, Boolean> events = new HashMap<>();
  private boolean isLost;
  private boolean isClosed;

  /// About 30 bytes for each file.
  ///
  /// @param names of all but subdirectories, each followed by a slash
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record WatchedDirectory(String path, long[] inodes, String names) {}

  @FunctionalInterface
  interface PathAction {
    void accept(String path, FileStat stat) throws IOException;
  }

  TreeWatch(Path root) throws IOException {
    this.root = root;
    var _ = ChildProcess.thread(this::keepDraining);
  }

  private synchronized void keepDraining() {
    try {
      while (!isClosed) {
        inotify.drain(this::note);
        wait(DRAIN_PERIOD.toMillis());
      }
    } catch (InterruptedException e) {
      isLost = true;
    }
  }

  private void note(Inotify.Event event) {
    var directory = directories.get(event.watch());
    if (event.isLoss() || events.size() > ChangeList.PATHS_MAX) {
      isLost = true;
    } else if (event.endsWatch()) {
      directories.remove(event.watch());
    } else if (directory != null) {
      var path = directory.path() + (event.name().isEmpty() ? "" : "/" + event.name());
      events.merge(path, event.isOfTree(), Boolean::logicalOr);
    }
  }

  /// Watches a directory and those below it, each before it is read, and visits all their entries.
  void add(String path, Guard guard, PathAction action) throws IOException {
    var watch = watch(path);
    if (watch.isEmpty()) {
      return;
    }
    var inodes = LongStream.builder();
    var names = new StringBuilder();
    FileStat.list(
        RawPaths.resolve(root, path),
        guard,
        (entry, stat) -> {
          var name = RawPaths.name(entry);
          action.accept(path + "/" + name, stat);
          if (stat.isDirectory()) {
            add(path + "/" + name, guard, action);
          } else {
            inodes.add(stat.inode());
            names.append(name).append('/');
          }
        });
    var listed = new WatchedDirectory(path, inodes.build().toArray(), names.toString());
    synchronized (this) {
      directories.replace(watch.getAsInt(), listed);
    }
  }

  private synchronized OptionalInt watch(String path) throws IOException {
    var watch = inotify.watch(RawPaths.resolve(root, path));
    watch.ifPresent(it -> directories.put(it, new WatchedDirectory(path, new long[0], "")));
    return watch;
  }

  /// The paths with events since the last call, and whether a directory has got or lost that name.
  /// Empty if events were lost.
  synchronized Optional<Map<String, Boolean>> take() {
    inotify.drain(this::note);
    var taken = events;
    events = new HashMap<>();
    return isLost ? Optional.empty() : Optional.of(taken);
  }

  /// The paths that these inodes had when their directories were added.
  synchronized List<String> pathsOf(Set<Long> inodes) {
    var wanted = inodes.stream().mapToLong(Long::longValue).sorted().toArray();
    var paths = new ArrayList<String>();
    for (var directory : directories.values()) {
      int start = 0;
      for (long inode : directory.inodes()) {
        int end = directory.names().indexOf('/', start);
        if (Arrays.binarySearch(wanted, inode) >= 0) {
          paths.add(directory.path() + "/" + directory.names().substring(start, end));
        }
        start = end + 1;
      }
    }
    return paths;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    inotify.close();
  }
}
