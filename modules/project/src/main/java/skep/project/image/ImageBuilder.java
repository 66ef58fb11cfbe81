package skep.project.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeBuild;
import skep.project.image.BuildGraph.BuildInputs;

/// Runs the builds of a project, each on the bases that this run has built. Used for one run.
final class ImageBuilder {
  private static final Pattern BUILDER = Pattern.compile("(?m)^Name: +(\\S+)\\RDriver: +(\\S+)");
  private static final String INSTALL_BUILDX =
      "install the package docker-buildx-plugin or docker-buildx; on macOS, run `brew install docker-buildx && mkdir -p ~/.docker/cli-plugins && ln -sf $(brew --prefix)/bin/docker-buildx ~/.docker/cli-plugins/`";

  private final ProjectContext context;
  private final DockerCli docker;
  private final BuildEngine engine;
  private final BuildGraph graph;
  private final ImageSteps steps;
  private final boolean isShown;
  private final boolean isForHost;

  /// A builder outside the Engine keeps the result to itself without `--load`; the legacy builder
  /// refuses the flag.
  private final boolean hasLoadFlag;

  /// The name of the selected builder if it is outside the Engine, and so cannot see its images.
  private final Optional<String> outsideBuilder;

  /// The name of the node whose Engine builds, or empty if this machine's Engine builds.
  private final Optional<String> node;

  /// The platform for which each build was last made.
  private final Map<SharedBuild, String> built = new HashMap<>();

  /// @param isShown whether the builder's output is shown as it comes
  /// @param isForHost whether containers are created from the very image that is built
  ImageBuilder(
      ProjectContext context,
      DockerCli docker,
      BuildEngine engine,
      BuildGraph graph,
      boolean isShown,
      boolean isForHost)
      throws IOException {
    this.context = context;
    this.docker = docker;
    this.engine = engine;
    this.graph = graph;
    this.steps = new ImageSteps(context.ui(), graph);
    this.isShown = isShown;
    this.isForHost = isForHost;
    this.node =
        engine instanceof NodeEngine remote ? Optional.of(remote.node().name()) : Optional.empty();
    // Each of the two calls starts the plugin buildx, which is slow, so they run side by side.
    var selected =
        new FutureTask<>(
            () -> node.isPresent() ? Optional.<String>empty() : outsideBuilder(docker));
    Thread.ofPlatform().daemon().start(selected);
    try {
      this.hasLoadFlag = docker.run("build", "--help").output().contains("--load");
      this.outsideBuilder = hasLoadFlag ? DockerCli.await(selected) : Optional.empty();
    } finally {
      selected.cancel(true);
    }
  }

  /// Whether this machine's own Engine would emulate a platform.
  boolean emulates(String platform) {
    return outsideBuilder.isEmpty() && !engine.isOwn(platform);
  }

  /// Builds the image for `platform`. Afterwards the build's tags refer to that image.
  void build(SharedBuild build, String platform) throws IOException {
    build(build, platform, List.of());
  }

  /// @param waiting the builds that need this one
  private void build(SharedBuild build, String platform, List<SharedBuild> waiting)
      throws IOException {
    if (built.containsKey(build) && BuildPlatforms.isSame(built.get(build), platform)) {
      return;
    }
    if (waiting.contains(build)) {
      throw new UserError(
          Exit.FAILED, "the additional_contexts of %s form a cycle".formatted(build.title()), "");
    }
    requireBuilderFor(build, platform);
    var chain = new ArrayList<>(waiting);
    chain.add(build);
    var inputs = graph.inputs(build.first(), platform, engine.ownPlatform());
    // Two Dockerfiles may name each other's earlier images.
    inputs.bases().values().removeIf(base -> chain.contains(graph.shared(base)));
    for (var base : inputs.bases().values()) {
      boolean isAllowed = !BuildPlatforms.chosen(List.of(platform), base.platforms()).isEmpty();
      build(graph.shared(base), isAllowed ? platform : base.platforms().getFirst(), chain);
    }
    for (var base : inputs.contexts().values()) {
      build(graph.shared(base), platform, chain);
    }
    run(build, platform, inputs);
    built.put(build, platform);
    steps.show(build.first().image(), "built", "");
  }

  /// In the containerd store, the legacy builder takes a base's layers for the Engine's own
  /// platform, whatever the target is.
  private void requireBuilderFor(SharedBuild build, String platform) throws IOException {
    if (hasLoadFlag
        || engine.isOwn(platform)
        || !docker.output("info", "--format", "{{.DriverStatus}}").contains("io.containerd.")) {
      return;
    }
    throw needsBuildx(
        "cannot build %s for %s without buildx: with the containerd image store, Docker's legacy builder builds correctly only for %s"
            .formatted(build.title(), platform, engine.ownPlatform()));
  }

  private UserError needsBuildx(String message) {
    boolean isOff =
        context.environment().getOrDefault("DOCKER_BUILDKIT", "").matches("(?i)0|f|false");
    return new UserError(
        Exit.FAILED,
        message,
        isOff
            ? "unset DOCKER_BUILDKIT; if `docker buildx version` fails, " + INSTALL_BUILDX
            : INSTALL_BUILDX);
  }

