package skep.project.image;

import java.io.IOException;
import java.util.List;

/// The Engine that runs the builds of one command, and the names that they have in it.
sealed interface BuildEngine permits LocalNames, NodeEngine {
  /// Empty if the Engine does not tell.
  String ownPlatform();

  default boolean isOwn(String platform) {
    return ownPlatform().isEmpty() || BuildPlatforms.isSame(platform, ownPlatform());
  }

  /// The names that the next build gives to its image. Call it before each build.
  List<String> tags(SharedBuild build, String platform) throws IOException;

  /// A name that no registry has, for the image that was last built as `image`. It lasts until the
  /// end of the run.
  String alias(String image) throws IOException;
}
