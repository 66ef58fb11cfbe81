package skep.project.image;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.model.Node;
import skep.model.PushedImage;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.image.ImagePusher.Naming;
import skep.text.ImageName;

/// Builds images of a Compose project for the nodes' platforms, and pushes them. No name moves
/// until all builds have succeeded.
///
/// @param local the names whose image on this machine makes a build unnecessary, each with the
///   reference that this image must have; empty text: any
/// @param builds false if all are sent from this machine
/// @param isQuiet whether the builder's output is shown only when it fails, even on a terminal
public record ImageBuild(
    ComposeApp app,
    SortedSet<String> names,
    SortedMap<String, String> local,
    boolean builds,
    boolean isQuiet) {

  public static ImageBuild ofAll(ComposeApp app) {
    return new ImageBuild(
        app, new TreeSet<>(BuildGraph.of(app).builds().keySet()), new TreeMap<>(), true, false);
  }

  /// The lines of a dry run.
  public List<String> describe(PlanContext context) {
    if (!builds) {
      return names.stream().map("would send %s from this machine"::formatted).toList();
    }
    var swarm = SwarmImages.read(context);
    return new TreeMap<>(BuildGraph.of(app).builds())
        .entrySet().stream()
            .filter(build -> names.contains(build.getKey()))
            .map(
                build ->
                    "would build %s for %s, and update its services if it has changed"
                        .formatted(
                            build.getKey(),
                            String.join(", ", platforms(build.getValue(), swarm.usable()))))
            .toList();
  }

  /// @param movesNames false if that is left to the deployment
  /// @return the pinned references, by name
  public Map<String, String> run(ProjectContext context, boolean movesNames) {
    var naming = movesNames ? Naming.BUILT : Naming.LATER;
    if (builds) {
      return buildAndPush(context, naming);
    }
    try (var docker = new DockerCli(context)) {
      var pusher = new ImagePusher(context, docker).ofProject(app);
      var references = new TreeMap<String, String>();
      for (var name : names) {
        var variants = pusher.usable(name, pusher.fromEngine(name));
        references.put(name, pusher.push(name, variants, naming).reference());
      }
      return references;
    } catch (IOException e) {
      throw ImagePusher.failed(String.join(", ", names), e);
    }
  }

  static List<String> platforms(ComposeBuild build, List<Node> nodes) {
    var ofNodes = BuildPlatforms.ofNodes(nodes);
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

  private Map<String, String> buildAndPush(ProjectContext context, Naming naming) {
    var graph = BuildGraph.of(app);
    var name = "the images";
    try (var docker = new DockerCli(context);
        var localNames = new LocalNames(docker)) {
      var pusher = new ImagePusher(context, docker).ofProject(app);
      var builder =
          new ImageBuilder(
              context, docker, localNames, graph, context.ui().showsBuilds() && !isQuiet, false);
      var built = new LinkedHashMap<String, List<LocalVariant>>();
      var order = new ArrayList<ComposeBuild>();
      for (var build : graph.byDependsOn()) {
        name = ImageName.complete(build.image());
        var earlier =
            names.contains(name) ? earlierBuild(docker, pusher, name) : List.<LocalVariant>of();
        if (!earlier.isEmpty()) {
          built.put(name, earlier);
        } else if (names.contains(name)) {
          order.add(build);
        }
      }
      order.forEach(build -> platforms(build, pusher.swarm().usable()));
      // The classic store holds one platform under a tag. The local platform is built last, so
      // that the tag keeps it.
      var ofNodes =
          BuildPlatforms.ofNodes(pusher.swarm().usable()).stream()
              .sorted(Comparator.comparing(localNames::isOwn))
              .toList();
      boolean isLast = ofNodes.size() == 1;
      // An early push must move no name, and needs the local name to keep its image.
      boolean isEarly =
          isLast && naming == Naming.LATER && SwarmImages.holdsImages(pusher.swarm().nodes());
      try (var queue = new PushQueue(pusher, naming)) {
        for (var ofNode : ofNodes) {
          for (var build : order) {
            var image = ImageName.complete(build.image());
            name = image;
            for (var platform : BuildPlatforms.chosen(List.of(ofNode), build.platforms())) {
              builder.build(build, platform);
              pusher.built(build);
              if (isEarly) {
                queue.push(
                    image, () -> List.of(variant(context, docker, pusher, image, platform, true)));
              } else {
                built
                    .computeIfAbsent(image, _ -> new ArrayList<>())
                    .add(variant(context, docker, pusher, image, platform, isLast));
              }
            }
          }
        }
        built.forEach((image, variants) -> queue.push(image, () -> variants));
        return queue.references();
      }
    } catch (IOException e) {
      throw ImagePusher.failed(name, e);
    }
  }

  /// The image of this machine, if that makes a build unnecessary; otherwise empty.
  private List<LocalVariant> earlierBuild(DockerCli docker, ImagePusher pusher, String name)
      throws IOException {
    if (!local.containsKey(name) || !docker.hasImage(name)) {
      return List.of();
    }
    var variants = pusher.usable(name, pusher.fromEngine(name));
    var reference =
        PushedImage.of(name, variants.stream().map(LocalVariant::variant).toList()).reference();
    return List.of("", reference).contains(local.get(name)) ? variants : List.of();
  }

  /// The image that was just built.
  ///
  /// @param isLast whether no build for another platform will take its name
  private static LocalVariant variant(
      ProjectContext context,
      DockerCli docker,
      ImagePusher pusher,
      String name,
      String platform,
      boolean isLast)
      throws IOException {
    var configs = new KnownConfigs(UserDirectories.of(context.environment()).cache());
    var image = InspectedImage.read(docker, name);
    var fingerprint = isLast ? image.fingerprint() : Optional.<String>empty();
    var known = fingerprint.flatMap(configs::config).flatMap(pusher::known);
    var variant =
        (known.isPresent() ? List.of(known.get()) : pusher.fromEngine(name, image, isLast))
            .stream()
                .filter(each -> BuildPlatforms.isSame(each.variant().platformName(), platform))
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
