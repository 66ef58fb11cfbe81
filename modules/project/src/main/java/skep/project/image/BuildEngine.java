package skep.project.image;

import java.io.IOException;
import java.util.List;

/// The Docker Engine that runs the builds of one command, and the tags that the built images get in
/// that Engine.
sealed interface BuildEngine permits LocalNames, NodeEngine {
  /// Returns the Engine's platform, or an empty string if the Engine does not report it.
  String ownPlatform();

  default boolean isOwn(String platform) {
    return ownPlatform().isEmpty() || BuildPlatforms.isSame(platform, ownPlatform());
  }

  /// Returns the tags that the next build gives to its image. Call this method before each build.
  List<String> tags(SharedBuild build, String platform) throws IOException;

  /// Returns a temporary name for the image that was last built as `image`. No registry has this
  /// name, and it is valid until the run ends.
  String alias(String image) throws IOException;
}
