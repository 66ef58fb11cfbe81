package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.ComposeFaults.ComposeException;
import skep.model.Service;
import skep.project.env.DeployRights;
import skep.project.env.SwarmVariables;
import skep.project.image.EarlierImages;
import skep.project.image.HostEngine;
import skep.project.image.HostWork;
import skep.project.image.ImageBuild;
import skep.project.image.ImageResolver;
import skep.project.image.PendingPulls;
import skep.project.image.StackImages;
import skep.project.origin.OriginList;
import skep.project.stack.FileFaults;
import skep.project.stack.Stacks;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.compose.ComposeEvent.PullPhase;
import skep.shell.flags.Environment;
import skep.shell.project.UpFlags;
import skep.text.ImageName;

/// `skep compose pull` and `build`. Both prepare images for the next `up`, and replace no task.
final class ComposeImages {
  private static final Positionals SERVICES = Positionals.any("[SERVICE...]");

  private ComposeImages() {}

  static Command pull() {
    return Command.of("compose pull", "Pull or look up the newest images, for the next up")
        .takes(SERVICES)
        .flags(
            flag("--ignore-buildable", "", "Leave out images that can be built"),
            flag("--ignore-pull-failures", "", "Exit with 0 although an image is not found"),
            flag("--include-deps", "", "Also the dependencies of the named services"),
            flag("--no-parallel", "", "No effect, as in Compose").withoutEffect(),
            value("--policy", "string", "Which images: always, or missing for those not deployed"),
            flag("--quiet", "-q", "Print only errors"))
        .examples("skep compose pull")
        .deploysProject()
        .runs(ComposeImages::runPull);
  }

  static Command build() {
    return Command.of("compose build", "Build images for the next up")
        .takes(SERVICES)
        .flags(
            many("--build-arg", "Set build-time variables"),
            UpFlags.BUILD_ON,
            value("--builder", "string", "Builder to use"),
            flag("--compress", "", "No effect, as in Compose").withoutEffect(),
            flag("--force-rm", "", "No effect, as in Compose").withoutEffect(),
            flag("--no-cache", "", "Do not use the cache"),
            flag("--no-rm", "", "No effect, as in Compose").withoutEffect(),
            flag("--pull", "", "Ask registries for newer base images"),
            flag("--quiet", "-q", "Show the builder's output only if it fails"),
            many("--ssh", "SSH agent or keys for the build (default, or ID=PATH)"),
            flag("--with-dependencies", "", "Also the dependencies of the named services"))
        .refuses(
            "--check! --print!",
            "skep runs `docker build` and no bake file; use `docker build --check`")
        .refuses("--memory -m", "BuildKit has no memory limit; limit the builder itself")
        .refuses("--provenance --sbom", "nodes get images without attestations")
        .refuses("--push!", "nodes get the images without a registry; for one, use `docker push`")
        .examples("skep compose build", "skep compose build --no-cache --build-arg VERSION=2 web")
        .deploysProject()
        .secrets("--build-arg")
        .runs(ComposeImages::runBuild);
  }

