package skep.protocol.tree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

/// Writes a file, link or directory as a tar archive. Entries belong to root, and keep their
/// permissions and modification times.
public final class TarPacker {
  private TarPacker() {}

  /// Does not close `out`.
  ///
  /// @param name of `source` in the archive; empty: only the contents of the directory
  /// @param skipped receives the names of sockets, pipes and devices
  /// @param keepsOwners whether entries have the user and group ids of their files
  public static void pack(
      Path source, String name, OutputStream out, Consumer<String> skipped, boolean keepsOwners)
      throws IOException {
    var buffered = new BufferedOutputStream(out, 256 << 10);
    var tar = new TarArchiveOutputStream(buffered, "UTF-8");
    tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
    tar.setAddPaxHeadersForNonAsciiNames(true);
    add(tar, source, name, skipped, keepsOwners);
    tar.finish();
    buffered.flush();
  }

  private static void add(
      TarArchiveOutputStream tar,
      Path path,
      String name,
      Consumer<String> skipped,
      boolean keepsOwners)
      throws IOException {
    var file = Files.readAttributes(path, PosixFileAttributes.class, NOFOLLOW_LINKS);
    if (file.isOther()) {
      skipped.accept(Utf8Paths.text(path));
      return;
    }
    if (!name.isEmpty()) {
      var entry = entry(path, name, file);
      if (keepsOwners) {
        entry.setUserId((int) Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS));
        entry.setGroupId((int) Files.getAttribute(path, "unix:gid", NOFOLLOW_LINKS));
      }
      tar.putArchiveEntry(entry);
      if (file.isRegularFile()) {
        Files.copy(path, tar);
      }
      tar.closeArchiveEntry();
    }
    if (file.isDirectory()) {
      try (var children = Files.list(path)) {
        for (var child : children.sorted().toList()) {
          var childName = Utf8Paths.text(path.relativize(child));
          add(
              tar,
              child,
              name.isEmpty() ? childName : name + "/" + childName,
              skipped,
              keepsOwners);
        }
      }
    }
  }

  private static TarArchiveEntry entry(Path path, String name, PosixFileAttributes file)
      throws IOException {
    TarArchiveEntry entry;
    if (file.isSymbolicLink()) {
      entry = new TarArchiveEntry(name, TarConstants.LF_SYMLINK);
      entry.setLinkName(Utf8Paths.text(Files.readSymbolicLink(path)));
    } else if (file.isDirectory()) {
      entry = new TarArchiveEntry(name + "/");
    } else {
      entry = new TarArchiveEntry(name);
      entry.setSize(file.size());
    }
    entry.setMode(file.permissions().stream().mapToInt(TarUnpacker::bit).sum());
    entry.setModTime(file.lastModifiedTime().toMillis() / 1000 * 1000);
    return entry;
  }
}
