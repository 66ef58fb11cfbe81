package skep.core.images;

import java.util.Optional;

/// References to an image that only one node's Engine has, for services that run in place. The
/// digest is the image's id with a constant end, so a reference alone shows that no registry has
/// it. An Engine finds the image by the rest of the id.
public final class HostPins {
  /// "skep-hst" in ASCII.
  private static final String SUFFIX = "736b65702d687374";

  private static final String ALGORITHM = "sha256:";
  private static final int DIGITS = 64;

  private HostPins() {}

  /// @param id `sha256:...`
  public static String of(String name, String id) {
    return name + "@" + id.substring(0, id.length() - SUFFIX.length()) + SUFFIX;
  }

  /// The beginning of the image's id; empty for any other reference.
  public static Optional<String> idIn(String reference) {
    int start = reference.length() - DIGITS;
    return reference.endsWith(SUFFIX) && reference.startsWith(ALGORITHM, start - ALGORITHM.length())
        ? Optional.of(reference.substring(start, reference.length() - SUFFIX.length()))
        : Optional.empty();
  }

  public static boolean isOne(String reference) {
    return idIn(reference).isPresent();
  }
}
