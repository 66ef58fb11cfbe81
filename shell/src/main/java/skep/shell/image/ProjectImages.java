package skep.shell.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.shell.image.ImagePusher.LocalVariant;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.text.ImageName;
import skep.text.Value;

/// Builds the images of a Compose project for the nodes' platforms, and pushes them.
public final class ProjectImages {
  private static final String IMAGE = "TaskTemplate.ContainerSpec.Image";
  private static final String SERVICE_CONTEXT = "service:";

  private final CommandContext context;
  private final ComposeApp app;
  private final boolean isQuiet;

  /// By the image's complete name.
  private final Map<String, ComposeBuild> builds = new TreeMap<>();

  private Optional<Boolean> hasLoadFlag = Optional.empty();

  /// @param isQuiet whether the builder's output is shown only when it fails, even on a terminal
  public ProjectImages(CommandContext context, ComposeApp app, boolean isQuiet) {
    this.context = context;
    this.app = app;
    this.isQuiet = isQuiet;
    for (var build : app.builds().values()) {
      ImageCommands.requireName(build.image());
      var other = builds.put(ImageName.complete(build.image()), build);
      if (other != null && !other.equals(build)) {
        throw new UserError(
            Exit.FAILED,
            "services build the image %s in different ways".formatted(build.image()),
            "give each its own `image:`; nothing was changed");
      }
    }
  }

  /// The specs with their images pinned. Nothing is pushed until all builds have succeeded.
  ///
  /// @param isDry whether to describe the builds instead; their services keep the pushed images
  /// @param others pins the images that are not built
  public StackSpecs pinned(StackSpecs specs, boolean isDry, UnaryOperator<StackSpecs> others) {
    var rest = new TreeMap<>(specs.services());
    rest.values().removeIf(service -> builds.containsKey(imageOf(service)));
    var services = new TreeMap<>(specs.services());
    services.putAll(others.apply(specs.withServices(rest)).services());
    if (isDry) {
      describe();
    } else if (!builds.isEmpty()) {
      var references = buildAndPush();
      services.replaceAll(
          (_, service) ->
              Optional.ofNullable(references.get(imageOf(service)))
                  .map(reference -> service.with(IMAGE, reference))
                  .orElse(service));
    }
    return specs.withServices(services);
  }

  private static String imageOf(Value service) {
    return ImageName.complete(service.at(IMAGE).text());
  }

  private void describe() {
    if (builds.isEmpty()) {
      return;
    }
    var swarm = SwarmImages.read(context);
    builds.forEach(
        (name, build) ->
            context.line(
                "would build %s for %s, and update its services if it has changed"
                    .formatted(name, String.join(", ", platforms(build, swarm)))));
  }

  private static List<String> platforms(ComposeBuild build, SwarmImages swarm) {
    var ofNodes = BuildPlatforms.ofNodes(swarm.usable());
    var chosen = BuildPlatforms.chosen(ofNodes, build.platforms());
    if (chosen.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "%s is built for %s, but the nodes that are Ready run %s"
              .formatted(
                  build.image(), String.join(", ", build.platforms()), String.join(", ", ofNodes)),
          "change `platform:` or `build.platforms`; nothing was changed");
    }
    return chosen;
  }

  private Map<String, String> buildAndPush() {
    var name = "the images";
    try (var docker = new DockerCli(context.console())) {
      var pusher = new ImagePusher(context, docker);
      var built = new LinkedHashMap<String, List<LocalVariant>>();
      for (var build : builds.entrySet()) {
        name = build.getKey();
        built.put(name, variants(docker, pusher, build.getValue()));
      }
      var references = new TreeMap<String, String>();
      for (var image : built.entrySet()) {
        name = image.getKey();
        references.put(name, pusher.push(name, image.getValue(), true).reference());
      }
      return references;
    } catch (IOException e) {
      throw ImagePusher.failed(name, e);
    }
  }

  /// One build for each platform, since the classic image store holds one under a name.
  private List<LocalVariant> variants(DockerCli docker, ImagePusher pusher, ComposeBuild build)
      throws IOException {
    var platforms = platforms(build, pusher.swarm());
    var variants = new ArrayList<LocalVariant>();
    for (var platform : platforms) {
      build(docker, build, platform, List.of());
      variants.add(
          pusher.fromEngine(ImageName.complete(build.image()), platforms.size() == 1).stream()
              .filter(local -> BuildPlatforms.isSame(local.variant().platformName(), platform))
              .findFirst()
              .orElseThrow(
                  () ->
                      new IOException(
                          "docker built it for another platform than %s; check FROM --platform"
                              .formatted(platform))));
    }
    return variants;
  }

  /// @param waiting the builds that need this one as a context
  private void build(
      DockerCli docker, ComposeBuild build, String platform, List<ComposeBuild> waiting)
      throws IOException {
    if (waiting.contains(build)) {
      throw new UserError(
          Exit.FAILED, "the additional_contexts of %s form a cycle".formatted(build.image()), "");
    }
    var chain = new ArrayList<>(waiting);
    chain.add(build);
    var contexts = new TreeMap<String, String>();
    for (var more : build.additionalContexts().entrySet()) {
      contexts.put(more.getKey(), contextOf(docker, more.getValue(), platform, chain));
    }
    var line =
        BuildLine.of(
            build, platform, dockerfile(docker, build), contexts, context.console().environment());
    var arguments = new ArrayList<>(line.arguments());
    if (hasLoadFlag(docker)) {
      arguments.add(1, "--load");
    }
    context.line("building %s for %s".formatted(build.image(), platform));
    var result =
        docker.run(arguments, line.variables(), context.console().isTerminal() && !isQuiet);
    if (!result.isOk()) {
      result.output().lines().forEach(context::warn);
      throw new UserError(
          Exit.FAILED,
          "building %s for %s failed".formatted(build.image(), platform),
          "see the builder's output above; nothing was changed");
    }
  }

  /// A builder outside the Engine keeps the result to itself without `--load`; the legacy builder
  /// refuses the flag.
  private boolean hasLoadFlag(DockerCli docker) throws IOException {
    if (hasLoadFlag.isEmpty()) {
      hasLoadFlag = Optional.of(docker.run("build", "--help").output().contains("--load"));
    }
    return hasLoadFlag.get();
  }

  private String contextOf(
      DockerCli docker, String given, String platform, List<ComposeBuild> chain)
      throws IOException {
    if (!given.startsWith(SERVICE_CONTEXT)) {
      return given;
    }
    var key = given.substring(SERVICE_CONTEXT.length());
    var base = app.builds().get(StackSpecs.serviceName(app.name(), key));
    if (base == null) {
      throw new UserError(
          Exit.FAILED,
          "additional_contexts names the service %s, which this run does not build".formatted(key),
          "it needs `build:`, and its profile must be enabled; nothing was changed");
    }
    build(docker, base, platform, chain);
    return "docker-image://" + base.image();
  }

  /// Docker looks for `--file` from the current directory, and Compose from the context.
  private static String dockerfile(DockerCli docker, ComposeBuild build) throws IOException {
    if (!build.dockerfileInline().isEmpty()) {
      return Files.writeString(docker.newFile(), build.dockerfileInline()).toString();
    }
    return build.dockerfile().isEmpty() || !build.context().startsWith("/")
        ? build.dockerfile()
        : Path.of(build.context()).resolve(build.dockerfile()).toString();
  }
}
