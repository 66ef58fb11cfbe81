package skep.project.files;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeMounts.FileUse;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileTarget;
import skep.project.files.FileAccess.Owner;
import skep.project.files.LocalFiles.LocalFile;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;
import skep.text.ByteSize;

/// Gives secrets and configs the owners and modes of their files, which Compose mounts, and sends
/// those as trees that a swarm's secret or config cannot be. Used for one run.
final class SecretFiles {
  /// A secret takes up to twice its size of a node's `/run`.
  private static final long SECRET_BYTES_MAX = 16L << 20;

  /// The highest id that a reference to a secret can have.
  private static final int ID_MAX = 999_999_999;

  private final LocalFiles local;
  private final SwarmFacts facts;
  private final FilePlan plan;
  private final ContainerUsers users;
  private final List<Shipped> shipped = new ArrayList<>();

  private final List<Stored> stored = new ArrayList<>();

  private record Stored(ServiceMounts service, FileUse use, LocalFile file) {}

  private record Shipped(ServiceMounts service, FileUse use, ReadOnlyCopy copy) {}

  SecretFiles(LocalFiles local, SwarmFacts facts, FilePlan plan, ContainerUsers users) {
    this.local = local;
    this.facts = facts;
    this.plan = plan;
    this.users = users;
  }

  /// Lists its files, and refuses what cannot be sent.
  void add(ServiceMounts service, FileUse use) {
    var source = local.realPath(use.source());
    // A pipe says nothing about who may read the data.
    var found = source.flatMap(local::find).filter(file -> file.kind() != EntryKind.UNTRACKED);
    if (found.isEmpty()) {
      if (!use.isStored()) {
        throw new UserError(Exit.FAILED, "cannot read " + use.source(), "nothing was changed");
      }
      // If the file is missing, the stored object replaces it. Keep the deployed owner and mode.
      deployed(service, use)
          .filter(old -> !local.exists(Utf8Paths.of(use.source())) && use.uid().isEmpty())
          .filter(old -> use.gid().isEmpty() && use.mode().orElse(old.mode()) == old.mode())
          .ifPresent(old -> service.correctFile(use.isSecret(), target(use), Optional.of(old)));
      return;
    }
    var file = found.get();
    if (use.isStored() && !isScript(use, file)) {
      stored.add(new Stored(service, use, file));
      return;
    }
    var target = target(use);
    Predicate<Path> isFileAt = service.fileTargets()::contains;
    var copy = new ReadOnlyCopy(local, file.path(), target, service.targets(), isFileAt);
    if (isInMemory(use, copy)) {
      checkSecret(copy);
    }
    service.reserve(target, file.kind() == EntryKind.FILE);
    shipped.add(new Shipped(service, use, copy));
  }

  private static Path target(FileUse use) {
    return Utf8Paths.of(use.target()).normalize();
  }

  /// Stored configs are below `/run`, where most hosts let nothing be executed.
  private boolean isScript(FileUse use, LocalFile file) {
    if (use.isSecret() || use.isTemplate() || (use.mode().orElse(file.mode()) & 0111) == 0) {
      return false;
    }
    return local.hasShebang(file.path(), use.source());
  }

