package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.compose.ComposeBuild;
import skep.health.SafeText;
import skep.model.PushedImage;
import skep.text.Sha256;

/// Compares the arguments of a build with those that an image was built with. The swarm stores only
/// short hashes, which show that two values differ but are too short to confirm a guessed password.
/// The class is pure.
final class BuildArguments {
  /// This key is always stored, so that an image without arguments differs from an image whose
  /// arguments are unknown.
  private static final String TARGET = "build.target";

  private static final int DIGITS = 4;

  private BuildArguments() {}

  static SortedMap<String, String> hashes(ComposeBuild build) {
    var hashes = new TreeMap<>(build.args());
    hashes.put(TARGET, build.target());
    hashes.replaceAll(
        (name, value) -> Sha256.hex((name + "=" + value).getBytes(UTF_8)).substring(0, DIGITS));
    return hashes;
  }

  /// Returns a warning, unless `build` would use the arguments that `image` was built with.
  static Optional<String> warning(PushedImage image, ComposeBuild build, String service) {
    var theirs = image.arguments();
    var own = hashes(build);
    var names = new TreeSet<>(theirs.isEmpty() ? build.args().keySet() : own.keySet());
    names.addAll(theirs.keySet());
    names.removeIf(name -> Objects.equals(own.get(name), theirs.get(name)));
    var text =
        "warning: the image of %s %s built with another value of %s than this project has; its files keep that value, and a plain `skep up` builds again"
            .formatted(
                service, theirs.isEmpty() ? "may have been" : "was", String.join(", ", names));
    return names.isEmpty() ? Optional.empty() : Optional.of(SafeText.line(text));
  }
}
