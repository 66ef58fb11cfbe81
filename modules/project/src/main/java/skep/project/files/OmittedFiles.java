package skep.project.files;

import static skep.protocol.tree.FileTree.EntryKind.DIRECTORY;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.common.PlanContext;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;

/// Keeps the untracked files of a service's read-only mount that this checkout lacks. A directory
/// that has only untracked files here counts as generated and is replaced whole, so that old output
/// of builds does not pile up.
///
/// The mount's tree records which files git did not track, so that fact follows a rollback.
record OmittedFiles(
    PlanContext context, LocalFiles local, SwarmFacts facts, FilePlan plan, UntrackedFiles sent) {

  /// Keeps the deployed mount of a single file that is omitted, and returns whether it did.
  boolean keepsFile(BindMount bind, Path source) {
    var path = deployedPath(bind);
    boolean isGone = path.contains("/") && !local.isFile(source) && !local.hasFiles(source);
    if (!isGone || !hasUntrackedFile(keepable(path, source))) {
      return false;
    }
    bind.service().put(MountJson.of("bind", ProjectMount.TREES + path, bind.target(), false));
    bind.service().reserve(bind.target(), true);
    plan.kept.add(local.display(source));
    return true;
  }

  /// Returns the local tree `own` together with the omitted files of a directory.
  ///
  /// @param earlier the same files in the form of an earlier release
  FileTree completed(BindMount bind, ReadOnlyCopy copy, FileTree own, FileTree earlier) {
    var path = deployedPath(bind);
    var id = path.split("/", 2)[0];
    boolean isFile = local.isFile(copy.source());
    boolean isChanged = !id.isEmpty() && !id.equals(own.id()) && !id.equals(earlier.id());
    var generated = isFile ? List.<String>of() : generatedDirectories(own);
    var deployed = new TreeMap<String, TreeEntry>();
    if (isChanged && isFile == path.contains("/") && !generated.contains("")) {
      deployed.putAll(keepable(id, isFile ? copy.source().resolveSibling("") : copy.source()));
    }
    Predicate<String> isGenerated =
        name -> generated.stream().anyMatch(it -> it.isEmpty() || name.startsWith(it + "/"));
    deployed.keySet().removeIf(isGenerated);
    own.entries()
        .forEach((name, entry) -> {
          if (isUntrackedFile(entry) && !isGenerated.test(name)) {
            var file = isFile ? copy.source() : copy.source().resolve(Utf8Paths.of(name));
            var old = deployed.get(name);
            plan.untracked.put(
                local.display(file),
                old != null && !old.content().equals(entry.content()) && !sent.covers(file));
          }
        });
    var tree = isFile || deployed.isEmpty() ? own : copy.with(own, deployed);
    if (tree.entries().values().stream().filter(OmittedFiles::isUntrackedFile).count()
        == own.entries().values().stream().filter(OmittedFiles::isUntrackedFile).count()) {
      return own;
    }
    plan.kept.add(local.display(copy.source()));
    return tree;
  }

  /// Returns the directories that have untracked files and no tracked one.
  private static List<String> generatedDirectories(FileTree tree) {
    var untracked = new TreeSet<String>();
    var tracked = new TreeSet<String>();
    tree.entries()
        .forEach((name, entry) -> {
          for (var path = name; entry.kind() != DIRECTORY && !path.isEmpty(); ) {
            path = FileTree.parent(path);
            (entry.isTracked() ? tracked : untracked).add(path);
          }
        });
    untracked.removeAll(tracked);
    return untracked.stream()
        .filter(it -> it.isEmpty() || !untracked.contains(FileTree.parent(it)))
        .toList();
  }

  private static boolean isUntrackedFile(TreeEntry entry) {
    return !entry.isTracked() && entry.kind() != DIRECTORY;
  }

  /// Returns the root and the untracked entries of a deployed tree, except those that `--send`
  /// names. If the source has no files and git cannot tell why, all entries count as untracked.
  private Map<String, TreeEntry> keepable(String path, Path source) {
    var tree = DeployedTrees.read(context, path.split("/", 2)[0]);
    if (tree.isEmpty() && !sent.covers(source)) {
      plan.unknown.add(local.display(source));
    }
    var entries = new TreeMap<>(tree.map(FileTree::entries).orElseGet(TreeMap::new));
    if (!local.hasFiles(source) && GitFiles.in(source).problem().isPresent()) {
      entries.replaceAll((name, entry) -> entry.withTracked(name.isEmpty()));
    }
    entries.entrySet().removeIf(it -> it.getValue().isTracked() && !it.getKey().isEmpty());
    entries.keySet().removeIf(name -> sent.covers(source.resolve(Utf8Paths.of(name))));
    return entries;
  }

  private static boolean hasUntrackedFile(Map<String, TreeEntry> entries) {
    return entries.values().stream().anyMatch(OmittedFiles::isUntrackedFile);
  }

  /// Returns `ID` or `ID/FILE` of the tree that is deployed at this target, or an empty string.
  private String deployedPath(BindMount bind) {
    return facts.mountsOf(bind.service().name()).stream()
        .filter(it -> Utf8Paths.of(it.target()).equals(bind.target()) && !ProjectMount.isSecret(it))
        .findFirst()
        .flatMap(ProjectMount::shippedPath)
        .orElse("");
  }
}
