package skep.project.origin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.common.EngineApi;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.Node;
import skep.protocol.tree.Utf8Paths;

/// The node on which the command runs.
public record ThisNode(PlanContext context) {
  private static final String COMPOSE_PROJECT = "com.docker.compose.project";

  /// Empty if the daemon is reached over SSH.
  public Optional<Node> find() {
    if (!context.isLocal()) {
      return Optional.empty();
    }
    var id = context.get(SystemApi.info()).id();
    return context.get(NodesApi.list()).stream().filter(node -> node.id().equals(id)).findFirst();
  }

  /// The project's directory without links.
  public Path directory(ComposeApp app) {
    try {
      return Utf8Paths.of(app.directory()).toRealPath();
    } catch (IOException e) {
      throw UserError.unreadable(app.directory(), e, "nothing was changed");
    }
  }

  public boolean exists(Path path) {
    return Files.exists(path);
  }

  /// Whether the node's Engine has this very directory. It may not if the command runs in a
  /// container, or if the socket is forwarded.
  public boolean sees(Node node, Path directory) {
    return context.answer(new DirectoryProbe(node.id(), node.name(), directory));
  }

  /// Two databases on one directory would destroy it.
  ///
  /// @throws UserError if the node's Engine has containers that Docker Compose made for the project
  public void requireNoComposeContainers(String project) {
    context
        .get(EngineApi.containers(COMPOSE_PROJECT + "=" + project).ifFound())
        .ifPresent(all -> ComposeContainers.of(project, all).requireNone(this::engineVolumes));
  }

  private List<String> engineVolumes() {
    var volumes = context.get(EngineApi.volumes()).get("Volumes").items();
    return volumes.stream().map(it -> it.get("Name").text()).toList();
  }
}
