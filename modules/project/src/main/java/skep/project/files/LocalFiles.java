package skep.project.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.base.Directories;
import skep.common.Exit;
import skep.common.UserError;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.TreeExchange.BlobSource;
import skep.protocol.tree.Utf8Paths;
import skep.text.Failures;

/// The project's files on this machine. Links inside a mount are read as links, never followed.
final class LocalFiles implements BlobSource {
  private static final int TYPE_BITS = 0170000;

  private final Path project;
  private final boolean includesAll;
  private final Map<Path, String> digests = new HashMap<>();
  private final Map<String, Path> byDigest = new HashMap<>();
  private final Set<Path> unread = new HashSet<>();
  private final SortedSet<String> skipped = new TreeSet<>();
  private final SortedSet<String> outwardLinks = new TreeSet<>();

  /// A file, directory or link, not read yet.
  record LocalFile(
      Path path, EntryKind kind, int mode, int uid, int gid, long size, long modified) {}

  /// What is in a directory.
  ///
  /// @param files by path below it; has the empty path unless the directory is missing
  /// @param unreadable directories whose content is unknown
  record LocalListing(
      SortedMap<String, LocalFile> files, SortedMap<String, IOException> unreadable) {}

  /// @param includesAll whether `.git` is listed too, as a part of a service's data
  LocalFiles(Path project, boolean includesAll) {
    this.includesAll = includesAll;
    try {
      this.project = project.toRealPath();
    } catch (IOException e) {
      throw unreadable(project.toString(), e);
    }
  }

  Path project() {
    return project;
  }

  boolean includesAll() {
    return includesAll;
  }

  /// Relative to the project; empty for the project itself.
  String relative(Path path) {
    return Utf8Paths.text(project.relativize(path));
  }

  String display(Path path) {
    var relative = relative(path);
    return relative.isEmpty() ? "." : path.startsWith(project) ? "./" + relative : relative;
  }

