package skep.project.image;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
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
import skep.model.Node;
import skep.model.PushedImage;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.image.ImagePusher.Naming;

/// Builds images of a Compose project for the nodes' platforms, and pushes them. No name moves
/// until all builds have succeeded.
///
/// @param local the names whose image on this machine makes a build unnecessary, each with the
///   reference that this image must have; empty text: any
/// @param builds false if all are sent from this machine
/// @param node the node whose Engine builds, in place of this machine's
/// @param isQuiet whether the builder's output is shown only when it fails, even on a terminal
public record ImageBuild(
    ComposeApp app,
    SortedSet<String> names,
    SortedMap<String, String> local,
    boolean builds,
    Optional<String> node,
    boolean isQuiet) {

  public static ImageBuild ofAll(ComposeApp app, Optional<String> node) {
    return new ImageBuild(
        app,
        new TreeSet<>(BuildGraph.of(app).builds().keySet()),
        new TreeMap<>(),
        true,
        node,
        false);
  }

  /// The lines of a dry run.
  public List<String> describe(PlanContext context) {
    if (!builds) {
      return names.stream().map("would send %s from this machine"::formatted).toList();
    }
    var swarm = SwarmImages.read(context);
    var order = BuildGraph.of(app).wanting(names).inOrder();
    var place = node.map(it -> " on " + new BuildNodes(swarm, order).require(context, it).name());
    return order.stream()
        .map(
            build ->
                "would build %s for %s%s, and update its services if it has changed"
                    .formatted(
                        String.join(", ", build.names()),
                        String.join(", ", platforms(build, swarm.usable())),
                        place.orElse("")))
        .sorted()
        .toList();
  }

  /// @param movesNames false if that is left to the deployment
  /// @return the pinned references, by name
  public Map<String, String> run(ProjectContext context, boolean movesNames) {
    var naming = movesNames ? Naming.BUILT : Naming.LATER;
    boolean isShown = context.ui().showsBuilds() && !isQuiet;
    if (node.isPresent()) {
      return new NodeBuild(context, BuildGraph.of(app).wanting(names), isShown)
          .run(node.get(), naming);
    }
    if (builds) {
      return buildAndPush(context, naming, isShown);
    }
    try (var docker = new DockerCli(context)) {
      var pusher = new ImagePusher(context, docker);
      pusher.showIn(BuildGraph.of(app).wanting(names));
      var references = new TreeMap<String, String>();
      for (var same : byImage(docker, names)) {
        var variants = pusher.usable(same.getFirst(), pusher.fromEngine(same.getFirst()));
        references.putAll(ImagePusher.references(same, pusher.push(same, variants, naming)));
      }
      return references;
    } catch (IOException e) {
      throw ImagePusher.failed(String.join(", ", names), e);
    }
  }

  /// Groups names of this machine's Engine by the image that they mean.
  private static Collection<List<String>> byImage(DockerCli docker, Collection<String> names)
      throws IOException {
    var groups = new LinkedHashMap<String, List<String>>();
    for (var name : names) {
      var id = InspectedImage.read(docker, name).id();
      groups.computeIfAbsent(id.isEmpty() ? name : id, _ -> new ArrayList<>()).add(name);
    }
    return groups.values();
  }

  static List<String> platforms(SharedBuild build, List<Node> nodes) {
    var ofNodes = BuildPlatforms.ofNodes(nodes);
    var allowed = build.first().platforms();
    var chosen = BuildPlatforms.chosen(ofNodes, allowed);
    if (chosen.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "%s is built for %s, but the nodes that are Ready run %s"
              .formatted(build.title(), String.join(", ", allowed), String.join(", ", ofNodes)),
          "change `platform:` or `build.platforms`; nothing was changed");
    }
    return chosen;
  }

  private Map<String, String> buildAndPush(ProjectContext context, Naming naming, boolean isShown) {
    var title = "the images";
    try (var docker = new DockerCli(context);
        var localNames = localEngine(context, docker)) {
      var pusher = new ImagePusher(context, docker);
      var built = earlierBuilds(docker, pusher);
      var open = new TreeSet<>(names);
      built.keySet().forEach(same -> same.forEach(open::remove));
      var graph = BuildGraph.of(app).wanting(open);
      pusher.showIn(graph);
      var builder = new ImageBuilder(context, docker, localNames, graph, isShown, false);
      var order = graph.inOrder();
      var nodes = pusher.swarm().usable();
      var needed = order.stream().flatMap(build -> platforms(build, nodes).stream()).toList();
      if (needed.stream().anyMatch(builder::emulates)) {
        flag(context)
            .map(
                it ->
                    "note: this machine must emulate %s, which is slow; %s builds on that node"
                        .formatted(needed.getFirst(), it))
            .ifPresent(context::warn);
      }
      // The classic store holds one platform under a tag. The local platform is built last, so
      // that the tag keeps it.
      var ofNodes =
          BuildPlatforms.ofNodes(nodes).stream()
              .sorted(Comparator.comparing(localNames::isOwn))
              .toList();
      boolean isLast = ofNodes.size() == 1;
      // An early push must move no name, and needs the local name to keep its image.
      boolean isEarly =
          isLast && naming == Naming.LATER && SwarmImages.holdsImages(pusher.swarm().nodes());
      try (var queue = new PushQueue(pusher, naming)) {
        for (var ofNode : ofNodes) {
          for (var build : order) {
            var image = build.names().getFirst();
            title = String.join(", ", build.names());
            for (var platform : BuildPlatforms.chosen(List.of(ofNode), build.first().platforms())) {
              builder.build(build, platform);
              pusher.built(build);
              if (isEarly) {
                queue.push(
                    build.names(),
                    () -> List.of(variant(context, docker, pusher, image, platform, true)));
              } else {
                built
                    .computeIfAbsent(build.names(), _ -> new ArrayList<>())
                    .add(variant(context, docker, pusher, image, platform, isLast));
              }
            }
          }
        }
        built.forEach((same, variants) -> queue.push(same, () -> variants));
        return queue.references();
      }
    } catch (IOException e) {
      throw ImagePusher.failed(title, e);
    }
  }

  /// @throws UserError if this machine has no `docker`, or no Engine that responds
  private LocalNames localEngine(ProjectContext context, DockerCli docker) throws IOException {
    if (!docker.isInstalled()) {
      var other = flag(context).map("; with %s, its client and buildx are enough"::formatted);
      docker.requireInstalled("install Docker" + other.orElse(""));
    }
    var engine = new LocalNames(docker);
    // Other programs that are installed as `docker` tell no version, and still build.
    if (engine.ownPlatform().isEmpty()) {
      var probe = docker.runWithin(DockerCli.CALL_TIMEOUT, "ps", "--latest", "--quiet");
      if (!probe.isOk()) {
        var other = flag(context).map(", or build on a node with "::concat);
        throw new UserError(
            Exit.FAILED,
            "docker reaches no Engine on this machine: " + probe.why(),
            "start Docker%s; nothing was changed".formatted(other.orElse("")));
      }
    }
    return engine;
  }

  /// `--build-on` with a node, if that would work for these builds.
  private Optional<String> flag(PlanContext context) {
    var order = BuildGraph.of(app).wanting(names).inOrder();
    return new BuildNodes(SwarmImages.read(context), order).flag(context);
  }

  /// The images of this machine that make a build unnecessary, by their names.
  private Map<List<String>, List<LocalVariant>> earlierBuilds(DockerCli docker, ImagePusher pusher)
      throws IOException {
    var found = new LinkedHashMap<List<String>, List<LocalVariant>>();
    var present = names.stream().filter(local::containsKey).filter(docker::hasImage).toList();
    for (var same : byImage(docker, present)) {
      var variants = pusher.usable(same.getFirst(), pusher.fromEngine(same.getFirst()));
      var image = PushedImage.of("", variants.stream().map(LocalVariant::variant).toList());
      same.removeIf(
          name -> !List.of("", image.withName(name).reference()).contains(local.get(name)));
      if (!same.isEmpty()) {
        found.put(same, variants);
      }
    }
    return found;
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
