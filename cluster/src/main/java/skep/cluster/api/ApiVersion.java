package skep.cluster.api;

import java.util.Optional;

/// Docker's API versions: those that skep supports, and the version in a path (`/v1.47/nodes`).
public final class ApiVersion {
  public static final String NEWEST = "1.51";
  public static final String OLDEST = "1.24";

  private ApiVersion() {}

  /// `path` without its version.
  public static String stripped(String path) {
    return asked(path).isPresent() ? path.substring(path.indexOf('/', 1)) : path;
  }

  /// Docker's refusal of the version in `path`; empty if it is supported or absent.
  public static Optional<String> refusal(String path) {
    var asked = asked(path);
    if (asked.isEmpty()) {
      return Optional.empty();
    }
    var version = asked.get();
    if (minor(version) > minor(NEWEST)) {
      return Optional.of(
          "client version %s is too new. Maximum supported API version is %s"
              .formatted(version, NEWEST));
    }
    return minor(version) < minor(OLDEST)
        ? Optional.of(
            "client version %s is too old. Minimum supported API version is %s, please upgrade"
                    .formatted(version, OLDEST)
                + " your client to a newer version")
        : Optional.empty();
  }

  /// The newest version that both skep and its node's engine support.
  ///
  /// @param engine the engine's newest version
  public static String supportedByBoth(String engine) {
    return engine.matches("[0-9]{1,3}\\.[0-9]{1,4}") && minor(engine) < minor(NEWEST)
        ? engine
        : NEWEST;
  }

  /// Whether `version` is one, and older than `other`.
  public static boolean isBefore(String version, String other) {
    return version.matches("[0-9]{1,3}\\.[0-9]{1,4}") && minor(version) < minor(other);
  }

  private static Optional<String> asked(String path) {
    int end = path.indexOf('/', 1);
    return end > 0 && path.substring(0, end).matches("/v[0-9]{1,3}\\.[0-9]{1,4}")
        ? Optional.of(path.substring(2, end))
        : Optional.empty();
  }

  private static int minor(String version) {
    int dot = version.indexOf('.');
    return Integer.parseInt(version.substring(0, dot)) * 10_000
        + Integer.parseInt(version.substring(dot + 1));
  }
}
