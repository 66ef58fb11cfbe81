package skep.project.image;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.model.PushedImage;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.image.ImagePusher.Naming;

/// Builds a project's images with the Engine of this machine, and pushes them.
record LocalBuild(ProjectContext context, BuildGraph graph, Naming naming) {

  /// Pushes the images that this machine has already.
  ///
  /// @return the pinned references, by name
  Map<String, String> push() {
    try (var docker = new DockerCli(context)) {
      var pusher = new ImagePusher(context, docker);
      pusher.showIn(graph);
      var references = new TreeMap<String, String>();
      for (var same : byImage(docker, graph.wanted())) {
        var variants = pusher.usable(same.getFirst(), pusher.fromEngine(same.getFirst()));
        references.putAll(ImagePusher.references(same, pusher.push(same, variants, naming)));
      }
      return references;
    } catch (IOException e) {
      throw ImagePusher.failed(String.join(", ", graph.wanted()), e);
    }
  }

  /// Groups tags by the image that they refer to in this machine's Engine.
  private static Collection<List<String>> byImage(DockerCli docker, Collection<String> names)
      throws IOException {
    var groups = new LinkedHashMap<String, List<String>>();
    for (var name : names) {
      var id = InspectedImage.read(docker, name).id();
      groups.computeIfAbsent(id.isEmpty() ? name : id, _ -> new ArrayList<>()).add(name);
    }
    return groups.values();
  }

  /// @param local see [ImageBuild]
  /// @return the pinned references, by name
  Map<String, String> buildAndPush(Map<String, String> local, boolean isShown) {
    var title = "the images";
    try (var docker = new DockerCli(context);
        var localNames = localEngine(docker)) {
      var pusher = new ImagePusher(context, docker);
      var built = earlierBuilds(docker, pusher, local);
      var open = new TreeSet<>(graph.wanted());
      built.keySet().forEach(same -> same.forEach(open::remove));
      var rest = graph.wanting(open);
      pusher.showIn(rest);
      var builder = new ImageBuilder(context, docker, localNames, rest, isShown, false);
      var order = rest.inOrder();
      var nodes = pusher.swarm().usable();
      var needed =
          order.stream().flatMap(build -> ImageBuild.platforms(build, nodes).stream()).toList();
      if (needed.stream().anyMatch(builder::emulates)) {
        flag()
            .map(it ->
                "note: this machine may have to emulate %s, which is slow; %s builds on that node"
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
      boolean isEarly = isLast && naming == Naming.LATER;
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
                    build.names(), () -> List.of(variant(docker, pusher, image, platform, true)));
              } else {
                built
                    .computeIfAbsent(build.names(), _ -> new ArrayList<>())
                    .add(variant(docker, pusher, image, platform, isLast));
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
  private LocalNames localEngine(DockerCli docker) throws IOException {
    if (!docker.isInstalled()) {
      var other = flag().map("; with %s, its client and buildx are enough"::formatted);
      docker.requireInstalled("install Docker" + other.orElse(""));
    }
    var engine = new LocalNames(docker);
    // Other programs that are installed as `docker` may report no server version and still be able
    // to build, so test the connection with another command.
    if (engine.ownPlatform().isEmpty()) {
      var probe = docker.runWithin(DockerCli.CALL_TIMEOUT, "ps", "--latest", "--quiet");
      if (!probe.isOk()) {
        var other = flag().map(", or build on a node with "::concat);
        throw new UserError(
            Exit.FAILED,
            "docker reaches no Engine on this machine: " + probe.why(),
            "start Docker%s; nothing was changed".formatted(other.orElse("")));
      }
    }
    return engine;
  }

  /// Returns `--build-on NODE` for a hint, if some node could run these builds.
  private Optional<String> flag() {
    return new BuildNodes(SwarmImages.read(context), graph.inOrder()).flag(context);
  }

  /// The images of this machine that make a build unnecessary, by their names. Another project's
  /// build does not.
  private Map<List<String>, List<LocalVariant>> earlierBuilds(
      DockerCli docker, ImagePusher pusher, Map<String, String> local) throws IOException {
    var found = new LinkedHashMap<List<String>, List<LocalVariant>>();
    var present = new ArrayList<>(graph.wanted());
    present.retainAll(local.keySet());
    var stack = graph.app().name();
    present.removeIf(
        name -> DockerCli.inspect(context, name).filter(it -> it.suits(stack)).isEmpty());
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
  private LocalVariant variant(
      DockerCli docker, ImagePusher pusher, String name, String platform, boolean isLast)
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
                .orElseThrow(() -> BuildPlatforms.missed(platform));
    fingerprint.ifPresent(content -> configs.remember(content, variant.variant().config()));
    return variant;
  }
}
