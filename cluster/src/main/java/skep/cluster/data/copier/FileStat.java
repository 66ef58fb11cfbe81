package skep.cluster.data.copier;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import skep.cluster.data.copier.ChildProcess.Guard;

/// The result of `lstat`, for trees that change while they are read.
record FileStat(int mode, long inode, int links, FileTime changed, long size) {
  static final int TYPE_BITS = 0170000;
  static final int DIRECTORY = 0040000;
  static final int REGULAR = 0100000;

  @FunctionalInterface
  interface EntryAction {
    void accept(Path entry, FileStat stat) throws IOException;
  }

  /// Empty if the file is gone.
  static Optional<FileStat> of(Path file) throws IOException {
    try {
      var stat = Files.readAttributes(file, "unix:mode,ino,nlink,ctime,size", NOFOLLOW_LINKS);
      return Optional.of(
          new FileStat(
              field(stat, "mode", Integer.class),
              field(stat, "ino", Long.class),
              field(stat, "nlink", Integer.class),
              field(stat, "ctime", FileTime.class),
              field(stat, "size", Long.class)));
    } catch (FileSystemException e) {
      if (e instanceof NoSuchFileException || !Files.isDirectory(file.resolveSibling(""))) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /// Visits the entries of a directory, if it still is one.
  static void list(Path directory, Guard guard, EntryAction action) throws IOException {
    try (var entries = Files.newDirectoryStream(directory)) {
      for (var entry : entries) {
        guard.check();
        var stat = of(entry);
        if (stat.isPresent()) {
          action.accept(entry, stat.get());
        }
      }
    } catch (NoSuchFileException | NotDirectoryException changedMeanwhile) {
      // It has no entries.
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  boolean isDirectory() {
    return (mode & TYPE_BITS) == DIRECTORY;
  }

  boolean isRegular() {
    return (mode & TYPE_BITS) == REGULAR;
  }

  private static <T> T field(Map<String, Object> stat, String name, Class<T> type) {
    return type.cast(Objects.requireNonNull(stat.get(name)));
  }
}
