package skep.text;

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
    var name =
        reference
            .group("name")
            .replaceFirst("^(?:index\\.)?docker\\.io/", "")
            .replaceFirst("^library/(?=[^/]+$)", "");
    var rest = image.substring(reference.end("name"));
    return name + (rest.isEmpty() ? ":latest" : rest);
  }

  /// The first part of an image's name if it looks like a host, else `docker.io`.
  public static String registry(String image) {
    var first = image.substring(0, Math.max(0, image.indexOf('/')));
    boolean isHost = first.contains(".") || first.contains(":") || first.equals("localhost");
    return isHost ? first : "docker.io";
  }

  /// Whether `image` is `tagged` with a digest: `nginx:1@sha256:...` and `nginx:1`.
  public static boolean isPinned(String image, String tagged) {
    return image.startsWith(tagged + "@");
  }
}
