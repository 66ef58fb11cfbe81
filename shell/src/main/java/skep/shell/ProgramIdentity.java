package skep.shell;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Identity of the jar that a process runs, as `launch.sh` makes it of the jar that it would start.
/// On one host it is the file's (`INODE-SIZE-TIME`), which takes no time to find out. For a remote
/// daemon it is that of the content: `zip-LENGTH-SUM` of the list of its entries, which has their
/// checksums.
final class ProgramIdentity {
  private static final String CONTENT = "zip-";
  private static final int END_BYTES = 22;
  private static final int END_LENGTH = 12;

  private final String jar;
  private final String file;
  private volatile @Nullable String content;

  /// @param jar path; one without a file has no identity
  ProgramIdentity(String jar) {
    this.jar = jar;
    this.file = file(jar);
  }

  /// Whether a launcher means this program.
  boolean isNamed(String given) {
    return !file.isEmpty() && given.equals(given.startsWith(CONTENT) ? content() : file);
  }

  private String content() {
    var known = content;
    if (known == null) {
      var read = content(jar);
      // what has replaced the file since the start is not what runs
      known = file.equals(file(jar)) ? read : "replaced";
      content = known;
    }
    return known;
  }

  static String file(String jar) {
    try {
      var path = Path.of(jar);
      var inode = Files.getAttribute(path, "unix:ino");
      long seconds = Files.getLastModifiedTime(path).to(TimeUnit.SECONDS);
      return inode + "-" + Files.size(path) + "-" + seconds;
    } catch (IOException | UnsupportedOperationException _) {
      return "";
    }
  }

  static String content(String jar) {
    try (var in = new RandomAccessFile(jar, "r")) {
      var end = read(in, in.length() - END_BYTES, END_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      int length = end.getInt(END_LENGTH);
      var entries = read(in, in.length() - END_BYTES - length, length);
      int sum = 0;
      while (entries.remaining() >= Integer.BYTES) {
        sum += entries.getInt();
      }
      return CONTENT + length + "-" + Integer.toUnsignedString(sum);
    } catch (IOException | IllegalArgumentException _) {
      return "";
    }
  }

  private static ByteBuffer read(RandomAccessFile in, long from, int length) throws IOException {
    var bytes = new byte[length];
    in.seek(from);
    in.readFully(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