  private static Exit runPull(CommandContext context, Arguments arguments) {
    var policy = ComposeArguments.choice(arguments, "--policy", "", "always", "missing");
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    var progress = ComposeArguments.progress(context, arguments);
    var files = stack.checkedFiles();
    var named = arguments.positionals();
    var responses = new TreeMap<String, Optional<ResolvedImage>>();
    var host = host(stack);
    var keys = new ArrayList<String>();
    for (var entry : files.chosen().get("services").fields().entrySet()) {
      var key = entry.getKey();
      if (!named.isEmpty() && !named.contains(key) && !arguments.isOn("--include-deps")) {
        continue;
      }
      var image = ImageName.complete(files.image(key));
      var own = policy.isEmpty() ? entry.getValue().get("pull_policy").text() : policy;
      boolean isBuilt = entry.getValue().get("build").isPresent();
      if ((isBuilt
              && (arguments.isOn("--ignore-buildable") || !entry.getValue().get("image").isTrue()))
          || List.of("never", "build").contains(own)
          || (List.of("missing", "if_not_present").contains(own)
              && (host.isPresent()
                  ? host.get().has(image) && !image.endsWith(":latest")
                  : stack.service(key).filter(service -> Stacks.runs(service, image)).isPresent()
                      || EarlierImages.has(
                          context, stack.name(), stack.serviceName(key), image)))) {
        progress.line(key + ": skipped");
        ComposeProgress.report(key, PullPhase.SKIPPED);
      } else {
        ComposeProgress.report(key, PullPhase.PULLING);
        keys.add(key);
      }
    }
    boolean hasFailed = false;
    for (var key : host.isPresent() ? pullOnHost(progress, stack, host.get(), keys) : keys) {
      var image = ImageName.complete(files.image(key));
      var deployed =
          stack
              .service(key)
              .filter(service ->
                  ImageName.withoutDigest(imageOf(service)).equals(image)
                      || imageOf(service).equals(image));
      boolean isBuilt = files.chosen().get("services").get(key).get("build").isPresent();
      if (new StackImages(context, stack.name()).has(image)) {
        context.warn(
            "warning: %s stays the image that was built or pushed; `skep up --no-build --pull always %s` takes the registry's"
                .formatted(image, key));
        ComposeProgress.report(key, PullPhase.SKIPPED);
        continue;
      }
      var response =
          responses.computeIfAbsent(image, _ -> ImageResolver.ofRegistry(context, image, ""));
      if (response.filter(found -> !found.digest().isEmpty()).isEmpty() && !image.contains("@")) {
        var why = response.map(ResolvedImage::error).filter(text -> !text.isEmpty());
        // Without an error, the node has no registry to ask.
        hasFailed |= why.isPresent() && !isBuilt;
        context.warn(
            "%s: %s is not pulled: %s"
                .formatted(
                    why.isEmpty() || isBuilt ? "warning" : "error",
                    image,
                    why.orElse("no registry was asked")));
        ComposeProgress.report(key, why.isPresent() ? PullPhase.FAILED : PullPhase.SKIPPED);
        continue;
      }
      var pinned = image.contains("@") ? image : image + "@" + response.orElseThrow().digest();
      if (ComposeArguments.isDry(arguments)) {
        progress.line("%s: would use %s".formatted(key, pinned));
      } else {
        if (deployed.isEmpty()) {
          EarlierImages.forget(context, stack.name(), stack.serviceName(key)::equals);
        }
        boolean isNew =
            deployed.map(service -> PendingPulls.store(context, service, pinned)).orElse(true);
        progress.line(
            "%s: %s %s".formatted(key, isNew ? "the next up deploys" : "already runs", pinned));
      }
      ComposeProgress.report(key, PullPhase.PULLED);
    }
    return hasFailed && !arguments.isOn("--ignore-pull-failures") ? Exit.FAILED : Exit.OK;
  }

  /// Empty unless the project runs in place on this node, or `docker compose up` would run it so.
  static Optional<HostEngine> host(ComposeStack stack) {
    var context = stack.context();
    if (context.isDockerPlugin()) {
      return HostEngine.find(context);
    }
    return OriginList.site(context, stack.name())
        .flatMap(
            site -> HostEngine.find(context).filter(it -> it.node().id().equals(site.nodeId())));
  }

