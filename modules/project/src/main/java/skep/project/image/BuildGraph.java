package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.project.image.DockerfileImages.ImageSource;
import skep.project.stack.SpecJson;
import skep.text.ImageName;

/// Knows which builds of a project need the images of other builds, and which builds are identical.
///
/// @param builds by the image's complete name
/// @param wanted the complete names that this run is to build; others are built only as bases
record BuildGraph(ComposeApp app, SortedMap<String, ComposeBuild> builds, Set<String> wanted) {
  private static final String SERVICE_CONTEXT = "service:";
  private static final String IMAGE_CONTEXT = "docker-image://";

  /// What a build reads.
  ///
  /// @param contexts the builds behind its additional contexts, by the context's name
  /// @param bases the builds whose images its Dockerfile names, by that name
  /// @param external the other images that its Dockerfile names
  record BuildInputs(
      SortedMap<String, ComposeBuild> contexts,
      SortedMap<String, ComposeBuild> bases,
      List<ImageSource> external) {
    boolean hasBuilt() {
      return !contexts.isEmpty() || !bases.isEmpty();
    }
  }

  static BuildGraph of(ComposeApp app) {
    var builds = new TreeMap<String, ComposeBuild>();
    for (var build : app.builds().values()) {
      ImagePusher.requireName(build.image());
      var other = builds.put(ImageName.complete(build.image()), build);
      if (other != null && !other.equals(build)) {
        throw new UserError(
            Exit.FAILED,
            "services build the image %s in different ways".formatted(build.image()),
            "give each its own `image:`; nothing was changed");
      }
    }
    return new BuildGraph(app, builds, builds.keySet());
  }

  BuildGraph wanting(Set<String> names) {
    return new BuildGraph(app, builds, names);
  }

  /// Groups `build` with all identical builds that are wanted. A build that is not wanted stays
  /// alone, because sharing would change its image along with the others.
  SharedBuild shared(ComposeBuild build) {
    return new SharedBuild(
        isWanted(build)
            ? builds.values().stream()
                .filter(other -> isWanted(other) && SharedBuild.isSame(build, other))
                .toList()
            : List.of(build));
  }

  private boolean isWanted(ComposeBuild build) {
    return wanted.contains(ImageName.complete(build.image()));
  }

  /// The wanted builds, each after those of the services that it depends on. That orders builds
  /// whose Dockerfile is not on this machine.
  List<SharedBuild> inOrder() {
    var order = new LinkedHashSet<ComposeBuild>();
    var seen = new HashSet<String>();
    app.builds().keySet().forEach(service -> visit(service, seen, order));
    return order.stream().filter(this::isWanted).map(this::shared).distinct().toList();
  }

  private void visit(String service, Set<String> seen, Set<ComposeBuild> order) {
    var spec = app.specs().services().get(service);
    if (spec != null && seen.add(service)) {
      SpecJson.read(spec).dependsOn().keySet().forEach(other -> visit(other, seen, order));
    }
    Optional.ofNullable(app.builds().get(service)).ifPresent(order::add);
  }

  /// @param ownPlatform of this machine's Engine
  BuildInputs inputs(ComposeBuild build, String platform, String ownPlatform) {
    var inputs = new BuildInputs(new TreeMap<>(), new TreeMap<>(), new ArrayList<>());
    build
        .additionalContexts()
        .forEach((name, given) ->
            builderOf(build, given).ifPresent(base -> inputs.contexts().put(name, base)));
    var replaced = build.additionalContexts().keySet().stream().map(ImageName::complete).toList();
    var predefined = new HashMap<>(variables("TARGET", platform));
    predefined.putAll(variables("BUILD", ownPlatform.isEmpty() ? platform : ownPlatform));
    for (var source :
        DockerfileImages.of(dockerfile(build), build.target(), build.args(), predefined)) {
      if (!replaced.contains(ImageName.complete(source.name()))) {
        other(build, source.name())
            .ifPresentOrElse(
                base -> inputs.bases().put(source.name(), base),
                () -> inputs.external().add(source));
      }
    }
    return inputs;
  }

  private static Map<String, String> variables(String prefix, String platform) {
    var parts = (platform + "//").split("/", -1);
    return Map.of(
        prefix + "PLATFORM",
        platform,
        prefix + "OS",
        parts[0],
        prefix + "ARCH",
        parts[1],
        prefix + "VARIANT",
        parts[2]);
  }

  private Optional<ComposeBuild> other(ComposeBuild build, String image) {
    return Optional.ofNullable(builds.get(ImageName.complete(image)))
        .filter(found -> !found.equals(build));
  }

  private Optional<ComposeBuild> builderOf(ComposeBuild build, String context) {
    if (context.startsWith(IMAGE_CONTEXT)) {
      return other(build, context.substring(IMAGE_CONTEXT.length()));
    }
    if (!context.startsWith(SERVICE_CONTEXT)) {
      return Optional.empty();
    }
    var key = context.substring(SERVICE_CONTEXT.length());
    var base = app.builds().get(StackSpecs.serviceName(app.name(), key));
    if (base == null) {
      throw new UserError(
          Exit.FAILED,
          "additional_contexts names the service %s, which this run does not build".formatted(key),
          "it needs `build:`, without `pull_policy: always`; nothing was changed");
    }
    return Optional.of(base);
  }

  /// Empty for a remote context, and for a file that the builder will miss too.
  private static String dockerfile(ComposeBuild build) {
    if (!build.dockerfileInline().isEmpty() || !build.context().startsWith("/")) {
      return build.dockerfileInline();
    }
    for (var name :
        build.dockerfile().isEmpty()
            ? List.of("Dockerfile", "dockerfile")
            : List.of(build.dockerfile())) {
      var file = Path.of(build.context()).resolve(name);
      if (Files.isRegularFile(file)) {
        try {
          return new String(Files.readAllBytes(file), UTF_8);
        } catch (IOException e) {
          throw UserError.unreadable(file, e, "nothing was changed");
        }
      }
    }
    return "";
  }
}
