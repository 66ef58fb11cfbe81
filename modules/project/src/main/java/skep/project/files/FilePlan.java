package skep.project.files;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.text.ByteSize;

/// What the file step has found and is going to do.
final class FilePlan {
  private static final int NAMES_SHOWN = 5;
  private static final int CONFLICTS_SHOWN = 20;

  /// The group of a Mac's users, whose ids start at 501.
  private static final int MAC_STAFF = 20;

  /// The trees that the new specs name, by id.
  final SortedMap<String, FileTree> trees = new TreeMap<>();

  /// Source, what it becomes, and what changes.
  final Set<List<String>> rows = new LinkedHashSet<>();

  final Set<String> warnings = new LinkedHashSet<>();

  /// Directories that get a new volume.
  final List<String> copiedOnce = new ArrayList<>();

  /// What to name after `--send` for the local changes that stay here.
  final List<String> unsent = new ArrayList<>();

  /// Sources of read-only mounts that keep deployed files which this checkout lacks.
  final Set<String> kept = new LinkedHashSet<>();

  /// Sources of read-only mounts that may lack untracked files, because their tree was unreadable.
  final Set<String> unknown = new LinkedHashSet<>();

  /// The untracked files of read-only mounts that are not generated, and whether each replaces a
  /// deployed untracked file without a `--send` for it.
  final SortedMap<String, Boolean> untracked = new TreeMap<>();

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

  /// Warns of what was found, and refuses conflicts.
  void report(PlanContext context, LocalFiles local, boolean keepsOwners) {
    if (keepsOwners) {
      warnOfMacOwners(local);
    }
    if (!local.outwardLinks().isEmpty()) {
      warnings.add(
          "links that leave the project are sent as links, without their targets: "
              + some(local.outwardLinks()));
    }
    if (!local.skipped().isEmpty()) {
      warnings.add("sockets, pipes and devices are not sent: " + some(local.skipped()));
    }
    warnings.forEach(warning -> context.warn("warning: " + warning));
    requireSafe();
    if (!kept.isEmpty()) {
      context.warn(
          "note: untracked files that this checkout lacks stay as deployed in %s; `%s` removes them"
              .formatted(some(kept), sendCommand(kept)));
    }
    if (!copiedOnce.isEmpty()) {
      context.warn(
          ("note: services use a copy of %s on their node; files that you put there later arrive"
                  + " if git tracks them, or with `skep up --send PATH`")
              .formatted(some(copiedOnce)));
    }
  }

  /// Refuses a plan that might remove untracked files, or that replaces what a service wrote.
  void requireSafe() {
    refuse(conflicts, "nothing was changed");
    if (!unknown.isEmpty()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "cannot read the deployed copy of %s, which may have untracked files that this checkout lacks"
              .formatted(some(unknown)),
          "try again, or deploy only what this checkout has with `%s`; nothing was changed"
              .formatted(sendCommand(unknown)));
    }
  }

  /// For a project that was copied from a Mac with its owners.
  private void warnOfMacOwners(LocalFiles local) {
    if (!trees.isEmpty() && !rows.isEmpty()) {
      local
          .find(local.project())
          .filter(root -> root.uid() / 100 == 5 && root.gid() == MAC_STAFF)
          .ifPresent(root ->
              warnings.add(
                  ("the files keep a Mac's owner, %d:%d, so other users may lack access;"
                          + " %s=container gives them to each container's user")
                      .formatted(root.uid(), root.gid(), ContainerUsers.VARIABLE)));
    }
  }

  static void refuse(List<String> conflicts, String outcome) {
    if (conflicts.isEmpty()) {
      return;
    }
    var lines = new ArrayList<>(conflicts.stream().limit(CONFLICTS_SHOWN).toList());
    if (conflicts.size() > CONFLICTS_SHOWN) {
      lines.add("and %d more".formatted(conflicts.size() - CONFLICTS_SHOWN));
    }
    throw new UserError(
        Exit.CONFLICT,
        "changed both here and by a service:\n  " + String.join("\n  ", lines),
        "undo the local change, or make both the same (`skep exec SERVICE cat FILE` shows the"
            + " service's), and run `skep up` again; "
            + outcome);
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
  static String sendCommand(Collection<String> paths) {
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
