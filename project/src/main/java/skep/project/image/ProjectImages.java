package skep.project.image;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.base.Failures;
import skep.client.PushedImages.ImageUse;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.model.PushedImage;
import skep.model.Service;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.stack.SpecJson;
import skep.text.ImageName;
import skep.text.Value;

/// Builds the images of a Compose project for the nodes' platforms, and pushes them.
public final class ProjectImages {

  private final ProjectContext context;
  private final ComposeApp app;
  private final BuildGraph graph;
  private final boolean isQuiet;

  /// Names of the images that are built only if neither the swarm nor this machine has them.
  private final Set<String> reusable = new TreeSet<>();

  /// The pinned references of the built images, by name.
  private Map<String, String> references = new TreeMap<>();

  /// Those that the swarm no longer has. They are sent again if this machine still has them.
  private final Map<String, String> deleted = new TreeMap<>();

  /// @param isQuiet whether the builder's output is shown only when it fails, even on a terminal
  public ProjectImages(ProjectContext context, ComposeApp app, boolean isQuiet) {
    this.context = context;
    this.app = app;
    this.graph = BuildGraph.of(app);
    this.isQuiet = isQuiet;
  }

  /// @param reuses whether an earlier build will do for a service
  public ProjectImages reusing(Predicate<String> reuses) {
    app.builds().entrySet().stream()
        .filter(build -> reuses.test(build.getKey()))
        .forEach(build -> reusable.add(ImageName.complete(build.getValue().image())));
    return this;
  }

  /// @param known references by image name, which are not built again; it gets the new ones
  public ProjectImages keeping(Map<String, String> known) {
    references = known;
    return this;
  }

  /// The specs with their images pinned. Nothing is pushed until all builds have succeeded.
  ///
  /// @param isDry whether to describe the builds instead; their services keep the pushed images
  /// @param others pins the images that are not built
  public StackSpecs pinned(StackSpecs specs, boolean isDry, UnaryOperator<StackSpecs> others) {
    var services = pinnedExcept(graph.builds().keySet(), specs, others);
    if (!isDry && !references.isEmpty()) {
      reclaim();
    }
    if (!references.keySet().containsAll(reusable)) {
      var pushed = SwarmImages.read(context).images().stream().map(ImageUse::image).toList();
      for (var name : reusable) {
        pushed.stream()
            .filter(image -> image.hasTag(name))
            .forEach(image -> references.putIfAbsent(name, name + "@" + image.digest()));
      }
    }
    var open = new TreeSet<>(graph.builds().keySet());
    open.removeAll(references.keySet());
    if (isDry) {
      describe(open);
    } else if (!open.isEmpty()) {
      references.putAll(buildAndPush(open));
    }
    references.forEach((name, reference) -> pin(services, name, reference));
    return specs.withServices(services);
  }

  /// Another deployment may have pushed under a name since an earlier attempt. The swarm soon
  /// deletes an image that has lost its name.
  private void reclaim() {
    var swarm = SwarmImages.read(context);
    for (var known : new TreeMap<>(references).entrySet()) {
      var name = known.getKey();
      var image = PushedImage.idIn(known.getValue()).flatMap(swarm::find);
      if (image.isEmpty()) {
        references.remove(name);
        deleted.put(name, known.getValue());
      } else if (!reusable.contains(name)) {
        SwarmImages.tag(context, image.get(), name);
      }
    }
  }

  /// Whether the name means an image that was sent to the nodes, and not a registry's.
  public static boolean isPushed(ProjectContext context, String image) {
    var name = ImageName.complete(image);
    return SwarmImages.read(context).images().stream().anyMatch(use -> use.image().hasTag(name));
  }

  /// Removes the name of a built image in the swarm and on this machine.
  public static void remove(ProjectContext context, String image) {
    var name = ImageName.complete(image);
    if (isPushed(context, name)) {
      context.api().delete(SwarmImages.path().with("name", name));
    }
    try (var docker = new DockerCli(context)) {
      if (isLocal(docker, name)) {
        var removal = docker.run("image", "rm", name);
        context.warn(
            removal.isOk()
                ? "Removing image " + name
                : "warning: %s stays on this machine: %s"
                    .formatted(name, removal.output().strip()));
      }
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot remove %s: %s".formatted(name, Failures.message(e)), "");
    }
  }

