package skep.project.image;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import skep.model.Node;
import skep.model.NodeDescription.Platform;

/// The platforms to build for, as `docker build --platform` names them.
final class BuildPlatforms {
  private BuildPlatforms() {}

  static List<String> ofNodes(List<Node> nodes) {
    var names =
        nodes.stream()
            .map(node -> node.description().platform())
            .filter(platform -> !platform.architecture().isEmpty())
            .map(BuildPlatforms::name)
            .sorted()
            .toList();
    // The oldest version of ARM runs on the later ones.
    return names.stream()
        .map(name -> names.stream().filter(other -> isSame(name, other)).findFirst().orElse(name))
        .distinct()
        .toList();
  }

  private static String name(Platform platform) {
    var variant =
        switch (platform.architecture().toLowerCase(Locale.ROOT)) {
          case "armv6l", "armel" -> "/v6";
          case "armv7l", "armv8l", "armhf" -> "/v7";
          default -> "";
        };
    return platform.os() + "/" + platform.goArchitecture() + variant;
  }

  /// The nodes' platforms that a service allows, in the service's spelling.
  ///
  /// @param allowed none: all
  static List<String> chosen(List<String> ofNodes, List<String> allowed) {
    return allowed.isEmpty()
        ? ofNodes
        : ofNodes.stream()
            .flatMap(own -> allowed.stream().filter(other -> isSame(own, other)).limit(1))
            .toList();
  }

  /// Returns the error for a build that produced an image for another platform than `platform`.
  static IOException missed(String platform) {
    return new IOException(
        "docker built it for another platform than %s; check FROM --platform".formatted(platform));
  }

  /// Compares system and architecture.
  static boolean isSame(String a, String b) {
    return canonical(a).equals(canonical(b));
  }

  private static String canonical(String platform) {
    var parts = List.of(platform.toLowerCase(Locale.ROOT).split("/", -1));
    return parts.size() == 1
        ? "linux/" + new Platform(parts.getFirst(), "").goArchitecture()
        : parts.getFirst() + "/" + new Platform(parts.get(1), "").goArchitecture();
  }
}
