package skep.project.files;

import java.io.IOException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.data.VolumeAliases;
import skep.project.files.FileAccess.Owner;
import skep.project.files.LocalFiles.LocalFile;
import skep.project.files.LocalFiles.LocalListing;
import skep.project.files.MountLayout.VolumePart;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.SyncReport;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;
import skep.spec.ProjectMount.Content;
import skep.spec.ProjectVolume;
import skep.text.Failures;

/// Plans what one volume receives of a writable directory or file of the project. Used for one run.
final class WritableVolume {
  private static final int NAME_CHARS_MAX = 255;

  private final Tools tools;
  private final ProjectVolume volume;
  private final String name;
  private final List<VolumePart> parts;

  /// The local directory that the volume's root stands for.
  private final Path directory;

  private final List<String> subpaths;
  private final GitFiles git;
  private final FileAccess access;

  /// The root, and files that are mounted on their own with their directories.
  private final Set<String> alwaysSent = new TreeSet<>(Set.of(""));

  private final LocalListing listing;

  /// The tree that changes a filled volume in this run.
  private Optional<FileTree> update = Optional.empty();

  /// What all volumes of a run share.
  record Tools(
      NodeReader reader,
      LocalFiles local,
      SwarmFacts facts,
      VolumeAliases aliases,
      FilePlan plan,
      SizeQuestion size,
      ContainerUsers users,
      UntrackedFiles untracked) {}

  /// A tree, and what it would change in each filled copy.
  private record Comparison(FileTree tree, List<SyncReport> reports) {}

  /// @param parts the mounts of this volume
  WritableVolume(Tools tools, MountLayout layout, boolean isFile, List<VolumePart> parts) {
    var root = parts.getFirst().root();
    this.tools = tools;
    this.parts = parts;
    this.volume = new ProjectVolume(tools.local().relative(root), isFile);
    this.name = tools.aliases().resolve(volume.name(tools.facts().stack()));
    if (name.length() > NAME_CHARS_MAX) {
      throw new UserError(
          Exit.FAILED,
          "the path %s is too long for the name of a volume".formatted(volume.display()),
          "mount a directory above it; nothing was changed");
    }
    this.directory = isFile ? Objects.requireNonNull(root.getParent()) : root;
    this.subpaths = parts.stream().map(this::subpath).distinct().toList();
    this.git = isFile ? GitFiles.NONE : GitFiles.in(directory);
    this.access = tools.users().access(parts.stream().map(part -> part.bind().service()).toList());
    for (var subpath : subpaths) {
      if (tools.local().isFile(local(subpath))) {
        for (var path = subpath; !path.isEmpty(); path = FileTree.parent(path)) {
          alwaysSent.add(path);
        }
      }
    }
    var shown = shownPaths();
    this.listing =
        tools
            .local()
            .list(
                directory,
                path ->
                    isMounted(path)
                        && (isTracked(path)
                            || tools.local().includesAll()
                            || (shown.test(path) && !LocalFiles.isFinderFile(path)))
                        && (isFile || layout.rootOf(local(path)).orElse(root).equals(root)),
                this::isTracked);
  }

  private String subpath(VolumePart part) {
    return Utf8Paths.text(directory.relativize(part.source()));
  }

  private Path local(String path) {
    return directory.resolve(Utf8Paths.of(path));
  }

  private boolean isMounted(String path) {
    return subpaths.stream()
        .anyMatch(each -> FileTree.isWithin(path, each) || FileTree.isWithin(each, path));
  }

  /// False for what other mounts hide in every container, such as the files in `node_modules` under
  /// an anonymous volume.
  private Predicate<String> shownPaths() {
    Predicate<String> shown = path -> subpaths.stream().anyMatch(s -> FileTree.isWithin(s, path));
    for (var part : parts) {
      var subpath = subpath(part);
      var hidden =
          part.bind().service().targets().stream()
              .filter(target -> target.startsWith(part.target()) && !target.equals(part.target()))
              .map(target -> Utf8Paths.text(part.target().relativize(target)))
              .map(inner -> FileTree.child(subpath, inner) + "/")
              .toList();
      shown =
          shown.or(path ->
              FileTree.isWithin(path, subpath) && hidden.stream().noneMatch(path::startsWith));
    }
    return shown;
  }

