package skep.shell.files;

import java.io.IOException;
import java.nio.file.Files;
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
import skep.client.TransferRequest;
import skep.model.ProjectMount;
import skep.model.ProjectMount.Content;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.shell.files.LocalFiles.LocalFile;
import skep.shell.files.LocalFiles.LocalListing;
import skep.shell.files.MountLayout.VolumePart;
import skep.shell.kit.Api;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.spec.ProjectVolume;
import skep.tree.FileTree;
import skep.tree.FileTree.EntryKind;
import skep.tree.FileTree.TreeEntry;
import skep.tree.SyncReport;
import skep.tree.TreeExchange;
import skep.tree.Utf8Paths;

/// Plans what one volume receives of a writable directory or file of the project. Used for one run.
final class WritableVolume {
  private static final int NAME_CHARS_MAX = 255;

  /// Larger untracked files are compared by size and time only.
  private static final long HASHED_BYTES_MAX = 1 << 20;

  private final Tools tools;
  private final ProjectVolume volume;
  private final String name;
  private final List<VolumePart> parts;

  /// The local directory that the volume's root stands for.
  private final Path directory;

  private final List<String> subpaths;
  private final GitFiles git;
  private final Set<String> tracked = new TreeSet<>();
  private final LocalListing listing;

  /// The tree that changes a filled volume in this run.
  private Optional<FileTree> update = Optional.empty();

  /// What all volumes of a run share.
  record Tools(Api api, LocalFiles local, SwarmFacts facts, FilePlan plan, SizeQuestion size) {}

  /// @param parts the mounts of this volume
  WritableVolume(Tools tools, MountLayout layout, boolean isFile, List<VolumePart> parts) {
    var root = parts.getFirst().root();
    this.tools = tools;
    this.parts = parts;
    this.volume = new ProjectVolume(tools.local().relative(root), isFile);
    this.name = volume.name(tools.facts().stack());
    if (name.length() > NAME_CHARS_MAX) {
      throw new UserError(
          Exit.FAILED,
          "the path %s is too long for the name of a volume".formatted(volume.display()),
          "mount a directory above it; nothing was changed");
    }
    this.directory = isFile ? Objects.requireNonNull(root.getParent()) : root;
    this.subpaths = parts.stream().map(this::subpath).distinct().toList();
    this.git = isFile ? GitFiles.NONE : GitFiles.in(directory);
    tracked.add("");
    tracked.addAll(git.paths());
    // A file that is mounted on its own is always sent.
    for (var subpath : subpaths) {
      if (Files.isRegularFile(local(subpath))) {
        for (var path = subpath; !path.isEmpty(); path = FileTree.parent(path)) {
          tracked.add(path);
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
                        && (tracked.contains(path) || shown.test(path))
                        && (isFile || layout.rootOf(local(path)).orElse(root).equals(root)),
                tracked::contains);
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
          shown.or(
              path ->
                  FileTree.isWithin(path, subpath) && hidden.stream().noneMatch(path::startsWith));
    }
    return shown;
  }

  /// Asks the volume's node, and rewrites the mounts.
  void plan() {
    var tree = tree(tracked::contains);
    List<SyncReport> reports;
    try {
      reports = compare(tree);
      var untracked = noLongerTracked(reports);
      if (!untracked.isEmpty()) {
        untracked.putAll(tree.entries());
        tree = new FileTree(untracked);
        reports = compare(tree);
      }
    } catch (IOException | ApiException e) {
      keepDeployed(tree, e);
      return;
    }
    if (reports.isEmpty()) {
      planFill(tree);
    } else {
      planUpdate(tree, reports);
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

  private FileTree tree(Predicate<String> includes) {
    var entries = new TreeMap<String, TreeEntry>();
    entries.put("", TreeEntry.NEW_DIRECTORY);
    // Data that a local container has locked away holds no tracked file.
    tools
        .local()
        .requireComplete(
            directory,
            listing,
            path -> includes.test(path) && (!path.isEmpty() || !git.paths().isEmpty()));
    listing
        .files()
        .forEach(
            (path, file) -> {
              if (includes.test(path) && !(path.isEmpty() && volume.isFile())) {
                entries.put(path, tools.local().entry(file, tracked.contains(path)));
              }
            });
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
        var request =
            new TransferRequest(
                copy.nodeId(), TreeExchange.COMPARE, Map.of(TreeExchange.VOLUME, name));
        try (var stream = tools.api().transfer(request)) {
          reports.add(new TreeExchange(stream.in(), stream.out()).compare(tree));
        }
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
          || Files.exists(local(path), LinkOption.NOFOLLOW_LINKS)) {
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
    var id = tree.id();
    var same = parts.stream().flatMap(p -> deployed(p).stream()).filter(c -> c.tree().equals(id));
    var content =
        same.findFirst()
            .orElseThrow(
                () ->
                    new UserError(
                        Exit.CONFLICT,
                        "cannot compare %s with volume %s: %s"
                            .formatted(volume.display(), name, cause.getMessage()),
                        "see `skep volume inspect --pretty %s`; nothing was changed"
                            .formatted(name)));
    parts.forEach(part -> mount(part, deployed(part).orElse(content)));
  }

  private void planFill(FileTree tree) {
    tools.local().requireComplete(directory, listing, _ -> true);
    tools.size().beforeReading(listing.files().values());
    var seed = tree(_ -> true);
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
    }
  }

  /// A mount keeps its version, and its service its tasks, unless a file in it changes.
  private void planUpdate(FileTree tree, List<SyncReport> reports) {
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
    warnOfUnsent(reports.getFirst().seeded());
  }

  private List<String> conflicts(List<SyncReport> reports) {
    return paths(reports, SyncReport::conflicts).stream()
        .map(
            path -> {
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

  private void warnOfUnsent(Set<Long> seeded) {
    var unsent = new ArrayList<String>();
    listing
        .files()
        .forEach(
            (path, file) -> {
              if (file.kind() != EntryKind.DIRECTORY
                  && !tracked.contains(path)
                  && !wasSent(path, file, seeded)) {
                unsent.add(path);
              }
            });
    if (!unsent.isEmpty()) {
      tools
          .plan()
          .warnings
          .add(
              "local changes in %s were not sent, because %s: %s"
                  .formatted(
                      volume.display(),
                      git.problem().orElse("git does not track them"),
                      FilePlan.some(unsent)));
    }
  }

  private boolean wasSent(String path, LocalFile file, Set<Long> seeded) {
    return seeded.contains(SyncReport.fingerprint(path, file.size() + " " + file.modified()))
        || (seeded.contains(SyncReport.fingerprint(path, String.valueOf(file.size())))
            && file.size() <= HASHED_BYTES_MAX
            && Files.isReadable(file.path())
            && seeded.contains(
                SyncReport.fingerprint(path, tools.local().entry(file, false).content())));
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
