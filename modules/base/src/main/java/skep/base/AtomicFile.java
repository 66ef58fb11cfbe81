package skep.base;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ThreadLocalRandom;
import skep.text.Failures;

/// Replaces a file by renaming a temporary one, so readers see all of the old or all of the new
/// content. By default only its owner can read it, and it is durable when the write returns.
public final class AtomicFile {
  private static final String UMASK = "";

  private final Path file;
  private String permissions = "rw-------";
  private boolean isSynced = true;
  private String temporaryName;

  /// Fills the temporary file, which exists and is empty.
  @FunctionalInterface
  public interface Content {
    void writeTo(Path temporary) throws IOException;
  }

  private AtomicFile(Path file) {
    this.file = file;
    this.temporaryName = file.getFileName() + ".tmp";
  }

  public static AtomicFile at(Path file) {
    return new AtomicFile(file);
  }

  /// For a user's settings, which may be links into a repository: replaces the link's target.
  public static AtomicFile atTargetOf(Path file) throws IOException {
    return new AtomicFile(Files.exists(file) ? file.toRealPath() : file).concurrent();
  }

  /// @param value such as `rwxr-xr-x`; the umask does not apply
  public AtomicFile permissions(String value) {
    permissions = value;
    return this;
  }

  public AtomicFile permissionsByUmask() {
    return permissions(UMASK);
  }

  /// For hot paths and caches. After a power cut the file may be old, empty or incomplete.
  public AtomicFile unsynced() {
    isSynced = false;
    return this;
  }

  /// Allows several writers at once, by a random temporary name. The default is a fixed name, so
  /// that the next write removes what a crash left behind.
  public AtomicFile concurrent() {
    temporaryName = "." + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".tmp";
    return this;
  }

  public Path write(String text) throws IOException {
    return write(text.getBytes(UTF_8));
  }

  public Path write(byte[] bytes) throws IOException {
    return fill(temporary -> Files.write(temporary, bytes));
  }

  /// Returns the file. If `content` throws, the file stays as it was.
  public Path fill(Content content) throws IOException {
    var temporary = file.resolveSibling(temporaryName);
    Files.deleteIfExists(temporary);
    try {
      if (permissions.equals(UMASK)) {
        Files.createFile(temporary);
      } else {
        var mode = PosixFilePermissions.fromString(permissions);
        Files.createFile(temporary, PosixFilePermissions.asFileAttribute(mode));
        Files.setPosixFilePermissions(temporary, mode);
      }
      content.writeTo(temporary);
      if (!isSynced) {
        return renameUnsynced(temporary, file);
      }
      sync(temporary);
      return rename(temporary, file);
    } catch (FileSystemException e) {
      var explained = Inodes.explain(e);
      throw explained.equals(Failures.message(e)) ? e : new IOException(explained, e);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /// Renames a file or directory atomically, and syncs the directory of `to`.
  public static Path rename(Path from, Path to) throws IOException {
    sync(ProcessDirectory.absolute(renameUnsynced(from, to)).resolveSibling("."));
    return to;
  }

  public static Path renameUnsynced(Path from, Path to) throws IOException {
    return Files.move(from, to, ATOMIC_MOVE);
  }

  /// Syncs the content of a file, or the entries of a directory.
  public static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  /// Syncs every file and directory of a tree. Links are not followed.
  public static void syncTree(Path root) throws IOException {
    try (var paths = Files.walk(root)) {
      for (var path : paths.filter(each -> !Files.isSymbolicLink(each)).toList()) {
        sync(path);
      }
    }
  }
}