  private boolean isTracked(String path) {
    return alwaysSent.contains(path) || git.tracks(path);
  }

  /// Whether a node has the volume; it may still be empty.
  boolean exists() {
    return tools.facts().volume(name).stream()
        .flatMap(info -> info.copies().stream())
        .anyMatch(CopyInfo::exists);
  }

  /// The files that {@link #plan} is expected to read.
  List<LocalFile> filesToRead() {
    return files(exists() ? this::isTracked : _ -> true);
  }

  private List<LocalFile> files(Predicate<String> includes) {
    return listing.files().entrySet().stream()
        .filter(each -> includes.test(each.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }

  /// Asks the volume's node, and rewrites the mounts.
  void plan() {
    var tracked = tree(this::isTracked, access);
    try {
      var comparison = new Comparison(tracked, compare(tracked));
      if (comparison.reports().isEmpty()) {
        planFill(tracked);
      } else {
        planUpdate(completed(comparison));
      }
    } catch (IOException | ApiException e) {
      keepDeployed(tracked, e);
    }
    if (parts.stream().anyMatch(part -> part.bind().service().isGlobal())) {
      tools
          .plan()
          .warnings
          .add(
              "a global service mounts %s, so each node has its own copy; :ro avoids that"
                  .formatted(volume.display()));
    }
  }

  /// Adds to the tracked files what only the volume's reports can tell.
  private Comparison completed(Comparison first) throws IOException {
    var entries = noLongerTracked(first.reports());
    entries.putAll(first.tree().entries());
    var next = again(first, new FileTree(entries));
    next = again(next, withRequested(next.tree(), edited(next.reports().getFirst().seeded())));
    if (!tools.users().keepsOwners()) {
      for (var other : List.of(FileAccess.KEPT, FileAccess.OPEN)) {
        next = again(next, withReceivedModes(next.tree(), other, next.reports()));
      }
    }
    return next;
  }

  private Comparison again(Comparison last, FileTree tree) throws IOException {
    var next = tree.equals(last.tree()) ? last : new Comparison(tree, compare(tree));
    if (next.reports().isEmpty()) {
      throw new IOException("it was removed meanwhile");
    }
    return next;
  }

  private FileTree tree(Predicate<String> includes, FileAccess given) {
    var entries = new TreeMap<String, TreeEntry>();
    entries.put("", volume.isFile() ? TreeEntry.NEW_DIRECTORY : newDirectory(given));
    // Data that a local container has locked away holds no tracked file.
    tools
        .local()
        .requireComplete(
            directory,
            listing,
            path -> includes.test(path) && (!path.isEmpty() || !git.paths().isEmpty()));
    listing
        .files()
        .forEach((path, file) -> {
          if (includes.test(path) && !(path.isEmpty() && volume.isFile())) {
            entries.put(path, entry(path, file, given));
          }
        });
    return new FileTree(entries);
  }

  private static TreeEntry newDirectory(FileAccess given) {
    return given.inVolume("", TreeEntry.NEW_DIRECTORY);
  }

  private TreeEntry entry(String path, LocalFile file, FileAccess given) {
    return given.inVolume(path, tools.local().entry(file, isTracked(path)));
  }

  /// All files. The node would create a missing mount source for root.
  private FileTree seed() {
    var entries = new TreeMap<>(tree(_ -> true, access).entries());
    for (var subpath : tools.users().keepsOwners() ? List.<String>of() : subpaths) {
      for (var path = subpath; !entries.containsKey(path); path = FileTree.parent(path)) {
        entries.put(path, newDirectory(access).withTracked(false));
      }
    }
    return new FileTree(entries);
  }

  /// The reports of the filled copies. Without a home, a node that is down is left out: it makes
  /// the same comparison when it is back.
  private List<SyncReport> compare(FileTree tree) throws IOException {
    var reports = new ArrayList<SyncReport>();
    for (var copy : tools.facts().volume(name).map(info -> info.copies()).orElse(List.of())) {
      boolean isUp = List.of(CopyInfo.READY, "drained", "paused").contains(copy.nodeState());
      if (copy.exists()
          && (copy.role() == CopyRole.HOME || (copy.role() == CopyRole.COPY && isUp))) {
        if (!isUp) {
          throw new IOException("its home %s is %s".formatted(copy.node(), copy.nodeState()));
        }
        reports.add(tools.reader().compare(copy.nodeId(), name, tree));
      }
    }
    reports.removeIf(report -> !report.isFilled());
    return reports;
  }

  /// Only a file that git knows to be gone is deleted on the node.
  private SortedMap<String, TreeEntry> noLongerTracked(List<SyncReport> reports) {
    var entries = new TreeMap<String, TreeEntry>();
    for (var path : paths(reports, SyncReport::dropped)) {
      if (git.problem().isPresent()
          || !isMounted(path)
          || subpaths.stream().anyMatch(subpath -> FileTree.isWithin(subpath, path))
          || tools.local().exists(local(path), LinkOption.NOFOLLOW_LINKS)) {
        entries.put(path, TreeEntry.UNTRACKED);
      }
    }
    return entries;
  }

  private static Set<String> paths(
      List<SyncReport> reports, Function<SyncReport, List<String>> field) {
    var paths = new TreeSet<String>();
    reports.forEach(report -> paths.addAll(field.apply(report)));
    return paths;
  }

  /// A home that is down does not block changes of other services.
  private void keepDeployed(FileTree tree, Exception cause) {
    var ids = List.of(tree.id(), tree(this::isTracked, FileAccess.KEPT).id());
    boolean isRequested =
        parts.stream().anyMatch(part -> tools.untracked().isRequested(part.source()));
    var same =
        parts.stream()
            .flatMap(part -> deployed(part).stream())
            .filter(old -> ids.contains(old.tree()) && !isRequested);
    var content =
        same.findFirst()
            .orElseThrow(() ->
                new UserError(
                    Exit.CONFLICT,
                    "cannot compare %s with volume %s: %s"
                        .formatted(volume.display(), name, Failures.message(cause)),
                    "see `skep volume inspect --pretty %s`; nothing was changed".formatted(name)));
    parts.forEach(part -> mount(part, deployed(part).orElse(content)));
  }

  private void planFill(FileTree tree) {
    tools.local().requireComplete(directory, listing, _ -> true);
    if (exists()) {
      tools.local().leaveUnread(tools.size().beforeReading(listing.files().values(), Set::of));
    }
    var seed = seed();
    var content =
        new Content(nextVersion(List.of()), tools.plan().add(tree), tools.plan().add(seed));
    boolean isNew = false;
    for (var part : parts) {
      var same =
          deployed(part)
              .filter(
                  old -> old.tree().equals(content.tree()) && old.seed().equals(content.seed()));
      mount(part, same.orElse(content));
      isNew |= same.isEmpty();
    }
    if (isNew) {
      tools.plan().row(volume.display(), "volume " + name, "new: " + FilePlan.size(seed));
      if (!volume.isFile()) {
        tools.plan().copiedOnce.add(volume.display());
      }
    }
  }

  /// A mount keeps its version, and its service its tasks, unless a file in it changes.
  private void planUpdate(Comparison comparison) {
    var tree = comparison.tree();
    var reports = comparison.reports();
    var id = tree.id();
    var changed = paths(reports, SyncReport::changed);
    long received = reports.stream().mapToLong(SyncReport::version).min().orElse(0);
    var next = new Content(nextVersion(reports), id, id);
    for (var part : parts) {
      boolean isTouched = changed.stream().anyMatch(path -> FileTree.isWithin(path, subpath(part)));
      var content =
          deployed(part)
              .filter(old -> old.version() > received ? old.tree().equals(id) : !isTouched)
              .orElse(next);
      mount(part, content);
      if (content.tree().equals(id)) {
        tools.plan().add(tree);
      }
    }
    tools.plan().conflicts.addAll(conflicts(reports));
    if (!changed.isEmpty()) {
      update = Optional.of(tree);
      var detail =
          "%s changed: %s".formatted(FilePlan.files(changed.size()), FilePlan.some(changed));
      tools.plan().row(volume.display(), "volume " + name, detail);
    }
  }

  private List<String> conflicts(List<SyncReport> reports) {
    return paths(reports, SyncReport::conflicts).stream()
        .map(path -> {
          var part =
              parts.stream()
                  .filter(each -> FileTree.isWithin(path, subpath(each)))
                  .findFirst()
                  .orElse(parts.getFirst());
          return "%s (%s in %s)"
              .formatted(
                  tools.local().display(local(path)),
                  Utf8Paths.text(part.target().resolve(part.source().relativize(local(path)))),
                  part.bind().service().name());
        })
        .toList();
  }

  /// The paths that a service wrote between the comparison and the update. The node has left them
  /// alone.
  List<String> lateConflicts() throws IOException {
    return update.isEmpty() ? List.of() : conflicts(compare(update.get()));
  }

  /// The untracked files that are new or changed since they were sent.
  private List<String> edited(Set<Long> seeded) {
    return listing.files().entrySet().stream()
        .filter(each -> each.getValue().kind() != EntryKind.DIRECTORY && !isTracked(each.getKey()))
        .filter(each -> !tools.untracked().wasSent(each.getKey(), each.getValue(), seeded))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Adds the edited files that were asked for, and warns of the others. The node treats them like
  /// tracked ones, except that it never deletes them.
  private FileTree withRequested(FileTree tree, List<String> edited) {
    var sent = new TreeSet<String>();
    var unsent = new ArrayList<String>();
    for (var path : edited) {
      if (tools.untracked().isRequested(local(path))) {
        for (var each = path; !each.isEmpty(); each = FileTree.parent(each)) {
          sent.add(each);
        }
      } else {
        unsent.add(path);
      }
    }
    if (!unsent.isEmpty()) {
      var what = unsent.size() == 1 ? local(unsent.getFirst()) : directory;
      var shown = tools.local().display(what);
      tools.plan().unsent.add(shown);
      tools
          .plan()
          .warnings
          .add(
              "local changes in %s were not sent, because %s: %s\n  `%s` sends them"
                  .formatted(
                      volume.display(),
                      git.problem().orElse("git does not track them"),
                      FilePlan.some(unsent),
                      FilePlan.sendCommand(List.of(shown))));
    }
    if (sent.isEmpty()) {
      return tree;
    }
    tools.size().beforeReading(files(sent::contains), Set::of);
    var entries = new TreeMap<>(tree.entries());
    entries.putAll(tree(path -> isTracked(path) || sent.contains(path), access).entries());
    return new FileTree(entries);
  }

  /// A file that the volume received with another {@link FileAccess} has not changed.
  private FileTree withReceivedModes(FileTree tree, FileAccess other, List<SyncReport> reports)
      throws IOException {
    var entries = new TreeMap<>(tree.entries());
    for (var path : paths(reports, SyncReport::changed)) {
      var file = listing.files().get(path);
      if (file != null && entries.containsKey(path) && tree.at(path).kind() == EntryKind.FILE) {
        int mode = entry(path, file, other).mode();
        var entry = tree.at(path);
        entries.put(path, FileAccess.with(entry, mode, new Owner(entry.uid(), entry.gid())));
      }
    }
    if (!entries.equals(tree.entries())) {
      for (var path : paths(compare(new FileTree(entries)), SyncReport::changed)) {
        entries.computeIfPresent(path, (_, _) -> tree.at(path));
      }
    }
    return new FileTree(entries);
  }

  private long nextVersion(List<SyncReport> reports) {
    var deployed =
        tools.facts().allMounts().stream()
            .filter(mount -> mount.source().equals(name))
            .flatMap(mount -> ProjectMount.of(mount).flatMap(ProjectMount::content).stream())
            .mapToLong(Content::version);
    return 1
        + LongStream.concat(deployed, reports.stream().mapToLong(SyncReport::version))
            .max()
            .orElse(0);
  }

  private Optional<Content> deployed(VolumePart part) {
    var target = Utf8Paths.text(part.target());
    return tools.facts().mountsOf(part.bind().service().name()).stream()
        .filter(mount -> mount.source().equals(name) && mount.target().equals(target))
        .flatMap(mount -> ProjectMount.of(mount).flatMap(ProjectMount::content).stream())
        .findFirst();
  }

  private void mount(VolumePart part, Content content) {
    var project = new ProjectMount(volume.display(), subpath(part), Optional.of(content));
    part.bind()
        .service()
        .put(
            ServiceMounts.volume(
                name, project, part.target(), part.bind().isWritable(), tools.facts().stack()));
  }
}