  /// The real path of a mount's source, which need not exist.
  ///
  /// @throws UserError if a link leads out of the project
  Path resolve(Path relative) {
    var path = project.resolve(relative).normalize();
    var existing = path;
    while (!Files.exists(existing, NOFOLLOW_LINKS)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    try {
      var real = existing.toRealPath().resolve(existing.relativize(path));
      if (real.equals(path) || real.startsWith(project)) {
        return real;
      }
      throw new UserError(
          Exit.FAILED,
          "%s is a link to %s, outside the project, and is not followed"
              .formatted(display(path), real),
          "to send those files, mount them as %s; nothing was changed".formatted(display(real)));
    } catch (NoSuchFileException dangling) {
      throw new UserError(
          Exit.FAILED,
          "%s is a link to a file that does not exist".formatted(display(existing)),
          "create the file or remove the link; nothing was changed");
    } catch (IOException e) {
      throw unreadable(display(path), e);
    }
  }

  /// Empty if nothing is there. Sockets, pipes and devices are {@link EntryKind#UNTRACKED}.
  Optional<LocalFile> find(Path path) {
    try {
      var found = Files.readAttributes(path, "unix:*", NOFOLLOW_LINKS);
      int mode = number(found, "mode").intValue();
      var kind =
          switch (mode & TYPE_BITS) {
            case 0040000 -> EntryKind.DIRECTORY;
            case 0100000 -> EntryKind.FILE;
            case 0120000 -> EntryKind.LINK;
            default -> EntryKind.UNTRACKED;
          };
      return Optional.of(
          new LocalFile(
              path,
              kind,
              kind == EntryKind.LINK ? 0 : mode & TreeEntry.MODE_BITS,
              number(found, "uid").intValue(),
              number(found, "gid").intValue(),
              kind == EntryKind.FILE ? number(found, "size").longValue() : 0,
              ((FileTime) Objects.requireNonNull(found.get("lastModifiedTime"))).toMillis()));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    } catch (IOException e) {
      throw unreadable(display(path), e);
    }
  }

  private static Number number(Map<String, Object> attributes, String name) {
    return (Number) Objects.requireNonNull(attributes.get(name));
  }

  /// Lists a directory, without `.git`. Beyond the limit of a tree, only `required` paths are
  /// added.
  LocalListing list(Path root, Predicate<String> includes, Predicate<String> required) {
    var listing = new LocalListing(new TreeMap<>(), new TreeMap<>());
    Predicate<String> accepts =
        path ->
            includes.test(path)
                && (listing.files().size() <= FileTree.ENTRIES_MAX || required.test(path));
    find(root).ifPresent(found -> add("", found, accepts, listing));
    return listing;
  }

  private void add(String path, LocalFile file, Predicate<String> accepts, LocalListing listing) {
    if (file.kind() == EntryKind.UNTRACKED) {
      skipped.add(display(file.path()));
      return;
    }
    listing.files().put(path, file);
    if (file.kind() != EntryKind.DIRECTORY) {
      return;
    }
    List<Path> children;
    try (var entries = Files.list(file.path())) {
      children = entries.sorted().toList();
    } catch (IOException e) {
      listing.unreadable().put(path, e);
      return;
    } catch (UncheckedIOException e) {
      listing.unreadable().put(path, new IOException(Failures.message(e), e));
      return;
    }
    for (var child : children) {
      var name = Utf8Paths.text(Objects.requireNonNull(child.getFileName()));
      var inner = FileTree.child(path, name);
      if ((includesAll || !name.equals(".git")) && accepts.test(inner)) {
        find(child).ifPresent(found -> add(inner, found, accepts, listing));
      }
    }
  }

  /// @throws UserError unless the listing has everything at the `wanted` paths, within the limit
  void requireComplete(Path root, LocalListing listing, Predicate<String> wanted) {
    listing.unreadable().entrySet().stream()
        .filter(each -> wanted.test(each.getKey()))
        .findFirst()
        .ifPresent(each -> {
          throw unreadable(display(root.resolve(Utf8Paths.of(each.getKey()))), each.getValue());
        });
    if (listing.files().keySet().stream().filter(wanted).count() > FileTree.ENTRIES_MAX) {
      throw new UserError(
          Exit.FAILED,
          "%s has more than %d files".formatted(display(root), FileTree.ENTRIES_MAX),
          "mount a smaller directory, or build the files into the image; nothing was changed");
    }
  }

  /// Whether macOS keeps the look of a folder's window there. It changes when one is opened.
  static boolean isFinderFile(String path) {
    return ("/" + path + "/").contains("/.DS_Store/");
  }

  /// For a dry run: these files get a hash that no content has, and cannot be sent.
  void leaveUnread(Collection<LocalFile> files) {
    files.forEach(file -> unread.add(file.path()));
  }

  /// Reads the file.
  TreeEntry entry(LocalFile file, boolean isTracked) {
    try {
      if (Utf8Paths.text(file.path()).indexOf('\uFFFD') >= 0) {
        throw new IOException("its name is not UTF-8");
      }
      var content =
          switch (file.kind()) {
            case FILE -> digest(file.path());
            case LINK -> link(file.path());
            case DIRECTORY, UNTRACKED -> "";
          };
      long modified = isTracked || file.kind() == EntryKind.DIRECTORY ? 0 : file.modified();
      return new TreeEntry(
          file.kind(),
          file.mode(),
          file.uid(),
          file.gid(),
          file.size(),
          content,
          modified,
          isTracked);
    } catch (IOException e) {
      throw unreadable(display(file.path()), e);
    }
  }

  private String link(Path path) throws IOException {
    var target = Files.readSymbolicLink(path);
    if (!path.resolveSibling(target).normalize().startsWith(project)) {
      outwardLinks.add(display(path));
    }
    return Utf8Paths.text(target);
  }

  private String digest(Path path) throws IOException {
    var known = digests.get(path);
    if (known != null) {
      return known;
    }
    var digest = FileTree.sha256();
    try (var in = Files.newInputStream(path, NOFOLLOW_LINKS)) {
      if (unread.contains(path)) {
        digest.update(("unread " + path).getBytes(StandardCharsets.UTF_8));
      } else {
        in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      }
    }
    var hash = HexFormat.of().formatHex(digest.digest());
    digests.put(path, hash);
    byDigest.putIfAbsent(hash, path);
    return hash;
  }

  /// A file with this content.
  Path withDigest(String digest) {
    return Objects.requireNonNull(byDigest.get(digest));
  }

  @Override
  public void copy(String digest, long size, OutputStream out) throws IOException {
    if (size == 0) {
      return;
    }
    var path = withDigest(digest);
    var sent = FileTree.sha256();
    var buffer = new byte[64 << 10];
    try (var in = Files.newInputStream(path, NOFOLLOW_LINKS)) {
      for (long left = size; left > 0; ) {
        int count = in.read(buffer, 0, (int) Math.min(buffer.length, left));
        if (count < 0) {
          break;
        }
        sent.update(buffer, 0, count);
        out.write(buffer, 0, count);
        left -= count;
      }
    }
    if (!HexFormat.of().formatHex(sent.digest()).equals(digest)) {
      throw new IOException(display(path) + " changed while it was sent; stop what writes it");
    }
  }

  /// Sockets, pipes and devices that were met.
  SortedSet<String> skipped() {
    return skipped;
  }

  /// Links that were read, and whose targets are outside the project.
  SortedSet<String> outwardLinks() {
    return outwardLinks;
  }

  /// This and the following methods follow links, and take any path of this machine.
  boolean exists(Path path, LinkOption... options) {
    return Files.exists(path, options);
  }

  /// False also if that cannot be known.
  boolean isMissing(Path path) {
    return Files.notExists(path);
  }

  boolean isFile(Path path) {
    return Files.isRegularFile(path);
  }

  boolean isDirectory(Path path) {
    return Files.isDirectory(path);
  }

  boolean isReadable(Path path) {
    return Files.isReadable(path);
  }

  boolean hasFiles(Path directory) {
    try {
      return Files.isDirectory(directory)
          && Directories.list(directory).stream().anyMatch(entry -> !entry.endsWith("lost+found"));
    } catch (IOException _) {
      return true; // Only a service's user may read it, so it has been used.
    }
  }

  /// The path by which a mount in place names it: that of a file keeps its links.
  static Path asMounted(Path path) {
    return Files.isRegularFile(path) ? path : real(path);
  }

  /// The path without the links in its existing part.
  static Path real(Path path) {
    for (var existing = path; existing != null; existing = existing.getParent()) {
      try {
        return existing.toRealPath().resolve(existing.relativize(path));
      } catch (IOException _) {
        // It is missing, or in a directory that only a container's user may enter.
      }
    }
    return path;
  }

  Optional<Path> realPath(String source) {
    try {
      return Optional.of(Utf8Paths.of(source).toRealPath());
    } catch (IOException _) {
      return Optional.empty(); // Such as /dev/stdin, which was read already.
    }
  }

  /// @param shown the path for people
  boolean hasShebang(Path path, String shown) {
    try (var in = Files.newInputStream(path)) {
      return Arrays.equals(in.readNBytes(2), new byte[] {'#', '!'});
    } catch (IOException e) {
      throw UserError.unreadable(shown, e, "nothing was changed");
    }
  }

  private static UserError unreadable(String path, IOException e) {
    return UserError.unreadable(
        path, e, "make it readable, or move it out of the mounted directory; nothing was changed");
  }
}
