package skep.cluster.data.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;

/// The three-way comparison of what a volume received (the base), what it is to receive, and what
/// it has. A path is replaced or deleted only while it still has the base's content.
final class SyncPlan {
  /// Children come before their directory. A directory is deleted only if it is empty by then.
  final List<String> deletions = new ArrayList<>();

  /// Files and links, and the directories that they need; parents come first.
  final SortedSet<String> writes = new TreeSet<>();

  final SortedSet<String> changed = new TreeSet<>();
  final SortedSet<String> dropped = new TreeSet<>();
  final SortedSet<String> conflicts = new TreeSet<>();

  /// The base afterwards. A path in conflict keeps its entry, so the conflict stays visible.
  final SortedMap<String, TreeEntry> nextBase;

  private final SortedMap<String, TreeEntry> base;
  private final FileTree wanted;
  private final Present present;
  private final SortedSet<String> deleted = new TreeSet<>();

  /// What a volume has. Links are never followed.
  interface Present {
    /// Empty also if a parent is not a directory. Sockets and the like are {@link
    /// TreeEntry#UNTRACKED}.
    Optional<TreeEntry> find(String path) throws IOException;

    /// The names in a directory.
    List<String> list(String directory) throws IOException;
  }

  private SyncPlan(SortedMap<String, TreeEntry> base, FileTree wanted, Present present) {
    this.base = base;
    this.wanted = wanted;
    this.present = present;
    this.nextBase = new TreeMap<>(base);
  }

  static SyncPlan of(SortedMap<String, TreeEntry> base, FileTree wanted, Present present)
      throws IOException {
    var plan = new SyncPlan(base, wanted, present);
    for (var each : base.reversed().entrySet()) {
      if (each.getValue().isTracked() && !wanted.entries().containsKey(each.getKey())) {
        plan.drop(each.getKey(), each.getValue());
      }
    }
    for (var each : wanted.entries().entrySet()) {
      plan.want(each.getKey(), each.getValue());
    }
    return plan;
  }

  private void drop(String path, TreeEntry old) throws IOException {
    dropped.add(path);
    var found = present.find(path);
    if (old.kind() != EntryKind.DIRECTORY) {
      changed.add(path);
      if (found.isPresent() && !found.get().hasContentOf(old)) {
        conflicts.add(path);
        return;
      }
    }
    nextBase.remove(path);
    if (found.isPresent() && isRemovable(path, found.get(), old)) {
      delete(path);
    }
  }

  private void want(String path, TreeEntry entry) throws IOException {
    var old = base.get(path);
    if (entry.kind() == EntryKind.UNTRACKED) {
      if (old != null && old.isTracked()) {
        nextBase.put(path, old.withTracked(false));
      }
    } else if (entry.kind() == EntryKind.DIRECTORY) {
      // A file of the base in its place is dealt with when a child is written.
      nextBase.merge(path, entry, (was, now) -> was.kind() == EntryKind.DIRECTORY ? now : was);
    } else if (old != null && old.hasContentOf(entry) && old.mode() == entry.mode()) {
      nextBase.put(path, entry);
    } else {
      changed.add(path);
      if (write(path, entry)) {
        nextBase.put(path, entry);
      } else {
        conflicts.add(path);
      }
    }
  }

  /// @return false if something that a service wrote is in the way
  private boolean write(String path, TreeEntry entry) throws IOException {
    var old = base.get(path);
    var found = present.find(path);
    if (found.isEmpty()) {
      if (!makeDirectory(FileTree.parent(path))) {
        return false;
      }
    } else if (found.get().hasContentOf(entry)) {
      if (old == null || old.mode() == entry.mode() || found.get().mode() == entry.mode()) {
        return true;
      }
    } else if (old == null || !isRemovable(path, found.get(), old)) {
      return false;
    } else if (found.get().kind() == EntryKind.DIRECTORY) {
      delete(path);
    }
    writes.add(path);
    return true;
  }

  private boolean makeDirectory(String path) throws IOException {
    if (path.isEmpty() || writes.contains(path)) {
      return true;
    }
    var found = present.find(path);
    if (found.isEmpty()) {
      if (!makeDirectory(FileTree.parent(path))) {
        return false;
      }
    } else if (found.get().kind() == EntryKind.DIRECTORY) {
      return true;
    } else if (base.containsKey(path) && found.get().hasContentOf(base.get(path))) {
      delete(path);
    } else {
      return false;
    }
    writes.add(path);
    nextBase.put(path, wanted.at(path));
    return true;
  }

  private boolean isRemovable(String path, TreeEntry found, TreeEntry old) throws IOException {
    return found.hasContentOf(old)
        && (found.kind() != EntryKind.DIRECTORY
            || present.list(path).stream()
                .allMatch(name -> deleted.contains(FileTree.child(path, name))));
  }

  private void delete(String path) {
    deletions.add(path);
    deleted.add(path);
  }
}
