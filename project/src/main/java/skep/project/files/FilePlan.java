package skep.project.files;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.text.ByteSize;
import skep.text.ShellWords;
import skep.tree.FileTree;
import skep.tree.FileTree.EntryKind;

/// What the file step has found and is going to do.
final class FilePlan {
  private static final int NAMES_SHOWN = 5;

  /// The trees that the new specs name, by id.
  final SortedMap<String, FileTree> trees = new TreeMap<>();

  /// Source, what it becomes, and what changes.
  final Set<List<String>> rows = new LinkedHashSet<>();

  final Set<String> warnings = new LinkedHashSet<>();

  /// Directories that get a new volume.
  final List<String> copiedOnce = new ArrayList<>();

  /// What to name after `--send` for the local changes that stay here.
  final List<String> unsent = new ArrayList<>();

  /// Each is one line.
  final List<String> conflicts = new ArrayList<>();

  /// @return its id
  String add(FileTree tree) {
    var id = tree.id();
    trees.put(id, tree);
    return id;
  }

  void row(String source, String becomes, String detail) {
    rows.add(List.of(source, becomes, detail));
  }

  /// `3 files, 1.2KiB`.
  static String size(FileTree tree) {
    var files =
        tree.entries().values().stream()
            .filter(entry -> entry.kind() == EntryKind.FILE || entry.kind() == EntryKind.LINK)
            .toList();
    return files.isEmpty()
        ? "empty"
        : files(files.size())
            + ", "
            + ByteSize.format(files.stream().mapToLong(FileTree.TreeEntry::size).sum());
  }

  /// The command that sends the untracked files at these paths.
  static String sendCommand(List<String> paths) {
    return paths.stream()
        .map(path -> " --send " + ShellWords.quoted(path))
        .collect(Collectors.joining("", "skep up", ""));
  }

  static String files(int count) {
    return count + (count == 1 ? " file" : " files");
  }

  /// `a, b, c, d, e and 7 more`.
  static String some(Collection<String> names) {
    var shown = String.join(", ", names.stream().limit(NAMES_SHOWN).toList());
    return names.size() > NAMES_SHOWN
        ? "%s and %d more".formatted(shown, names.size() - NAMES_SHOWN)
        : shown;
  }
}