  private void run(SharedBuild shared, String platform, BuildInputs inputs) throws IOException {
    var build = shared.first();
    var place = node.map("on "::concat).orElse("for " + platform);
    var work = "building %s %s".formatted(shared.title(), place);
    if (context.ui().hasTable()) {
      steps.show(build.image(), "building", place);
    } else {
      context.line(work);
      context.ui().flush();
    }
    boolean isOutside = inputs.hasBuilt() && outsideBuilder.isPresent();
    var contexts = new TreeMap<>(build.additionalContexts());
    var named = new TreeMap<>(inputs.contexts());
    // Neither an outside builder nor a node knows a built base by the name in the Dockerfile.
    if (isOutside || node.isPresent()) {
      named.putAll(inputs.bases());
    }
    boolean needsBuildKit =
        !named.isEmpty()
            || !contexts.isEmpty()
            || !build.secrets().isEmpty()
            || !build.ssh().isEmpty();
    if (node.isPresent() && !hasLoadFlag && needsBuildKit) {
      throw needsBuildx(
          "cannot build %s %s without buildx, because it uses secrets, SSH, a further context or the image of another service"
              .formatted(shared.title(), place));
    }
    for (var base : named.entrySet()) {
      // BuildKit asks the registry first for a context's layers, so it gets a name that none has.
      var image = base.getValue().image();
      contexts.put(
          base.getKey(),
          isOutside ? OciLayout.of(docker, image) : "docker-image://" + engine.alias(image));
    }
    var secretFiles = new TreeMap<String, String>();
    for (var secret : build.secrets()) {
      if (secret.file().isEmpty() && build.storedSecrets().contains(secret.id())) {
        secretFiles.put(
            secret.id(), Files.writeString(docker.newFile(), secret.value()).toString());
      }
    }
    var line =
        BuildLine.of(
            build,
            engine.tags(shared, platform),
            platform,
            dockerfile(build),
            contexts,
            docker.environment(),
            secretFiles);
    var arguments = new ArrayList<>(line.arguments());
    // --pull would also replace the bases that were just built.
    if (inputs.hasBuilt() && !isOutside && arguments.remove("--pull")) {
      for (var source : inputs.external()) {
        var wanted = source.platform().isEmpty() ? platform : source.platform();
        require(
            build,
            List.of("pull", "--platform=" + wanted, "--", source.name()),
            Map.of(),
            "pulling %s for %s".formatted(source.name(), shared.title()));
      }
    }
    if (node.isPresent()) {
      // Force gzip, because nodes cannot read the zstd layers that a base image may have. Without
      // --force-rm, the legacy builder would leave a container on the node after a failure.
      arguments.add(
          1,
          hasLoadFlag
              ? "--output=type=docker,compression=gzip,force-compression=true"
              : "--force-rm");
    } else if (hasLoadFlag) {
      arguments.add(1, "--load");
    }
    var variables = new TreeMap<>(line.variables());
    // Without the variable, `docker build` ignores what `docker buildx use` has selected.
    outsideBuilder.ifPresent(name -> variables.put("BUILDX_BUILDER", name));
    if (isForHost) {
      // In the containerd store, an attestation gives each build of the same image another id.
      variables.put("BUILDX_NO_DEFAULT_ATTESTATIONS", "1");
    } else {
      // All copies of a project build under the same names on this machine.
      var label = InspectedImage.BUILT_FOR + "=" + graph.app().name();
      arguments.add(arguments.lastIndexOf("--"), "--label=" + label);
    }
    require(build, arguments, variables, work);
  }

  private void require(
      ComposeBuild build, List<String> arguments, Map<String, String> variables, String what)
      throws IOException {
    boolean isOk =
        context.ui().hasTable()
            ? steps.fold(build.image(), docker, arguments, variables)
            : succeeds(arguments, variables);
    if (!isOk) {
      throw new UserError(
          Exit.FAILED, what + " failed", "see the builder's output above; nothing was changed");
    }
  }

  private boolean succeeds(List<String> arguments, Map<String, String> variables)
      throws IOException {
    var result =
        isShown && !context.ui().isTerminal()
            ? docker.follow(arguments, variables, "")
            : docker.run(arguments, variables, isShown);
    if (!result.isOk() && !isShown) {
      result.output().lines().forEach(context::warn);
    }
    return result.isOk();
  }

  /// `docker buildx inspect` describes the builder in `BUILDX_BUILDER`, or else the selected one.
  private static Optional<String> outsideBuilder(DockerCli docker) throws IOException {
    var found = BUILDER.matcher(docker.run("buildx", "inspect").output());
    return found.find() && !found.group(2).equals("docker")
        ? Optional.of(found.group(1))
        : Optional.empty();
  }

  /// Docker looks for `--file` from the current directory, and Compose from the context.
  private String dockerfile(ComposeBuild build) throws IOException {
    if (!build.dockerfileInline().isEmpty()) {
      return Files.writeString(docker.newFile(), build.dockerfileInline()).toString();
    }
    return build.dockerfile().isEmpty() || !build.context().startsWith("/")
        ? build.dockerfile()
        : Path.of(build.context()).resolve(build.dockerfile()).toString();
  }
}
