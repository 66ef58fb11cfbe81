package skep.cluster.data.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.SyncReport;

/// Brings project files into one volume. Each method can be repeated after a crash; the caller runs
/// one at a time.
///
/// What the volume has received is recorded in `skep-files`, beside the data like its marker. A
/// volume with data and without that record has an empty base, so nothing in it is replaced.
final class VolumeSync {
  private static final int BASE_ENTRIES_MAX = 10 * FileTree.ENTRIES_MAX;

  private final VolumeDirectory data;
  private final Path record;

  /// Becomes the data. While it exists, the record does not count.
  private final Path filling;

  private final Path staging;

  /// @param data the directory that containers see
  VolumeSync(Path data) {
    this.data = new VolumeDirectory(data);
    this.record = data.resolveSibling("skep-files");
    this.filling = data.resolveSibling("skep-filling");
    this.staging = data.resolveSibling("skep-staging");
  }

  boolean isWritable() {
    return Files.isWritable(record.resolveSibling("."));
  }

  boolean isFilled() throws IOException {
    return hasRecord() || !data.list("").isEmpty();
  }

  boolean has(String subpath) throws IOException {
    return subpath.isEmpty() || data.attributes(subpath).isPresent();
  }

  private boolean hasRecord() {
    return Files.exists(record) && Files.notExists(filling);
  }

  /// The last version that the volume has received; 0: none.
  long version() throws IOException {
    if (!hasRecord()) {
      return 0;
    }
    try (var in = new DataInputStream(Files.newInputStream(record))) {
      return in.readLong();
    }
  }

