package skep.project.image;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.Node;
import skep.project.image.ImagePusher.Naming;
import skep.text.Failures;

/// Builds a project's images with the Engine of a node, which then adopts them: it keeps them as
/// pushed images. No layer passes through this machine. The node adopts no image until all builds
/// have succeeded.
///
/// @param isShown whether the builder's output is shown as it comes
record NodeBuild(ProjectContext context, BuildGraph graph, boolean isShown) {

  /// @param name the node's name, as the user gave it
  /// @return the pinned references, by name
  Map<String, String> run(String name, Naming naming) {
    BuildNodes.prefetch(context, name);
    try (var docker = new DockerCli(context)) {
      var pusher = new ImagePusher(context, docker);
      pusher.showIn(graph);
      var node = new BuildNodes(pusher.swarm(), graph.inOrder()).require(context, name);
      docker.requireInstalled(
          "install Docker's client and its plugin buildx; this machine needs no Engine");
      try {
        return run(docker, pusher, node, naming);
      } catch (IOException e) {
        throw new IOException(Failures.message(e).replace(node.id(), node.name()), e);
      }
    } catch (IOException e) {
      if (Thread.interrupted()) {
        throw UserError.interrupted("interrupted", "no service was changed");
      }
      throw new UserError(
          Exit.FAILED,
          "cannot build on %s: %s".formatted(name, Failures.message(e)),
          "no service was changed, so you can run the command again");
    }
  }

  private Map<String, String> run(DockerCli docker, ImagePusher pusher, Node node, Naming naming)
      throws IOException {
    try (var engine = new NodeEngine(context.api(), node)) {
      docker.override(engine.variables());
      var builder = new ImageBuilder(context, docker, engine, graph, isShown, true);
      try {
        for (var build : graph.inOrder()) {
          builder.build(build, ImageBuild.platforms(build, pusher.swarm().usable()).getFirst());
        }
      } catch (UserError e) {
        if (e.exit() != Exit.INTERRUPTED) {
          engine.requireSound();
        }
        throw e;
      }
      var references = new TreeMap<String, String>();
      for (var build : graph.inOrder()) {
        pusher.built(build);
        var variant = engine.adopt(build);
        if (!variant.runsOn(node)) {
          throw BuildPlatforms.missed(engine.ownPlatform());
        }
        var image = pusher.adopted(build.names(), variant, node, naming);
        references.putAll(ImagePusher.references(build.names(), image));
      }
      return references;
    }
  }
}