  /// @return the keys whose pull has failed; the swarm may have a login for their images
  private static List<String> pullOnHost(
      CommandContext progress, ComposeStack stack, HostEngine host, List<String> keys) {
    var images = new TreeMap<String, String>();
    keys.forEach(key -> images.put(key, ImageName.complete(stack.files().image(key))));
    if (ComposeArguments.isDry(stack.arguments())) {
      images.forEach((key, image) -> progress.line("%s: would pull %s".formatted(key, image)));
      return List.of();
    }
    var before = new TreeMap<String, Optional<String>>();
    images.values().forEach(image -> before.put(image, host.idOf(image)));
    var failures = HostWork.pull(progress, new TreeSet<>(images.values()), false);
    var failed = keys.stream().filter(key -> failures.containsKey(images.get(key))).toList();
    images.keySet().removeAll(failed);
    images.forEach((key, image) -> {
      // The host's tag replaces what an earlier lookup has noted.
      stack.service(key).ifPresent(it -> PendingPulls.store(progress, it, imageOf(it)));
      if (!host.idOf(image).equals(before.get(image))) {
        ComposeProgress.report(key, PullPhase.DOWNLOADING);
      }
      ComposeProgress.report(key, PullPhase.PULLED);
    });
    failures.forEach((image, why) ->
        progress.warn(
            "warning: cannot pull %s, so the swarm looks it up: %s".formatted(image, why)));
    return failed;
  }

  private static String imageOf(Service service) {
    return service.spec().taskTemplate().containerSpec().image();
  }

  private static Exit runBuild(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    ComposeApp app;
    try {
      app = ComposeApp.read(stack.options(), arguments.isOn("--with-dependencies"));
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
    var progress = ComposeArguments.progress(context, arguments);
    if (app.builds().isEmpty()) {
      context.warn("warning: no services to build");
      return Exit.OK;
    }
    if (stack.options().stored() instanceof SwarmVariables variables) {
      new DeployRights(context, variables, app).beforeBuild();
    }
    var builds = new TreeMap<>(app.builds());
    builds.replaceAll((_, build) -> withFlags(build, arguments, stack.files().variables()));
    var node = buildNode(context, arguments);
    var build = ImageBuild.ofAll(app.withBuilds(builds), node);
    ComposeProgress.announce(() -> ComposeEvent.ofImages(build.names(), EventAction.BUILD));
    var onHost = host(stack).map(engine -> HostWork.ofAllBuilds(build.app(), engine.node()));
    onHost.ifPresent(work -> work.requireNoOther(node));
    if (onHost.isPresent() && ComposeArguments.isDry(arguments)) {
      onHost.get().describe().forEach(progress::line);
    } else if (onHost.isPresent()) {
      var _ =
          onHost
              .get()
              .run(progress, new HostWork.Quiet(false, ComposeArguments.isQuiet(arguments)));
    } else if (ComposeArguments.isDry(arguments)) {
      build.describe(progress).forEach(progress::line);
    } else {
      var _ = build.run(progress, true);
    }
    return Exit.OK;
  }

  /// Returns the node that builds. Flags take precedence over variables, so `--builder` overrides
  /// SKEP_BUILD_ON.
  private static Optional<String> buildNode(CommandContext context, Arguments arguments) {
    if (!arguments.has("--builder")) {
      return UpFlags.buildNode(arguments, context.environment());
    }
    if (UpFlags.buildNode(arguments, Map.of()).isPresent()) {
      throw UserError.usage("--builder and --build-on exclude each other", "use one of them");
    }
    return Optional.empty();
  }

  private static ComposeBuild withFlags(
      ComposeBuild build, Arguments arguments, Map<String, String> variables) {
    var args = new TreeMap<>(build.args());
    args.putAll(
        Environment.toMap(
            arguments.texts("--build-arg").stream()
                .map(entry ->
                    arguments.parsed(
                        "--build-arg", entry, text -> Environment.completed(text, variables)))
                .filter(entry -> entry.contains("="))
                .toList()));
    var ssh = new ArrayList<>(build.ssh());
    ssh.addAll(arguments.texts("--ssh"));
    return build
        .with()
        .args(args)
        .ssh(ssh)
        .noCache(build.noCache() || arguments.isOn("--no-cache"))
        .pull(build.pull() || arguments.isOn("--pull"))
        .build();
  }
}