  private SortedMap<String, TreeEntry> base() throws IOException {
    if (!hasRecord()) {
      return new TreeMap<>();
    }
    try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(record)))) {
      in.readLong();
      return FileTree.readEntries(in, BASE_ENTRIES_MAX);
    }
  }

  private void save(long version, SortedMap<String, TreeEntry> base) throws IOException {
    AtomicFile.at(record)
        .fill(draft -> {
          try (var out =
              new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(draft)))) {
            out.writeLong(version);
            FileTree.write(base, out);
          }
        });
  }

  /// Changes nothing.
  SyncReport compare(FileTree wanted) throws IOException {
    if (!isFilled()) {
      return SyncReport.UNFILLED;
    }
    var plan = SyncPlan.of(base(), wanted, data);
    var seeded = new HashSet<Long>();
    plan.nextBase.forEach((path, entry) -> {
      if (!entry.isTracked() && entry.kind() != EntryKind.DIRECTORY) {
        seeded.addAll(SyncReport.fingerprints(path, entry));
      }
    });
    return new SyncReport(
        true,
        version(),
        List.copyOf(plan.changed),
        List.copyOf(plan.dropped),
        List.copyOf(plan.conflicts),
        seeded);
  }

  /// The comparison for a client that may not read the volume; empty unless `wanted` has exactly
  /// the tracked files that the volume received. It reads no data and names no file.
  Optional<SyncReport> confirm(FileTree wanted) throws IOException {
    if (!isFilled()) {
      return Optional.of(SyncReport.UNFILLED);
    }
    var received = base();
    received.values().removeIf(entry -> !entry.isTracked() || entry.kind() == EntryKind.DIRECTORY);
    var offered = new TreeMap<>(wanted.entries());
    offered.values().removeIf(entry -> entry.kind() == EntryKind.DIRECTORY);
    boolean isSame =
        received.keySet().equals(offered.keySet())
            && received.entrySet().stream()
                .allMatch(each -> each.getValue().hasContentOf(wanted.at(each.getKey())));
    return isSame
        ? Optional.of(new SyncReport(true, version(), List.of(), List.of(), List.of(), Set.of()))
        : Optional.empty();
  }

  /// Fills a new volume, wholly or not at all. The kernel refuses the last step if the volume is no
  /// longer empty.
  void fill(long version, FileTree seed, TreeWriter writer) throws IOException {
    Files.deleteIfExists(record);
    Directories.deleteTree(filling);
    var base = new TreeMap<>(seed.entries());
    base.values().removeIf(entry -> entry.kind() == EntryKind.UNTRACKED);
    // The root replaces the volume's directory, so an empty seed needs no space.
    writer.space().requireFor(base.tailMap("", false).values());
    try {
      writer.unpack(seed, filling);
    } catch (IOException e) {
      Directories.deleteTreeQuietly(filling);
      throw e;
    }
    save(version, base);
    AtomicFile.rename(filling, data.root());
  }

  /// @throws IOException if {@link #update} would not fit now
  void requireSpace(FileTree wanted, TreeSpace space) throws IOException {
    space.requireFor(SyncPlan.of(base(), wanted, data).writes.stream().map(wanted::at).toList());
  }

  /// Applies what does not conflict with a service's writes.
  ///
  /// @param mountedFile a path that containers mount on its own, and that keeps its inode
  /// @return the paths in conflict
  List<String> update(long version, FileTree wanted, String mountedFile, TreeWriter writer)
      throws IOException {
    if (Files.exists(filling)) {
      Files.deleteIfExists(record);
      Directories.deleteTree(filling);
    }
    var base = base();
    Directories.deleteTree(staging);
    Directories.createPrivate(staging);
    // Writing takes long, so it comes before the comparison that counts.
    var staged = new TreeMap<String, Path>();
    stage(SyncPlan.of(base, wanted, data), wanted, writer, staged);
    var plan = SyncPlan.of(base, wanted, data);
    stage(plan, wanted, writer, staged);
    for (var path : plan.deletions) {
      if (isStill(path, base)) {
        data.delete(path);
      }
    }
    staged.keySet().retainAll(plan.writes);
    for (var file : staged.entrySet()) {
      var path = file.getKey();
      var entry = wanted.at(path);
      var old = Optional.ofNullable(base.get(path));
      var found = data.find(path);
      if (found.isEmpty()) {
        data.moveIn(file.getValue(), path);
      } else if (found.get().kind() != EntryKind.DIRECTORY
          && (found.get().hasContentOf(entry)
              || old.filter(found.get()::hasContentOf).isPresent())) {
        boolean keepsMode = old.filter(was -> was.mode() == entry.mode()).isPresent();
        replace(path, file.getValue(), keepsMode, path.equals(mountedFile));
      } else if (entry.kind() != EntryKind.DIRECTORY) {
        plan.conflicts.add(path);
        plan.nextBase.compute(path, (_, _) -> old.orElse(null));
      }
    }
    save(version, plan.nextBase);
    Directories.deleteTree(staging);
    return List.copyOf(plan.conflicts);
  }

  private void stage(
      SyncPlan plan, FileTree wanted, TreeWriter writer, SortedMap<String, Path> staged)
      throws IOException {
    var paths = plan.writes.stream().filter(path -> !staged.containsKey(path)).toList();
    try {
      writer.space().requireFor(paths.stream().map(wanted::at).toList());
      for (var path : paths) {
        var file = staging.resolve(String.valueOf(staged.size()));
        writer.write(wanted.at(path), file);
        staged.put(path, file);
      }
    } catch (IOException e) {
      Directories.deleteTreeQuietly(staging);
      throw e;
    }
  }

  /// Other containers keep running, so each path is checked again right before it changes.
  private boolean isStill(String path, SortedMap<String, TreeEntry> base) throws IOException {
    var old = base.get(path);
    return old != null && data.find(path).filter(old::hasContentOf).isPresent();
  }

  /// Entrypoints often chown and chmod their files, and the new content keeps that.
  private void replace(String path, Path staged, boolean keepsMode, boolean keepsInode)
      throws IOException {
    var old = data.attributes(path).filter(PosixFileAttributes::isRegularFile);
    if (old.isPresent() && Files.isRegularFile(staged, NOFOLLOW_LINKS)) {
      var view = Files.getFileAttributeView(staged, PosixFileAttributeView.class);
      view.setOwner(old.get().owner());
      view.setGroup(old.get().group());
      if (keepsMode) {
        view.setPermissions(old.get().permissions());
      }
      if (keepsInode) {
        data.overwrite(staged, path);
        return;
      }
    }
    data.moveIn(staged, path);
  }

  /// Creates a missing mount source as Docker does, and refuses one that leads through a link.
  void provide(String subpath, TreeWriter writer) throws IOException {
    var path = "";
    for (var name : subpath.isEmpty() ? new String[0] : subpath.split("/", -1)) {
      path = FileTree.child(path, name);
      var found = data.attributes(path);
      if (found.isEmpty()) {
        Directories.deleteTree(staging);
        writer.write(TreeEntry.NEW_DIRECTORY, staging);
        data.moveIn(staging, path);
      } else if (found.get().isSymbolicLink()) {
        throw new IOException(path + " is a symbolic link in the volume, which is not mounted");
      }
    }
  }
}
