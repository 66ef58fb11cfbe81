package skep.protocol.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.nio.file.Path;
import java.util.HexFormat;

/// File names in UTF-8, whatever the locale. Java encodes paths in the locale's charset, which is
/// ASCII under systemd; only its conversions from and to URIs keep the bytes.
public final class Utf8Paths {
  private Utf8Paths() {}

  public static Path of(String text) {
    if (isPlain(text)) {
      return Path.of(text);
    }
    var uri = new StringBuilder("file://");
    for (var name : text.split("/", -1)) {
      if (!name.isEmpty()) {
        uri.append('/').append(HexFormat.of().withPrefix("%").formatHex(name.getBytes(UTF_8)));
      }
    }
    var absolute = Path.of(URI.create(uri.toString()));
    return text.startsWith("/") ? absolute : absolute.subpath(0, absolute.getNameCount());
  }

  /// Bytes that are not UTF-8 become U+FFFD.
  public static String text(Path path) {
    if (isPlain(path.toString())) {
      return path.toString();
    }
    var text = Path.of("/").resolve(path).toUri().getPath().replaceFirst("/$", "");
    return path.isAbsolute() ? text : text.substring(1);
  }

  private static boolean isPlain(String text) {
    return text.chars().allMatch(c -> c < 128 && c != '?');
  }
}
