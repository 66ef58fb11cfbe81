package skep.shell.files;

import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.model.ProjectMount;
import skep.shell.files.ServiceMounts.BindMount;
import skep.tree.FileTree;
import skep.tree.FileTree.EntryKind;
import skep.tree.FileTree.TreeEntry;
import skep.tree.Utf8Paths;

/// Turns read-only mounts of project files into mounts of a tree.
record ReadOnlyMounts(LocalFiles local, SwarmFacts facts, FilePlan plan) {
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

  /// @param isFileAt whether the service mounts a single file at a path of its container
  void ship(BindMount bind, Path source, Predicate<Path> isFileAt) {
    var entries = new TreeMap<String, TreeEntry>();
    entries.put("", TreeEntry.NEW_DIRECTORY);
    var found = local.find(source);
    var name = "";
    if (found.isEmpty()) {
      plan.warnings.add(
          "%s does not exist; %s gets an empty directory there, as with Docker"
              .formatted(local.display(source), bind.service().name()));
    }
    if (found.isPresent() && found.get().kind() == EntryKind.FILE) {
      name = Utf8Paths.text(Objects.requireNonNull(source.getFileName()));
      entries.put(name, withoutNeedlessOwner(local.entry(found.get(), true)));
    } else {
      addDirectory(bind, source, isFileAt, entries);
    }
    var tree = new FileTree(entries);
    var path = ProjectMount.TREES + plan.add(tree) + (name.isEmpty() ? "" : "/" + name);
    bind.service().put(ServiceMounts.mount("bind", path, bind.target(), false));
    if (facts.mountsOf(bind.service().name()).stream().noneMatch(m -> m.source().equals(path))) {
      plan.row(local.display(source), "read-only copy", FilePlan.size(tree));
    }
  }

  private void addDirectory(
      BindMount bind, Path source, Predicate<Path> isFileAt, SortedMap<String, TreeEntry> entries) {
    // Docker cannot create a mount point in a read-only mount, and what lies below one is hidden.
    var mountPoints = new TreeMap<String, TreeEntry>();
    for (var target : bind.service().targets()) {
      if (target.startsWith(bind.target()) && !target.equals(bind.target())) {
        mountPoints.put(
            Utf8Paths.text(bind.target().relativize(target)),
            isFileAt.test(target) ? EMPTY_FILE : TreeEntry.NEW_DIRECTORY);
      }
    }
    var listing =
        local.list(source, path -> !mountPoints.containsKey(FileTree.parent(path)), _ -> false);
    listing
        .files()
        .entrySet()
        .removeIf(
            each ->
                mountPoints.containsKey(each.getKey()) && each.getValue().kind() != EntryKind.LINK);
    local.requireComplete(source, listing, path -> !mountPoints.containsKey(path));
    mountPoints.replaceAll(
        (path, assumed) ->
            local
                .find(source.resolve(Utf8Paths.of(path)))
                .filter(found -> found.kind() == EntryKind.FILE)
                .map(_ -> EMPTY_FILE)
                .orElse(assumed));
    listing
        .files()
        .forEach((path, file) -> entries.put(path, withoutNeedlessOwner(local.entry(file, true))));
    mountPoints.forEach((path, entry) -> addIfAbsent(entries, path, entry));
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

  /// If everybody may read and execute what the owner may, the owner makes no difference, and two
  /// users' checkouts are the same version.
  private static TreeEntry withoutNeedlessOwner(TreeEntry entry) {
    int owners = (entry.mode() >> 6) & 05;
    return (entry.mode() & owners) == owners && ((entry.mode() >> 3) & owners) == owners
        ? new TreeEntry(entry.kind(), entry.mode(), 0, 0, entry.size(), entry.content(), 0, true)
        : entry;
  }
}