  /// The same for `--no-build`. An earlier build that the swarm no longer has, as after `down`, is
  /// sent from this machine, unless its name can mean a registry's image.
  ///
  /// @param deployed the services that the stack has now; they keep their images
  public static StackSpecs withoutBuilding(
      ProjectContext context,
      ComposeApp app,
      List<Service> deployed,
      boolean isDry,
      UnaryOperator<StackSpecs> others) {
    var lost = new TreeSet<String>();
    app.builds().values().stream()
        .filter(build -> !build.image().contains("/"))
        .forEach(build -> lost.add(ImageName.complete(build.image())));
    for (var service : deployed) {
      var image = service.spec().taskTemplate().containerSpec().image();
      lost.remove(ImageName.complete(ImageName.withoutDigest(image)));
    }
    if (!lost.isEmpty()) {
      SwarmImages.read(context).images().forEach(use -> lost.removeIf(use.image()::hasTag));
    }
    if (lost.isEmpty()) {
      return others.apply(app.specs());
    }
    try (var docker = new DockerCli(context)) {
      lost.removeIf(name -> !isLocal(docker, name));
      var services = pinnedExcept(lost, app.specs(), others);
      var pusher = new ImagePusher(context, docker);
      for (var name : lost) {
        if (isDry) {
          context.line("would send %s from this machine".formatted(name));
        } else {
          var variants = pusher.usable(name, pusher.fromEngine(name, true));
          pin(services, name, pusher.push(name, variants, true).reference());
        }
      }
      return app.specs().withServices(services);
    } catch (IOException e) {
      throw ImagePusher.failed(String.join(", ", lost), e);
    }
  }

  private static boolean isLocal(DockerCli docker, String name) {
    try {
      return docker.isInstalled() && docker.run("image", "inspect", name).isOk();
    } catch (IOException _) {
      return false;
    }
  }

  private static SortedMap<String, Value> pinnedExcept(
      Set<String> images, StackSpecs specs, UnaryOperator<StackSpecs> others) {
    var rest = new TreeMap<>(specs.services());
    rest.values().removeIf(service -> images.contains(imageOf(service)));
    var services = new TreeMap<>(specs.services());
    services.putAll(others.apply(specs.withServices(rest)).services());
    return services;
  }

  private static void pin(Map<String, Value> services, String name, String reference) {
    services.replaceAll(
        (_, service) ->
            imageOf(service).equals(name) ? SpecJson.withImage(service, reference) : service);
  }

  private static String imageOf(Value service) {
    return ImageName.complete(SpecJson.image(service));
  }

  private void describe(Set<String> images) {
    if (images.isEmpty()) {
      return;
    }
    var swarm = SwarmImages.read(context);
    var builds = new TreeMap<>(graph.builds());
    builds.keySet().retainAll(images);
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

  private Map<String, String> buildAndPush(Set<String> images) {
    var name = "the images";
    try (var docker = new DockerCli(context);
        var names = new LocalNames(docker)) {
      var pusher = new ImagePusher(context, docker);
      var builder =
          new ImageBuilder(context, docker, names, graph, context.ui().isTerminal() && !isQuiet);
      var built = new LinkedHashMap<String, List<LocalVariant>>();
      var order = new ArrayList<ComposeBuild>();
      for (var build : graph.byDependsOn()) {
        name = ImageName.complete(build.image());
        var earlier =
            images.contains(name) ? earlierBuild(docker, pusher, name) : List.<LocalVariant>of();
        if (!earlier.isEmpty()) {
          built.put(name, earlier);
        } else if (images.contains(name)) {
          order.add(build);
        }
      }
      order.forEach(build -> platforms(build, pusher.swarm()));
      // The classic store holds one platform under a name. This machine's comes last, and stays.
      var ofNodes =
          BuildPlatforms.ofNodes(pusher.swarm().usable()).stream()
              .sorted(Comparator.comparing(names::isOwn))
              .toList();
      for (var ofNode : ofNodes) {
        for (var build : order) {
          name = ImageName.complete(build.image());
          for (var platform : BuildPlatforms.chosen(List.of(ofNode), build.platforms())) {
            builder.build(build, platform);
            built
                .computeIfAbsent(name, _ -> new ArrayList<>())
                .add(variant(docker, pusher, name, platform, ofNodes.size() == 1));
          }
        }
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

  /// The image of this machine, if that makes a build unnecessary; otherwise empty.
  private List<LocalVariant> earlierBuild(DockerCli docker, ImagePusher pusher, String name)
      throws IOException {
    if (!(reusable.contains(name) || deleted.containsKey(name)) || !isLocal(docker, name)) {
      return List.of();
    }
    var local = pusher.usable(name, pusher.fromEngine(name, true));
    var reference =
        PushedImage.of(name, local.stream().map(LocalVariant::variant).toList()).reference();
    return reference.equals(deleted.getOrDefault(name, reference)) ? local : List.of();
  }

  /// The image that was just built.
  ///
  /// @param isLast whether no build for another platform will take its name
  private LocalVariant variant(
      DockerCli docker, ImagePusher pusher, String name, String platform, boolean isLast)
      throws IOException {
    var configs = new KnownConfigs(docker, UserDirectories.of(context.environment()).cache());
    var fingerprint = isLast ? configs.fingerprint(name) : Optional.<String>empty();
    var known = fingerprint.flatMap(configs::config).flatMap(pusher::known);
    var variant =
        (known.isPresent() ? List.of(known.get()) : pusher.fromEngine(name, isLast))
            .stream()
                .filter(local -> BuildPlatforms.isSame(local.variant().platformName(), platform))
                .findFirst()
                .orElseThrow(
                    () ->
                        new IOException(
                            "docker built it for another platform than %s; check FROM --platform"
                                .formatted(platform)));
    fingerprint.ifPresent(content -> configs.remember(content, variant.variant().config()));
    return variant;
  }
}
