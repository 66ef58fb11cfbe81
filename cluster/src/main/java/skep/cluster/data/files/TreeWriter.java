package skep.cluster.data.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import skep.base.AtomicFile;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.TreeExchange.BlobSource;
import skep.protocol.tree.Utf8Paths;

/// Creates the files of a tree, in a place that no container can reach yet.
///
/// @param firstUserId host id of a container's root
/// @param space of the disk that is written
record TreeWriter(BlobSource blobs, int firstUserId, TreeSpace space) {
  private static final boolean MAY_CHOWN = "root".equals(System.getProperty("user.name"));

  /// Durable on return.
  ///
  /// @param root does not exist
  void unpack(FileTree tree, Path root) throws IOException {
    var written = new ArrayList<Path>();
    for (var each : tree.entries().entrySet()) {
      var path = root.resolve(Utf8Paths.of(each.getKey()));
      create(each.getValue(), path);
      if (each.getValue().kind() == EntryKind.FILE
          || each.getValue().kind() == EntryKind.DIRECTORY) {
        written.add(path);
      }
    }
    force(written);
    // Children first: a directory's mode may lock its owner out.
    for (var each : tree.entries().reversed().entrySet()) {
      setAttributes(each.getValue(), root.resolve(Utf8Paths.of(each.getKey())));
    }
  }

  /// One entry; a file is durable on return.
  void write(TreeEntry entry, Path path) throws IOException {
    create(entry, path);
    force(entry.kind() == EntryKind.FILE ? List.of(path) : List.of());
    setAttributes(entry, path);
  }

  private void create(TreeEntry entry, Path path) throws IOException {
    switch (entry.kind()) {
      case DIRECTORY -> Files.createDirectory(path);
      case LINK -> Files.createSymbolicLink(path, Utf8Paths.of(entry.content()));
      case FILE -> {
        try (var out = new SparseOutput(Files.newByteChannel(path, CREATE_NEW, WRITE))) {
          blobs.copy(entry.content(), entry.size(), space.guarded(out));
        }
        if (entry.modifiedMillis() != 0) {
          Files.setLastModifiedTime(path, FileTime.fromMillis(entry.modifiedMillis()));
        }
      }
      case UNTRACKED -> {}
    }
  }

  private void setAttributes(TreeEntry entry, Path path) throws IOException {
    if (MAY_CHOWN && entry.kind() != EntryKind.UNTRACKED) {
      Files.setAttribute(path, "unix:uid", firstUserId + entry.uid(), NOFOLLOW_LINKS);
      Files.setAttribute(path, "unix:gid", firstUserId + entry.gid(), NOFOLLOW_LINKS);
    }
    if (entry.kind() == EntryKind.FILE || entry.kind() == EntryKind.DIRECTORY) {
      Files.setAttribute(path, "unix:mode", entry.mode());
    }
  }

  /// Syncing after all files are written lets the kernel write them in one go.
  static void force(List<Path> paths) throws IOException {
    for (var path : paths) {
      AtomicFile.sync(path);
    }
  }
}
