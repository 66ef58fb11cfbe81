package skep.protocol.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarUtils;
import skep.model.ModelJson;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.text.Sha256;

/// The tar archive of a volume backup. Its first entry is a manifest. Since tar has no checksum of
/// its data, one block with the SHA-256 of everything before follows the end of the archive, where
/// other programs ignore it.
public final class VolumeArchive {
  /// No volume has this name, which starts with a dot.
  public static final String MANIFEST = ".skep-backup.json";

  private static final int BLOCK = 512;
  private static final int MANIFEST_BYTES_MAX = 1 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  private VolumeArchive() {}

  /// Writes a tar archive with the volumes.
  @FunctionalInterface
  public interface TarSource {
    void writeTo(OutputStream out) throws IOException;
  }

  /// Does not close `out`.
  public static void write(BackupManifest manifest, TarSource source, OutputStream out)
      throws IOException {
    var digest = Sha256.hasher();
    var counted = new DigestOutputStream(out, digest);
    var json = ModelJson.bytes(manifest);
    var entry = new TarArchiveEntry(MANIFEST);
    entry.setSize(json.length);
    entry.setModTime(manifest.takenAt().toEpochMilli());
    var header = new byte[BLOCK];
    entry.writeEntryHeader(header);
    counted.write(header);
    counted.write(Arrays.copyOf(json, Math.ceilDiv(json.length, BLOCK) * BLOCK));
    source.writeTo(counted);
    out.write(trailer(digest));
    out.flush();
  }

  private static byte[] trailer(MessageDigest digest) {
    var line = "skep-backup sha256 " + HexFormat.of().formatHex(digest.digest());
    return (line + " ".repeat(BLOCK - 1 - line.length()) + "\n").getBytes(US_ASCII);
  }

  /// Reads the manifest without consuming it.
  ///
  /// @return empty for an archive that another program made
  /// @throws IOException if the input is not a tar archive
  public static Optional<BackupManifest> peek(BufferedInputStream in) throws IOException {
    in.mark(BLOCK + MANIFEST_BYTES_MAX);
    try {
      var header = in.readNBytes(BLOCK);
      if (header.length < BLOCK || !TarUtils.verifyCheckSum(header)) {
        throw new IOException("it is not a tar archive");
      }
      var entry = new TarArchiveEntry(header);
      if (!entry.getName().equals(MANIFEST)) {
        return Optional.empty();
      }
      int size = (int) Math.min(entry.getSize(), MANIFEST_BYTES_MAX);
      return Optional.of(ModelJson.read(BackupManifest.class, in.readNBytes(size)));
    } catch (IllegalArgumentException e) {
      throw new IOException("it is not a tar archive, or it is damaged", e);
    } finally {
      in.reset();
    }
  }

  /// Passes an archive on, and checks it. Thread-safe.
  public static final class CheckedArchive extends InputStream {
    private final InputStream in;
    private final boolean hasChecksum;
    private final MessageDigest digest = Sha256.hasher();

    /// The last bytes, which are not in the digest yet.
    private final byte[] tail;

    private int tailLength;

    /// @param hasChecksum whether skep made it. Of other archives, only the end marker is checked,
    ///   since tar accepts one that was cut off between two files
    public CheckedArchive(InputStream in, boolean hasChecksum) {
      this.in = in;
      this.hasChecksum = hasChecksum;
      this.tail = new byte[hasChecksum ? BLOCK : 2 * BLOCK];
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public synchronized int read(byte[] buffer, int offset, int length) throws IOException {
      int count = in.read(buffer, offset, length);
      if (count > 0) {
        int excess = Math.max(0, tailLength + count - tail.length);
        int fromTail = Math.min(excess, tailLength);
        int fromBuffer = excess - fromTail;
        digest.update(tail, 0, fromTail);
        digest.update(buffer, offset, fromBuffer);
        System.arraycopy(tail, fromTail, tail, 0, tailLength - fromTail);
        System.arraycopy(
            buffer, offset + fromBuffer, tail, tailLength - fromTail, count - fromBuffer);
        tailLength += count - excess;
      }
      return count;
    }

    /// Reads what tar has left. Call it once.
    ///
    /// @throws IOException if the archive is incomplete or damaged
    public synchronized void verify() throws IOException {
      var buffer = new byte[BUFFER_BYTES];
      int count = 0;
      while (count >= 0) {
        count = read(buffer, 0, buffer.length);
      }
      var expected = hasChecksum ? trailer(digest) : new byte[tail.length];
      if (tailLength < tail.length || !Arrays.equals(tail, expected)) {
        throw new IOException(
            hasChecksum
                ? "the archive is incomplete or damaged: its checksum does not match"
                : "the archive is incomplete: its end marker is missing");
      }
    }
  }
}
