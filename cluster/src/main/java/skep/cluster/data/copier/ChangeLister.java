package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.data.copier.ChildProcess.Guard;

/// Lists what has changed in a volume since the last pass, so that the next need not read the whole
/// tree. A list has the paths with an event, everything in a new or renamed directory, the files
/// that are open for writing, and all hard links of these.
///
/// A new or renamed directory had no watch, or one under another path. Memory maps and asynchronous
/// writes cause no event, and of several hard links only one name gets it.
///
/// After the thaw the sender walks the tree, and freezes again if the lists missed a change. A
/// change without an event goes unnoticed if that file changes again before the walk.
final class ChangeLister implements AutoCloseable {
  private final Path root;
  private final TreeWatch watch;

  /// A file that has changed later must have been in a list.
  private final FileTime start;

  /// The inodes of the files that were in a list or have hard links.
  private final Map<String, Long> inodes = new HashMap<>();

  /// The change time that an inode had in its last list.
  private final Map<Long, FileTime> listedTimes = new HashMap<>();

  /// For the next list, without an event.
  private final Set<String> pending = new HashSet<>();

  private Set<Long> open = Set.of();

  /// A pass over the whole tree must follow.
  ChangeLister(Path directory, Guard guard) throws IOException {
    root = directory.toRealPath();
    watch = new TreeWatch(root);
    try {
      watch.add(
          "",
          guard,
          (path, stat) -> {
            if (!stat.isDirectory() && stat.links() > 1 && inodes.size() < ChangeList.PATHS_MAX) {
              inodes.put(path, stat.inode());
            }
          });
    } catch (IOException e) {
      watch.close();
      throw e;
    }
    start = FileTime.from(Instant.now());
  }

  /// Empty if events were lost or too much has changed; this object is then of no more use.
  Optional<ChangeList> next(Guard guard) throws IOException {
    // In this order, a file that is closed meanwhile is among the open ones or has its event.
    var wanted = new HashSet<>(open);
    open = OpenFiles.writable();
    wanted.addAll(open);
    var events = watch.take();
    if (events.isEmpty()) {
      return Optional.empty();
    }
    var list = new Listing(guard, wanted);
    for (var event : new TreeMap<>(events.get()).entrySet()) {
      list.add(event.getKey(), event.getValue());
    }
    for (var path : pending) {
      list.add(path, false);
    }
    pending.clear();
    var others = new ArrayList<>(watch.pathsOf(wanted));
    inodes.entrySet().stream()
        .filter(each -> wanted.contains(each.getValue()))
        .forEach(each -> others.add(each.getKey()));
    for (var path : others) {
      list.add(path, false);
    }
    // One entry of the root brings the root's own attributes.
    try (var entries = Files.newDirectoryStream(root)) {
      var first = entries.iterator();
      if (first.hasNext()) {
        list.add("/" + RawPaths.name(first.next()), false);
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return Optional.of(new ChangeList(list.paths))
        .filter(_ -> list.paths.size() <= ChangeList.PATHS_MAX);
  }

  /// After a pass with errors.
  void repeat(ChangeList list) {
    pending.addAll(list.paths().keySet());
  }

  /// Reads the whole tree, and tells whether the lists had every file that changed before `end`.
  /// One that they lacked is in the next. inotify is silent about a hard link that was made,
  /// written and removed, and about the writes of other hosts.
  boolean hadAllUntil(Instant end, Guard guard) throws IOException {
    findMissed(root, "", FileTime.from(end), guard);
    return pending.isEmpty();
  }

  private void findMissed(Path directory, String path, FileTime end, Guard guard)
      throws IOException {
    FileStat.list(
        directory,
        guard,
        (entry, stat) -> {
          if (stat.isDirectory()) {
            findMissed(entry, path + "/" + RawPaths.name(entry), end, guard);
          } else if (stat.changed().compareTo(start) >= 0
              && stat.changed().compareTo(end) < 0
              && !stat.changed().equals(listedTimes.get(stat.inode()))) {
            pending.add(path + "/" + RawPaths.name(entry));
          }
        });
  }

  @Override
  public void close() {
    watch.close();
  }

  private final class Listing {
    private final SortedMap<String, Boolean> paths = new TreeMap<>();
    private final Guard guard;
    private final Set<Long> wanted;

    /// @param wanted gets the inodes whose other names belong in the list
    Listing(Guard guard, Set<Long> wanted) {
      this.guard = guard;
      this.wanted = wanted;
    }

    /// A path below something that is no directory any more is covered by the event of that.
    ///
    /// @param isTree whether a directory has got or lost this name
    void add(String path, boolean isTree) throws IOException {
      guard.check();
      if (path.isEmpty()
          || paths.containsKey(path)
          || !ChangeList.isRealDirectory(root, RawPaths.parent(path))) {
        return;
      }
      Optional.ofNullable(inodes.remove(path)).ifPresent(wanted::add);
      var stat = FileStat.of(RawPaths.resolve(root, path));
      if (stat.isEmpty()) {
        paths.put(path, true);
        // For its modification time.
        if (!RawPaths.parent(path).isEmpty()) {
          paths.putIfAbsent(RawPaths.parent(path), false);
        }
        return;
      }
      found(path, stat.get());
      if (isTree) {
        paths.put(path, true);
        watch.add(path, guard, this::found);
      }
    }

    /// Only a regular file's old content is of use to rsync.
    private void found(String path, FileStat stat) {
      if (paths.size() > ChangeList.PATHS_MAX) {
        return;
      }
      paths.put(path, !stat.isDirectory() && !stat.isRegular());
      if (!stat.isDirectory()) {
        inodes.put(path, stat.inode());
        listedTimes.put(stat.inode(), stat.changed());
        if (stat.links() > 1) {
          wanted.add(stat.inode());
        }
      }
    }
  }
}
