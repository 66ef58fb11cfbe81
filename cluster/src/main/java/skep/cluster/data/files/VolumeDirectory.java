package skep.cluster.data.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.security.DigestOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.Utf8Paths;

/// A directory that running containers write. Every access walks down from the root by file
/// descriptors and follows no link, so a container cannot redirect it to the host's files.
record VolumeDirectory(Path root) implements SyncPlan.Present {

  @FunctionalInterface
  private interface Access<T> {
    T at(SecureDirectoryStream<Path> parent, Path name) throws IOException;
  }

  @Override
  public Optional<TreeEntry> find(String path) throws IOException {
    return inParent(
            path,
            (parent, name) -> {
              var found = attributes(parent, name);
              return found.isEmpty()
                  ? Optional.<TreeEntry>empty()
                  : Optional.of(entry(path, parent, name, found.get()));
            })
        .flatMap(entry -> entry);
  }

  private TreeEntry entry(
      String path, SecureDirectoryStream<Path> parent, Path name, PosixFileAttributes found)
      throws IOException {
    if (found.isDirectory()) {
      return TreeEntry.NEW_DIRECTORY;
    }
    if (found.isSymbolicLink()) {
      var target = Utf8Paths.text(Files.readSymbolicLink(root.resolve(Utf8Paths.of(path))));
      return new TreeEntry(EntryKind.LINK, 0, 0, 0, 0, target, 0, false);
    }
    if (!found.isRegularFile()) {
      return TreeEntry.UNTRACKED;
    }
    var digest = FileTree.sha256();
    try (var in =
        Channels.newInputStream(parent.newByteChannel(name, Set.of(READ, NOFOLLOW_LINKS)))) {
      long size = in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      var hash = HexFormat.of().formatHex(digest.digest());
      return new TreeEntry(EntryKind.FILE, mode(found.permissions()), 0, 0, size, hash, 0, false);
    }
  }

  @SuppressWarnings("EnumOrdinal") // the constants are in the order of the bits
  private static int mode(Set<PosixFilePermission> permissions) {
    return permissions.stream().mapToInt(permission -> 0400 >> permission.ordinal()).sum();
  }

  Optional<PosixFileAttributes> attributes(String path) throws IOException {
    return inParent(path, VolumeDirectory::attributes).flatMap(found -> found);
  }

  @Override
  public List<String> list(String directory) throws IOException {
    return inParent(
            FileTree.child(directory, "any"),
            (parent, _) -> {
              List<String> names = new ArrayList<>();
              parent.forEach(child -> names.add(Utf8Paths.text(child.getFileName())));
              return names;
            })
        .orElse(List.of());
  }

  /// Leaves a directory that is not empty.
  void delete(String path) throws IOException {
    inParent(
        path,
        (parent, name) -> {
          try {
            if (attributes(parent, name).filter(PosixFileAttributes::isDirectory).isPresent()) {
              parent.deleteDirectory(name);
            } else {
              parent.deleteFile(name);
            }
            sync(parent);
            return true;
          } catch (DirectoryNotEmptyException | NoSuchFileException changedMeanwhile) {
            return false;
          }
        });
  }

  /// Renames `staged` to `path`, atomically.
  ///
  /// @param staged on the same file system, where no container can reach it
  void moveIn(Path staged, String path) throws IOException {
    try (var source = open(staged.resolveSibling("."))) {
      var _ =
          inParent(
                  path,
                  (parent, name) -> {
                    source.move(staged.getFileName(), parent, name);
                    sync(parent);
                    return true;
                  })
              .orElseThrow(() -> new NoSuchFileException(FileTree.parent(path)));
    }
  }

  /// Gives a file the content and permissions of `staged` and keeps its inode, which containers
  /// that mount this one file hold.
  void overwrite(Path staged, String path) throws IOException {
    inParent(
        path,
        (parent, name) -> {
          try (var file =
              (FileChannel) parent.newByteChannel(name, Set.of(WRITE, NOFOLLOW_LINKS))) {
            file.truncate(Files.copy(staged, Channels.newOutputStream(file))).force(true);
          }
          view(parent, name).setPermissions(Files.getPosixFilePermissions(staged));
          return true;
        });
  }

  private static void sync(SecureDirectoryStream<Path> directory) throws IOException {
    try (var channel = directory.newByteChannel(Path.of("."), Set.of(READ))) {
      ((FileChannel) channel).force(true);
    }
  }

  /// Empty if a parent is missing or no directory.
  private <T> Optional<T> inParent(String path, Access<T> access) throws IOException {
    if (!FileTree.isPath(path)) {
      throw new IOException("invalid path in a volume: " + path);
    }
    var names = Utf8Paths.of(path);
    var parent = open(root);
    try {
      for (int i = 0; i < names.getNameCount() - 1; i++) {
        if (attributes(parent, names.getName(i))
            .filter(PosixFileAttributes::isDirectory)
            .isEmpty()) {
          return Optional.empty();
        }
        try (var above = parent) {
          parent = above.newDirectoryStream(names.getName(i), NOFOLLOW_LINKS);
        }
      }
      return Optional.of(access.at(parent, names.getFileName()));
    } finally {
      parent.close();
    }
  }

  private static Optional<PosixFileAttributes> attributes(
      SecureDirectoryStream<Path> parent, Path name) throws IOException {
    try {
      return Optional.of(view(parent, name).readAttributes());
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    }
  }

  private static PosixFileAttributeView view(SecureDirectoryStream<Path> parent, Path name) {
    return parent.getFileAttributeView(name, PosixFileAttributeView.class, NOFOLLOW_LINKS);
  }

  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  private static SecureDirectoryStream<Path> open(Path directory) throws IOException {
    var stream = Files.newDirectoryStream(directory);
    if (stream instanceof SecureDirectoryStream<Path> secure) {
      return secure;
    }
    stream.close();
    throw new IOException("writable project files need a Linux node");
  }
}
