package skep.project.image;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.stream.Stream;
import skep.compose.ComposeBuild;
import skep.text.ImageName;

/// Builds that differ only in the names of their image, so one run of the builder serves all.
record SharedBuild(List<ComposeBuild> members) {

  static boolean isSame(ComposeBuild a, ComposeBuild b) {
    return instructions(a).equals(instructions(b));
  }

  /// Every component of a build except `image` and `tags`.
  private static List<Object> instructions(ComposeBuild build) {
    return List.of(
        build.context(),
        build.dockerfile(),
        build.dockerfileInline(),
        build.target(),
        build.args(),
        build.labels(),
        build.secrets(),
        build.ssh(),
        build.additionalContexts(),
        build.cacheFrom(),
        build.cacheTo(),
        build.noCache(),
        build.pull(),
        build.network(),
        build.extraHosts(),
        build.shmSize(),
        build.platforms(),
        build.storedArgs(),
        build.storedSecrets());
  }

  ComposeBuild first() {
    return members.getFirst();
  }

  /// The complete names of the members' images.
  List<String> names() {
    return members.stream().map(build -> ImageName.complete(build.image())).toList();
  }

  /// All names that the files give to the image, including `build.tags`.
  List<String> tags() {
    return members.stream()
        .flatMap(build -> Stream.concat(Stream.of(build.image()), build.tags().stream()))
        .distinct()
        .toList();
  }

  /// The images' names as the files spell them, for messages.
  String title() {
    return members.stream().map(ComposeBuild::image).collect(joining(", "));
  }
}
