package skep.cluster.engine.docker;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.io.IOUtils;
import org.apache.commons.io.input.CloseShieldInputStream;
import skep.text.Sha256;

/// Finds the damage that a power cut does to an image: files of an Engine's store that are empty or
/// cut off. Used for one image.
final class ImageCheck {
  /// The Engine has no typed error for a damaged layer.
  private static final Pattern DAMAGE =
      Pattern.compile(
          "integrity checksum failed|\\bEOF$|gzip: invalid|(/diff/|tar-split).*no such file");

  private static final String BLOBS = "blobs/sha256/";

  /// The Engine puts empty files there in every container.
  private static final List<String> MOUNT_POINTS =
      List.of(".dockerenv", "console", "hostname", "hosts", "resolv.conf");

  /// Names of the files that may be empty.
  private final Set<String> empty = new HashSet<>(MOUNT_POINTS);

  private boolean isListed = true;

  /// Whether the error of `docker save` means a damaged image.
  static boolean isDamage(String message) {
    return DAMAGE.matcher(message).find();
  }

  /// Compares each blob of `docker save` with its digest.
  Optional<String> readArchive(InputStream archive) throws IOException {
    var tar = new TarArchiveInputStream(archive);
    for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      if (isFile(entry) && entry.getName().startsWith(BLOBS)) {
        var hasher = Sha256.hasher();
        var blob =
            new BufferedInputStream(
                new DigestInputStream(tar, hasher) {
                  // Skipped bytes belong to the digest too.
                  @Override
                  public long skip(long count) throws IOException {
                    return IOUtils.skip(this, count);
                  }
                },
                64 << 10);
        listFiles(blob);
        blob.transferTo(OutputStream.nullOutputStream());
        if (!Sha256.digest(hasher).equals("sha256:" + entry.getName().substring(BLOBS.length()))) {
          return Optional.of(entry.getName() + " has another digest");
        }
      }
    }
    return Optional.empty();
  }

  private void listFiles(BufferedInputStream blob) throws IOException {
    blob.mark(2);
    var start = blob.readNBytes(2);
    blob.reset();
    if (start.length < 2 || start[0] == '{') {
      return;
    }
    isListed &= start[0] != 0x28 || start[1] != (byte) 0xb5; // zstd
    boolean isGzip = start[0] == 0x1f && start[1] == (byte) 0x8b;
    var shielded = CloseShieldInputStream.wrap(blob);
    try (var layer = new TarArchiveInputStream(isGzip ? new GZIPInputStream(shielded) : shielded)) {
      for (var entry = layer.getNextEntry(); entry != null; entry = layer.getNextEntry()) {
        if (!entry.isDirectory() && entry.getSize() == 0 && !entry.isSymbolicLink()) {
          empty.add(baseName(entry));
        }
      }
    } catch (IOException unknownFormat) {
      isListed = false;
    }
  }

  /// After {@link #readArchive}: looks in `docker export` for a file that is empty, although it is
  /// empty in no layer.
  Optional<String> readContainer(InputStream export) throws IOException {
    if (!isListed) {
      return Optional.empty();
    }
    var tar = new TarArchiveInputStream(export);
    for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      if (isFile(entry) && entry.getSize() == 0 && !empty.contains(baseName(entry))) {
        return Optional.of("/" + entry.getName() + " is empty");
      }
    }
    return Optional.empty();
  }

  private static boolean isFile(TarArchiveEntry entry) {
    return entry.getLinkFlag() == TarConstants.LF_NORMAL
        || entry.getLinkFlag() == TarConstants.LF_OLDNORM;
  }

  /// Without directories, since a layer may reach a file through a symbolic link.
  private static String baseName(TarArchiveEntry entry) {
    return entry.getName().substring(entry.getName().lastIndexOf('/') + 1);
  }
}