  private void correctReference(ServiceMounts service, FileUse use, LocalFile file) {
    var unread =
        new TreeEntry(EntryKind.DIRECTORY, file.mode(), file.uid(), file.gid(), 0, "", 0, true);
    var entry = inContainer(service, use, unread);
    int mode = use.mode().orElse(entry.mode() & 0777);
    if (Math.min(entry.uid(), entry.gid()) < 0 || Math.max(entry.uid(), entry.gid()) > ID_MAX) {
      plan.warnings.add(
          "the owner of %s has too high an id for a container; set uid, gid and mode in %s"
              .formatted(local.display(file.path()), service.name()));
      return;
    }
    var wanted = new FileTarget("", String.valueOf(entry.uid()), String.valueOf(entry.gid()), mode);
    // Another user's checkout of a public file is no reason to replace tasks.
    boolean isAnyOwner = use.uid().isEmpty() && use.gid().isEmpty() && FileAccess.isPublic(mode);
    if (deployed(service, use).filter(old -> FileAccess.isPublic(old.mode())).isPresent()
        && !FileAccess.isPublic(mode)
        && use.mode().isEmpty()
        && users.keepsOwners()) {
      plan.warnings.add(
          ("%s will have the owner %d and mode %o of %s, as in Compose; if %s reads it as another"
                  + " user, set mode: 0444")
              .formatted(
                  use.target(), entry.uid(), mode, local.display(file.path()), service.name()));
    }
    var deployed = deployed(service, use).filter(old -> isAnyOwner && old.mode() == mode);
    service.correctFile(use.isSecret(), target(use), Optional.of(deployed.orElse(wanted)));
  }

  private Optional<FileTarget> deployed(ServiceMounts service, FileUse use) {
    return facts.service(service.name()).stream()
        .flatMap(each -> each.spec().taskTemplate().containerSpec().files().stream())
        .filter(reference -> Utf8Paths.of(reference.path()).normalize().equals(target(use)))
        .map(FileReference::file)
        .findFirst();
  }

  /// What the Compose file says goes before what the file has.
  private TreeEntry inContainer(ServiceMounts service, FileUse use, TreeEntry entry) {
    var access = use.uid().isPresent() ? FileAccess.KEPT : users.access(List.of(service));
    var own = access.inReadOnlyMount(entry);
    return FileAccess.with(
        own,
        own.kind() == EntryKind.FILE ? use.mode().orElse(own.mode()) & 0777 : own.mode(),
        new Owner(use.uid().orElse(own.uid()), use.gid().orElse(own.gid())));
  }

  /// An empty secret has nothing to hide, so it need not stay in memory.
  private static boolean isInMemory(FileUse use, ReadOnlyCopy copy) {
    return use.isSecret() && (copy.files().size() > 1 || bytes(copy) > 0);
  }

  private static long bytes(ReadOnlyCopy copy) {
    return copy.files().stream().mapToLong(LocalFile::size).sum();
  }

  private void checkSecret(ReadOnlyCopy copy) {
    var source = copy.source();
    if (bytes(copy) > SECRET_BYTES_MAX) {
      throw new UserError(
          Exit.FAILED,
          "the secret %s has %s; at most %s are kept in a node's memory"
              .formatted(
                  local.display(source),
                  ByteSize.format(bytes(copy)),
                  ByteSize.format(SECRET_BYTES_MAX)),
          "mount it under volumes: with :ro, which stores it on the disk; nothing was changed");
    }
  }

  /// The files that {@link #ship} will read.
  List<LocalFile> files() {
    return shipped.stream().flatMap(each -> each.copy().files().stream()).toList();
  }

  /// Call it after the images were pulled, since they know their users.
  void ship() {
    stored.forEach(each -> correctReference(each.service(), each.use(), each.file()));
    shipped.forEach(this::ship);
  }

  private void ship(Shipped each) {
    var service = each.service();
    var use = each.use();
    var tree =
        each.copy()
            .tree(
                path -> !LocalFiles.isFinderFile(path), entry -> inContainer(service, use, entry));
    boolean isInMemory = isInMemory(use, each.copy());
    var path =
        (isInMemory ? ProjectMount.SECRET_TREES : ProjectMount.TREES) + each.copy().pathIn(tree);
    plan.add(tree);
    var mount = MountJson.of("bind", path, target(use), false);
    if (use.isStored()) {
      service.correct(mount);
      service.correctFile(use.isSecret(), target(use), Optional.empty());
    } else {
      service.put(mount);
    }
    if (!facts.isMounted(service.name(), path) && deployed(service, use).isEmpty()) {
      plan.row(
          local.display(each.copy().source()),
          isInMemory ? "secret in memory" : "read-only copy",
          FilePlan.size(tree));
    }
  }
}
