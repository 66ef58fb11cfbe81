package skep.core.orchestrator;

import java.util.List;
import skep.model.Node;
import skep.model.NodeDescription.Platform;

/// Compares the platforms of an image with that of a node.
public final class NodePlatforms {
  private NodePlatforms() {}

  /// An image that names no platform runs anywhere, and a node with an unknown one runs any image.
  public static boolean hasAny(List<Platform> platforms, Node node) {
    var actual = node.description().platform();
    for (var platform : platforms) {
      if (isMatch(platform.os(), actual.os())
          && isMatch(platform.goArchitecture(), actual.goArchitecture())) {
        return true;
      }
    }
    return platforms.isEmpty();
  }

  private static boolean isMatch(String wanted, String actual) {
    return wanted.isEmpty() || actual.isEmpty() || wanted.equalsIgnoreCase(actual);
  }
}
