package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.compose.ComposeBuild;
import skep.model.PushedImage;
import skep.text.Sha256;

/// Compares the arguments of a build with those that an image was built with. The swarm keeps only
/// short hashes, which tell that two values differ and confirm no guess of a password. Pure.
final class BuildArguments {
  /// Always present, so that an image without arguments differs from one with unknown arguments.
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

  /// The end of a sentence about `image`; empty if `build` would use the same arguments.
  static Optional<String> doubt(PushedImage image, ComposeBuild build) {
    var theirs = image.arguments();
    var own = hashes(build);
    List<String> names =
        theirs.isEmpty()
            ? List.copyOf(build.args().keySet())
            : Stream.concat(own.keySet().stream(), theirs.keySet().stream())
                .filter(name -> !Objects.equals(own.get(name), theirs.get(name)))
                .distinct()
                .toList();
    return Optional.of(
            "%s built with another value of %s"
                .formatted(theirs.isEmpty() ? "may have been" : "was", String.join(", ", names)))
        .filter(_ -> !names.isEmpty());
  }
}
