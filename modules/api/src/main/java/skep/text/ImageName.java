package skep.text;

import java.util.Optional;
import java.util.regex.Pattern;

/// Names of images as Docker's client writes them.
public final class ImageName {
  private static final String DOMAIN =
      "(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*"
          + "|\\[[0-9a-fA-F:]+])(?::\\d+)?/";

  private static final String PART = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";

  private static final Pattern REFERENCE =
      Pattern.compile(
          "(?<name>(?:%s)?%s(?:/%s)*)(?::\\w[\\w.-]{0,127})?(?:@[a-zA-Z0-9+._-]+:[0-9a-fA-F]{32,})?"
              .formatted(DOMAIN, PART, PART));

  /// What Docker leaves out: its own registry, and there the namespace of official images.
  private static final Pattern DEFAULT_PREFIX =
      Pattern.compile("^(?:(?:index\\.)?docker\\.io/)?(?:library/(?=[^/]+$))?");

  private ImageName() {}

  public static boolean isValid(String image) {
    return REFERENCE.matcher(image).matches();
  }

  /// `image` with its tag, `latest` if it has none, and without the parts that Docker leaves out:
  /// `docker.io/library/nginx` is `nginx:latest`. An invalid name is returned unchanged.
  public static String complete(String image) {
    var reference = REFERENCE.matcher(image);
    if (!reference.matches()) {
      return image;
    }
    var name = DEFAULT_PREFIX.matcher(reference.group("name")).replaceFirst("");
    var rest = image.substring(reference.end("name"));
    return name + (rest.isEmpty() ? ":latest" : rest);
  }

  /// The first part of an image's name if it looks like a host, else `docker.io`.
  public static String registry(String image) {
    var first = image.substring(0, Math.max(0, image.indexOf('/')));
    boolean isHost = first.contains(".") || first.contains(":") || first.equals("localhost");
    return isHost ? first : "docker.io";
  }

  /// `nginx:1` of `nginx:1@sha256:...`.
  public static String withoutDigest(String image) {
    int at = image.indexOf('@');
    return at < 0 ? image : image.substring(0, at);
  }

  /// `sha256:...` of `nginx:1@sha256:...`.
  public static Optional<String> digest(String image) {
    int at = image.indexOf('@');
    return at < 0 ? Optional.empty() : Optional.of(image.substring(at + 1));
  }

  /// `image` without its tag and digest. A registry's port stays.
  public static String repository(String image) {
    var tagged = withoutDigest(image);
    int colon = tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
    return colon < 0 ? tagged : tagged.substring(0, colon);
  }

  /// `1` of `nginx:1@sha256:...`.
  public static Optional<String> tag(String image) {
    var rest = withoutDigest(image).substring(repository(image).length());
    return rest.isEmpty() ? Optional.empty() : Optional.of(rest.substring(1));
  }

  /// Whether `image` is `tagged` with a digest: `nginx:1@sha256:...` and `nginx:1`.
  public static boolean isPinned(String image, String tagged) {
    return image.startsWith(tagged + "@");
  }
}
