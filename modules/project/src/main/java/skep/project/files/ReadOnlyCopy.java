package skep.project.files;

import java.nio.file.Path;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.project.files.LocalFiles.LocalFile;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.Utf8Paths;

/// The files of one read-only mount: listed at first, and read when its tree is needed.
final class ReadOnlyCopy {
  private static final TreeEntry EMPTY_FILE =
      new TreeEntry(
          EntryKind.FILE,
          0644,
          0,
          0,
          0,
          HexFormat.of().formatHex(FileTree.sha256().digest()),
          0,
          true);

  private final LocalFiles local;
  private final Path source;
  private final SortedMap<String, LocalFile> files = new TreeMap<>();

  /// Docker cannot create a mount point in a read-only mount, and what lies below one is hidden.
  private final SortedMap<String, TreeEntry> mountPoints = new TreeMap<>();

  /// Of a single file; empty for a directory.
  private final String name;

  /// @param others the paths in the container at which something is mounted
  /// @param isFileAt whether a single file is mounted at one of them
  ReadOnlyCopy(
      LocalFiles local,
      Path source,
      Path target,
      Collection<Path> others,
      Predicate<Path> isFileAt) {
    this.local = local;
    this.source = source;
    var file = local.find(source).filter(found -> found.kind() == EntryKind.FILE);
    this.name = file.isEmpty() ? "" : Utf8Paths.text(Objects.requireNonNull(source.getFileName()));
    if (file.isPresent()) {
      files.put(name, file.get());
      return;
    }
    for (var other : others) {
      if (other.startsWith(target) && !other.equals(target)) {
        mountPoints.put(
            Utf8Paths.text(target.relativize(other)),
            isFileAt.test(other) ? EMPTY_FILE : TreeEntry.NEW_DIRECTORY);
      }
    }
    list();
  }

  private void list() {
    var listing = local.list(source, this::isCopied, _ -> false);
    listing
        .files()
        .entrySet()
        .removeIf(each ->
            mountPoints.containsKey(each.getKey()) && each.getValue().kind() != EntryKind.LINK);
    local.requireComplete(source, listing, path -> !mountPoints.containsKey(path));
    mountPoints.replaceAll((path, assumed) ->
        local
            .find(source.resolve(Utf8Paths.of(path)))
            .filter(found -> found.kind() == EntryKind.FILE)
            .map(_ -> EMPTY_FILE)
            .orElse(assumed));
    files.putAll(listing.files());
  }

  private boolean isCopied(String path) {
    return !mountPoints.containsKey(FileTree.parent(path)) && !("/" + path).endsWith("/.git");
  }

  Path source() {
    return source;
  }

  /// None if the source does not exist.
  Collection<LocalFile> files() {
    return files.values();
  }

  /// Like [#tree], and marks the files that git does not track.
  FileTree markedTree(Predicate<String> includes, UnaryOperator<TreeEntry> change) {
    var git = GitFiles.untrackedIn(name.isEmpty() ? source : source.resolveSibling(""));
    var entries = new TreeMap<>(tree(includes, change).entries());
    entries
        .tailMap("", false)
        .replaceAll((path, it) -> it.withTracked(!(files.containsKey(path) && git.test(path))));
    return new FileTree(entries);
  }

  /// Adds the entries that the tree has room for. If the source is missing, their root is used too.
  FileTree with(FileTree tree, Map<String, TreeEntry> others) {
    var entries = new TreeMap<>(tree.entries());
    entries.compute("", (_, root) -> files.isEmpty() ? others.getOrDefault("", root) : root);
    others.forEach((path, entry) -> addIfAbsent(entries, path, entry));
    return new FileTree(entries);
  }

  FileTree tree(Predicate<String> includes, UnaryOperator<TreeEntry> change) {
    var entries = new TreeMap<String, TreeEntry>();
    entries.put("", TreeEntry.NEW_DIRECTORY);
    files.forEach((path, file) -> {
      if (path.equals(name) || includes.test(path)) {
        entries.put(path, change.apply(local.entry(file, true)));
      }
    });
    mountPoints.forEach((path, entry) -> addIfAbsent(entries, path, entry));
    return new FileTree(entries);
  }

  /// What a mount of one of its trees names below the directory of trees.
  String pathIn(FileTree tree) {
    return tree.id() + (name.isEmpty() ? "" : "/" + name);
  }

  /// @return whether a directory is at the path now
  private static boolean addIfAbsent(
      SortedMap<String, TreeEntry> entries, String path, TreeEntry entry) {
    if (!entries.containsKey(path)
        && addIfAbsent(entries, FileTree.parent(path), TreeEntry.NEW_DIRECTORY)) {
      entries.put(path, entry);
    }
    var present = entries.get(path);
    return present != null && present.kind() == EntryKind.DIRECTORY;
  }
}
