package skep.project.volume;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.DataWarning;
import skep.client.UnreachableException;
import skep.common.NewerManagers;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.SlotNodes.SlotNode;
import skep.model.Task;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopySize;
import skep.view.Advice;
import skep.view.NodeData;
import skep.view.OldCopy;
import skep.view.SafeText;
import skep.view.ServiceHealth;
import skep.view.StandbyText;

/// Reads volumes from the API for commands.
public record VolumeClient(ProjectContext context) {
  private static final int NOT_FOUND = 404;

  public static ApiPath path() {
    return ApiPath.of("skep", "volumes");
  }

  /// Also lists the single files that can be backed up.
  public static ApiPath pathWithFiles() {
    return path().with("files", "1");
  }

  /// @throws UserError for a name that would address the list instead
  public static ApiPath path(String name) {
    if (name.isEmpty() || name.contains("/") || name.startsWith(".")) {
      throw UserError.usage("invalid volume name \"%s\"".formatted(name), "see `skep volume ls`");
    }
    return ApiPath.of("skep", "volumes", name);
  }

  public VolumeInfo get(String name) {
    return context.get(VolumeInfo.class, path(name));
  }

  /// An older daemon answers 404, which must not read as "no such volume".
  public void requireMoves() {
    NewerManagers.requireRoute(
        "the swarm's version of skep cannot copy volumes",
        () -> context.api().get(ApiPath.of("skep", "volume-moves")));
  }

  public VolumeInfo getWithSizes(String name) {
    return withSizes(List.of(get(name))).getFirst();
  }

  /// Asks the nodes for sizes and last changes. Without a leader these stay unknown.
  public List<VolumeInfo> withSizes(List<VolumeInfo> volumes) {
    if (volumes.isEmpty()) {
      return volumes;
    }
    var path = ApiPath.of("skep", "volume-sizes");
    if (volumes.size() == 1) {
      path.with("name", volumes.getFirst().name());
    }
    try {
      var sizes = context.list(CopySize.class, path);
      return volumes.stream().map(volume -> volume.withSizes(sizes)).toList();
    } catch (ApiException _) {
      return volumes;
    }
  }

  public List<VolumeInfo> all() {
    return listIfFound(VolumeInfo.class, path());
  }

  public List<VolumeInfo> allWithFiles() {
    return listIfFound(VolumeInfo.class, pathWithFiles());
  }

  /// @param service name or id
  public List<VolumeInfo> ofService(String service) {
    return listIfFound(VolumeInfo.class, path().filter("service", service));
  }

  /// The volumes that removing a service leaves behind. Empty if the read fails, as without a
  /// quorum: the removal reports its own error.
  public List<VolumeInfo> leftByRemovalOf(String service) {
    try {
      return ofService(service);
    } catch (ApiException | UnreachableException _) {
      return List.of();
    }
  }

  /// Where the service's slots left data that has no home, in slot order.
  public List<SlotNode> lastNodes(String serviceId) {
    return listIfFound(SlotNode.class, ApiPath.of("skep", "services", serviceId, "last-nodes"));
  }

  public NodeData onNode(String id, String name) {
    return new NodeData(
        id,
        name,
        listIfFound(VolumeInfo.class, path()),
        listIfFound(Task.class, ApiPath.of("tasks").filter("node", id)));
  }

  /// Of several nodes with one name, as after a host has joined again, the one that is ready.
  public Node node(String reference) {
    if (reference.isBlank()) {
      throw UserError.usage("the node's name is empty", "see `skep node ls`");
    }
    var ready =
        context.list(Node.class, ApiPath.of("nodes")).stream()
            .filter(
                node ->
                    node.names().contains(reference) && node.status().state() == NodeState.READY)
            .toList();
    return ready.size() == 1
        ? ready.getFirst()
        : context.get(Node.class, ApiPath.of("nodes", reference));
  }

  /// The node that `node rm` means: of several with one name, the one that is down.
  public Optional<Node> nodeToRemove(String reference) {
    var nodes = listIfFound(Node.class, ApiPath.of("nodes"));
    return nodes.stream()
        .filter(node -> node.names().contains(reference))
        .max(Comparator.comparing(node -> node.status().state() == NodeState.DOWN))
        .or(
            () ->
                nodes.stream()
                    .filter(node -> !reference.isEmpty() && node.id().startsWith(reference))
                    .findFirst());
  }

  /// Risks to a service's data that show only once its tasks run.
  public List<String> warnings(String serviceId) {
    try {
      return context
          .list(DataWarning.class, ApiPath.of("skep", "services", serviceId, "data-warnings"))
          .stream()
          .map(DataWarning::text)
          .toList();
    } catch (ApiException | UnreachableException _) {
      // They come after a command's result, and must not turn that into a failure.
      return List.of();
    }
  }

  /// The same for several services of a stack, in one request where the leader knows that.
  public List<String> warnings(String stack, List<String> serviceIds) {
    try {
      return context
          .list(DataWarning.class, ApiPath.of("skep", "stacks", stack, "data-warnings"))
          .stream()
          .filter(warning -> serviceIds.contains(warning.serviceId()))
          .map(DataWarning::text)
          .toList();
    } catch (ApiException | UnreachableException _) {
      return serviceIds.stream().flatMap(id -> warnings(id).stream()).toList();
    }
  }

  /// Prints each line as a warning.
  public void warn(List<String> lines) {
    lines.forEach(line -> context.warn("warning: " + SafeText.line(line)));
  }

  /// Empty if a filter names nothing, or the daemon is of a version without volumes.
  private <T> List<T> listIfFound(Class<T> type, ApiPath path) {
    try {
      return context.list(type, path);
    } catch (ApiException e) {
      if (e.status() == NOT_FOUND) {
        return List.of();
      }
      throw e;
    }
  }

  /// Returns the volume's remedies. Only those for unavailable data depend on other objects.
  public Advice advice(VolumeInfo volume) {
    var now = context.pacer().now();
    if (volume.problem().isEmpty() && !StandbyText.isLost(volume)) {
      return Advice.ofVolume(volume, List.of(), List.of(), List.of(), now);
    }
    var nodes = context.api().swarm().nodes();
    var services =
        context.api().swarm().services().stream()
            .map(it -> ServiceHealth.of(it, List.of(), nodes, now))
            .toList();
    return Advice.ofVolume(volume, all(), services, nodes, now);
  }

  /// Warns if the volume's next remedy would lose fewer writes than the command that the user has
  /// typed.
  ///
  /// @param typed the beginning of that command
  public void warnOfBetterRemedy(VolumeInfo volume, String typed) {
    advice(volume)
        .next()
        .filter(it -> !it.loss().isEmpty() && !it.command().startsWith(typed))
        .ifPresent(
            it ->
                context.warn(
                    "warning: skep advises another way, which has newer data. " + it.text()));
  }

  /// Tells the user which old copies these volumes have, after a command has replaced their data.
  public void reportOldCopies(Collection<String> names) {
    names.stream()
        .flatMap(name -> OldCopy.of(get(name)).stream())
        .map(OldCopy::notice)
        .distinct()
        .forEach(context::warn);
  }
}
