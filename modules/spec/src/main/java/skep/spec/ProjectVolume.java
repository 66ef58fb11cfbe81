package skep.spec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.model.VolumeBackup;

/// The volume that stands for a writable path. Its name encodes the path, so the data is found
/// again after `down`, from any checkout: `shop__dir--var--data`, `shop__file--nginx.conf`,
/// `host--srv--app`.
///
/// @param path relative to the project (empty: the project itself), or absolute on the host
/// @param isFile whether the volume holds one file, under that file's name
public record ProjectVolume(String path, boolean isFile) {
  /// Begins the name of a volume that stands for a directory of a project that runs in place.
  public static final String IN_PLACE_PREFIX = "in-place--";

  private static final String HOST = "host";
  private static final String DIRECTORY = "__dir";
  private static final String FILE = "__file";
  private static final String SEPARATOR = "--";

  /// What a volume's name cannot hold, and what would be taken for a separator or an escape.
  private static final Pattern ESCAPED = Pattern.compile("[^a-zA-Z0-9_.-]|^-|-$|-(?=-)|_(?=x|_)");

  private static final Pattern ESCAPES = Pattern.compile("(?:_x[0-9a-f]{2})+");

  public boolean isOnHost() {
    return path.startsWith("/");
  }

  /// All projects share the volume of a host directory.
  public String name(String project) {
    var name = new StringBuilder(isOnHost() ? HOST : project + (isFile ? FILE : DIRECTORY));
    for (var segment : path.split("/", -1)) {
      if (!segment.isEmpty()) {
        name.append(SEPARATOR)
            .append(
                ESCAPED
                    .matcher(segment)
                    .replaceAll(found -> hex().formatHex(found.group().getBytes(UTF_8))));
      }
    }
    return name.toString();
  }

  /// The inverse of {@link #name}.
  public static Optional<ProjectVolume> parse(String project, String name) {
    for (var prefix : new String[] {HOST, project + DIRECTORY, project + FILE}) {
      if (!name.startsWith(prefix)) {
        continue;
      }
      var segments = new ArrayList<String>();
      for (var segment : name.substring(prefix.length()).split(SEPARATOR, -1)) {
        segments.add(
            ESCAPES
                .matcher(segment)
                .replaceAll(found ->
                    Matcher.quoteReplacement(new String(hex().parseHex(found.group()), UTF_8))));
      }
      var path = String.join("/", segments);
      var volume =
          new ProjectVolume(
              prefix.equals(HOST) ? path : path.replaceFirst("^/", ""), prefix.endsWith(FILE));
      if (volume.name(project).equals(name)) {
        return Optional.of(volume);
      }
    }
    return Optional.empty();
  }

  /// The name under which backups know a single file of a project that runs in place, such as
  /// `in-place-file--srv--wiki--app.db`. No volume stands for that file.
  ///
  /// @param path absolute
  public static String nameOfHostFile(String path) {
    return VolumeBackup.FILE_PREFIX
        + new ProjectVolume(path, false).name("").replaceFirst("^" + HOST + SEPARATOR, "");
  }

  /// The inverse of [#nameOfHostFile].
  public static Optional<String> hostFile(String name) {
    return name.startsWith(VolumeBackup.FILE_PREFIX)
        ? parse("", HOST + SEPARATOR + name.substring(VolumeBackup.FILE_PREFIX.length()))
            .map(ProjectVolume::path)
        : Optional.empty();
  }

  /// Whether the volume with this name holds one file.
  public static boolean isOfFile(String name) {
    return name.contains(FILE + SEPARATOR);
  }

  /// As the user writes it.
  public String display() {
    return isOnHost() || path.equals("..") || path.startsWith("../")
        ? path
        : path.isEmpty() ? "." : "./" + path;
  }

  private static HexFormat hex() {
    return HexFormat.of().withPrefix("_x");
  }
}
