package skep.project.image;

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
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.Node;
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
        .map(build ->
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
    var graph = BuildGraph.of(app).wanting(names);
    if (node.isPresent()) {
      return new NodeBuild(context, graph, isShown).run(node.get(), naming);
    }
    var here = new LocalBuild(context, graph, naming);
    return builds ? here.buildAndPush(local, isShown) : here.push();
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
}
