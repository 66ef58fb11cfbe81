package skep.base;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import skep.text.Failures;

/// Creates, lists and deletes directories. POSIX file systems only.
public final class Directories {
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");

  private Directories() {}

  /// Creates it with its parents. If it exists, removes other users' access.
  public static Path createPrivate(Path directory) throws IOException {
    Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
    return Files.setPosixFilePermissions(directory, PRIVATE);
  }

  /// Its entries, sorted; none if it does not exist.
  public static List<Path> list(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  /// Deletes a file or a tree if it exists, read-only directories too. Links are deleted, not
  /// followed. It works by path, so it is not for a tree that untrusted code changes meanwhile.
  public static void deleteTree(Path root) throws IOException {
    if (Files.isDirectory(root, NOFOLLOW_LINKS)) {
      if (!Files.isReadable(root) || !Files.isWritable(root) || !Files.isExecutable(root)) {
        Files.setPosixFilePermissions(root, PRIVATE);
      }
      deleteContents(root);
    }
    Files.deleteIfExists(root);
  }

  public static void deleteContents(Path directory) throws IOException {
    List<Path> children;
    try (var listed = Files.list(directory)) {
      children = listed.toList();
    } catch (UncheckedIOException e) {
      throw new IOException(Failures.message(e), e);
    }
    for (var child : children) {
      deleteTree(child);
    }
  }

  /// For temporary files, where a failure only leaves something behind.
  public static void deleteTreeQuietly(Path root) {
    try {
      deleteTree(root);
    } catch (IOException _) {
      // The system cleans its temporary directories.
    }
  }
}
