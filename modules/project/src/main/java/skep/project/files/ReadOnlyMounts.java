package skep.project.files;

import java.util.List;
import skep.project.files.FileAccess.Owner;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.spec.ProjectMount;

/// Turns read-only mounts of project files into mounts of a tree.
record ReadOnlyMounts(
    LocalFiles local, SwarmFacts facts, FilePlan plan, ContainerUsers users, OmittedFiles omitted) {

  void ship(BindMount bind, ReadOnlyCopy copy) {
    var source = copy.source();
    var service = bind.service();
    var access =
        copy.files().stream().allMatch(file -> FileAccess.isPublic(file.mode()))
            ? FileAccess.KEPT
            : users.access(List.of(service));
    var own =
        copy.markedTree(path -> !LocalFiles.isFinderFile(path), entry -> shipped(entry, access));
    var earlier = copy.tree(_ -> true, entry -> shipped(entry, FileAccess.KEPT));
    var tree = omitted.completed(bind, copy, own, earlier);
    if (copy.files().isEmpty() && tree.equals(own) && plan.unknown.isEmpty()) {
      plan.warnings.add(
          "%s does not exist; %s gets an empty directory there, as with Docker"
              .formatted(local.display(source), service.name()));
    }

    var path = ProjectMount.TREES + copy.pathIn(tree);
    var earlierPath = ProjectMount.TREES + copy.pathIn(earlier);
    var mount = MountJson.of("bind", path, bind.target(), false);
    plan.add(tree);
    if (facts.isMounted(service.name(), earlierPath)) {
      plan.add(earlier);
      service.put(mount.withSource(earlierPath));
      service.correct(mount);
    } else {
      service.put(mount);
      if (!facts.isMounted(service.name(), path)) {
        plan.row(local.display(source), "read-only copy", FilePlan.size(tree));
      }
    }
  }

  /// The owner of a public file makes no difference, and two users' checkouts are the same version.
  private static TreeEntry shipped(TreeEntry entry, FileAccess access) {
    return FileAccess.isPublic(entry.mode())
        ? FileAccess.with(entry, entry.mode(), new Owner(0, 0))
        : access.inReadOnlyMount(entry);
  }
}
