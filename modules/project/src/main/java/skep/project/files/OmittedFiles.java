package skep.project.files;

import static skep.protocol.tree.FileTree.EntryKind.DIRECTORY;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import skep.common.PlanContext;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;

/// Keeps the untracked files of a service's read-only mount if this checkout has no untracked file
/// under that mount. A checkout that has one replaces them all, so generated files do not pile up.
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
  FileTree completed(BindMount bind, ReadOnlyCopy copy, FileTree own) {
    var id = deployedPath(bind);
    boolean isChanged = ProjectMount.isTreeId(id) && !id.equals(own.id());
    if (isChanged && !local.isFile(copy.source()) && !hasUntrackedFile(own.entries())) {
      var tree = copy.with(own, keepable(id, copy.source()));
      if (hasUntrackedFile(tree.entries())) {
        plan.kept.add(local.display(copy.source()));
        return tree;
      }
    }
    return own;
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
    return entries.values().stream().anyMatch(it -> !it.isTracked() && it.kind() != DIRECTORY);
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
