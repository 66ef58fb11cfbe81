package skep.protocol.tree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import skep.base.AtomicFile;

/// Unpacks an untrusted tar archive of one file, link or directory.
///
/// Entries go to a new temporary directory, and only into directories that earlier entries created,
/// so no name or link leads outside. They move to the target when the archive is complete.
public final class TarUnpacker implements AutoCloseable {
  private static final int OWNER_ALL = 0b111_000_000;

  private final Path target;
  private final Path staging;
  private final Set<Path> directories = new HashSet<>();
  private final Set<Path> files = new HashSet<>();
  private final byte[] buffer = new byte[64 << 10];

  /// @param target absolute; what the archive's top entry becomes, or is merged into
  public TarUnpacker(Path target) throws IOException {
    this.target = target;
    var parent = Files.isDirectory(target, NOFOLLOW_LINKS) ? target : target.resolveSibling("");
    this.staging = Files.createTempDirectory(parent, ".skep-cp-");
    directories.add(staging);
  }

  /// @param name of the top entry; all others must be below it
  /// @param skipped receives the names of pipes and devices
  public void unpack(InputStream in, String name, Consumer<String> skipped) throws IOException {
    var tar = new TarArchiveInputStream(in, "UTF-8");
    try {
      for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (entry.isFIFO() || entry.isBlockDevice() || entry.isCharacterDevice()) {
          skipped.accept(entry.getName());
        } else {
          create(entry, name, tar);
        }
      }
    } catch (InvalidPathException e) {
      throw new IOException("the archive has an invalid name: " + e.getInput(), e);
    }
    // Only the end of the stream shows that the archive was not cut between two entries.
    in.transferTo(OutputStream.nullOutputStream());
    var top = staging.resolve(Utf8Paths.of(name));
    if (!Files.exists(top, NOFOLLOW_LINKS)) {
      throw new IOException("the archive has no file or directory " + name);
    }
    merge(top, target, false);
    merge(top, target, true);
  }

  private void create(TarArchiveEntry entry, String top, InputStream data) throws IOException {
    var path = staged(entry.getName(), top);
    if (entry.isSymbolicLink()) {
      Files.createSymbolicLink(path, Utf8Paths.of(entry.getLinkName()));
    } else if (entry.isLink()) {
      var existing = staged(entry.getLinkName(), top);
      if (!files.contains(existing)) {
        throw outside(entry.getName());
      }
      Files.createLink(path, existing);
    } else if (entry.isDirectory()) {
      directories.add(Files.createDirectory(path));
      setMode(path, entry.getMode() | OWNER_ALL);
    } else {
      try (var out = Files.newOutputStream(path, CREATE_NEW)) {
        for (int n = data.read(buffer); n >= 0; n = data.read(buffer)) {
          out.write(buffer, 0, n);
        }
      }
      files.add(path);
      Files.setLastModifiedTime(path, entry.getLastModifiedTime());
      setMode(path, entry.getMode());
    }
  }

  private Path staged(String name, String top) throws IOException {
    var parts = List.of(name.replaceFirst("/$", "").split("/", -1));
    if (!parts.getFirst().equals(top) || parts.contains("..") || parts.contains(".")) {
      throw outside(name);
    }
    var path = staging.resolve(Utf8Paths.of(name));
    if (!directories.contains(path.getParent())) {
      throw outside(name);
    }
    return path;
  }

  private static IOException outside(String name) {
    return new IOException("the archive's entry \"%s\" leads outside the target".formatted(name));
  }

  /// Never follows a link in the target.
  ///
  /// @param isMoving false: only checks for conflicts
  private static void merge(Path from, Path to, boolean isMoving) throws IOException {
    boolean isDirectory = Files.isDirectory(from, NOFOLLOW_LINKS);
    boolean exists = Files.exists(to, NOFOLLOW_LINKS);
    if (exists && isDirectory != Files.isDirectory(to, NOFOLLOW_LINKS)) {
      throw new IOException(
          Utf8Paths.text(to)
              + (isDirectory
                  ? " is not a directory and cannot be replaced by one"
                  : " is a directory and cannot be replaced by a file"));
    }
    if (exists && isDirectory) {
      try (var children = Files.list(from)) {
        for (var child : children.toList()) {
          merge(child, to.resolve(from.relativize(child)), isMoving);
        }
      }
    } else if (isMoving) {
      AtomicFile.renameUnsynced(from, to);
    }
  }

  private static void setMode(Path path, int mode) throws IOException {
    var permissions = EnumSet.allOf(PosixFilePermission.class);
    permissions.removeIf(permission -> (mode & bit(permission)) == 0);
    Files.setPosixFilePermissions(path, permissions);
  }

  @SuppressWarnings("EnumOrdinal") // the constants are in the order of `rwxrwxrwx`
  static int bit(PosixFilePermission permission) {
    return 0b100_000_000 >> permission.ordinal();
  }

  /// Deletes what has not been moved to the target.
  @Override
  public void close() throws IOException {
    delete(staging);
  }

  private static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
      try (var children = Files.list(path)) {
        for (var child : children.toList()) {
          delete(child);
        }
      }
    }
    Files.deleteIfExists(path);
  }
}
