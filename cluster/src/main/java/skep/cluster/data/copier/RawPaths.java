package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.util.HexFormat;

/// Paths as strings with one character for each byte. A {@link Path}'s own text depends on the
/// locale unless it is ASCII; its URI has the bytes.
///
/// A path in a volume is like `/a/b`, and the volume's directory is the empty string.
final class RawPaths {
  private RawPaths() {}

  static String of(Path absolute) {
    var text = absolute.toString();
    if (isAscii(text)) {
      return text;
    }
    var encoded = absolute.toUri().getRawPath().replaceFirst("/$", "");
    return URLDecoder.decode(encoded.replace("+", "%2B"), ISO_8859_1);
  }

  static String name(Path absolute) {
    var path = of(absolute);
    return path.substring(path.lastIndexOf('/') + 1);
  }

  static String parent(String path) {
    return path.substring(0, path.lastIndexOf('/'));
  }

  static Path resolve(Path directory, String path) {
    if (isAscii(path)) {
      return path.isEmpty() ? directory : directory.resolve(path.substring(1));
    }
    var encoded = HexFormat.of().withPrefix("%").formatHex(path.getBytes(ISO_8859_1));
    var rooted = Path.of(URI.create("file://" + encoded.replace("%2f", "/")));
    return directory.resolve(rooted.subpath(0, rooted.getNameCount()));
  }

  private static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 127) {
        return false;
      }
    }
    return true;
  }
}
