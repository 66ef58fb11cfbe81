package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;

/// The {@link RawPaths} to which a pass is limited. A directory stands only for itself.
///
/// @param paths true if the receiver first deletes what it has there
record ChangeList(SortedMap<String, Boolean> paths) {
  /// With more changes, a pass reads the whole tree.
  static final int PATHS_MAX = 200_000;

  private static final int CHARS_MAX = 64 << 20;

  /// Whether a path is a directory, and no symbolic link leads to it.
  static boolean isRealDirectory(Path root, String path) {
    return path.isEmpty()
        || (isRealDirectory(root, RawPaths.parent(path))
            && Files.isDirectory(RawPaths.resolve(root, path), NOFOLLOW_LINKS));
  }

  /// For rsync's `--files-from`. A name with `./` brings the attributes of the directories above
  /// it, including the volume's own. That one alone would bring all its entries.
  void writeNames(Path file) throws IOException {
    var names = new StringBuilder(paths.isEmpty() ? ".\0" : "");
    paths.keySet().forEach(path -> names.append('.').append(path).append('\0'));
    Files.writeString(file, names, ISO_8859_1);
  }

  void write(OutputStream to) throws IOException {
    var out = new DataOutputStream(new BufferedOutputStream(to, 64 << 10));
    out.writeInt(paths.size());
    for (var entry : paths.entrySet()) {
      out.writeUTF(entry.getKey());
      out.writeBoolean(entry.getValue());
    }
    out.flush();
  }

  /// Reads no byte too many.
  static ChangeList read(InputStream from) throws IOException {
    var in = new DataInputStream(from);
    var paths = new TreeMap<String, Boolean>();
    int chars = 0;
    for (int left = in.readInt(); left > 0; left--) {
      var path = in.readUTF();
      chars += path.length();
      if (!isValid(path) || chars > CHARS_MAX || paths.size() > PATHS_MAX) {
        throw new IOException("protocol error: an invalid list of changes");
      }
      paths.put(path, in.readBoolean());
    }
    return new ChangeList(paths);
  }

  private static boolean isValid(String path) {
    return path.startsWith("/")
        && path.length() < 4096
        && path.chars().allMatch(c -> c > 0 && c < 256)
        && Arrays.stream(path.substring(1).split("/", -1))
            .noneMatch(name -> name.isEmpty() || name.equals(".") || name.equals(".."));
  }
}
