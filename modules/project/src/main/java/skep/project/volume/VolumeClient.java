package skep.project.volume;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.NodesApi;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.health.Advice;
import skep.health.NodeData;
import skep.health.OldCopy;
import skep.health.SafeText;
import skep.health.ServiceHealth;
import skep.health.StandbyText;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.SlotNodes.SlotNode;
import skep.protocol.DataWarning;
import skep.protocol.model.VolumeInfo;

/// Reads volumes from the API for commands.
public record VolumeClient(ProjectContext context) {

  public VolumeInfo get(String name) {
    return context.get(VolumesApi.get(name));
  }

  public VolumeInfo getWithSizes(String name) {
    return withSizes(List.of(get(name))).getFirst();
  }

  /// Asks the nodes for sizes and last changes. Without a leader these stay unknown.
  public List<VolumeInfo> withSizes(List<VolumeInfo> volumes) {
    if (volumes.isEmpty()) {
      return volumes;
    }
    var only =
        volumes.size() == 1 ? Optional.of(volumes.getFirst().name()) : Optional.<String>empty();
    try {
      var sizes = context.get(VolumesApi.sizes(only));
      return volumes.stream().map(volume -> volume.withSizes(sizes)).toList();
    } catch (ApiException _) {
      return volumes;
    }
  }

  public List<VolumeInfo> all() {
    return context.get(VolumesApi.list());
  }

  public List<VolumeInfo> allWithFiles() {
    return context.get(VolumesApi.withFiles());
  }

  /// @param service name or id
  public List<VolumeInfo> ofService(String service) {
    return context.get(VolumesApi.list().filtered(Map.of("service", List.of(service))));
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
    return context.get(ServicesApi.lastNodes(serviceId));
  }

  public NodeData onNode(String id, String name) {
    return new NodeData(
        id,
        name,
        context.get(VolumesApi.list()),
        context.get(TasksApi.ofNode(id).ifFound()).orElse(List.of()));
  }

  /// Of several nodes with one name, as after a host has joined again, the one that is ready.
  public Node node(String reference) {
    if (reference.isBlank()) {
      throw UserError.usage("the node's name is empty", "see `skep node ls`");
    }
    var ready =
        context.get(NodesApi.list()).stream()
            .filter(node ->
                node.names().contains(reference) && node.status().state() == NodeState.READY)
            .toList();
    return ready.size() == 1 ? ready.getFirst() : context.get(NodesApi.get(reference));
  }

  /// The node that `node rm` means: of several with one name, the one that is down.
  public Optional<Node> nodeToRemove(String reference) {
    var nodes = context.get(NodesApi.list());
    return nodes.stream()
        .filter(node -> node.names().contains(reference))
        .max(Comparator.comparing(node -> node.status().state() == NodeState.DOWN))
        .or(() ->
            nodes.stream()
                .filter(node -> !reference.isEmpty() && node.id().startsWith(reference))
                .findFirst());
  }

  /// Risks to a service's data that show only once its tasks run.
  public List<String> warnings(String serviceId) {
    try {
      return context.get(ServicesApi.dataWarnings(serviceId)).stream()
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
      return context.get(StacksApi.dataWarnings(stack)).stream()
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

  /// Returns the remedies for the volume. Nodes and services are read only if the volume has a
  /// problem or is lost, because no other remedy depends on them.
  public Advice advice(VolumeInfo volume) {
    var now = context.pacer().now();
    if (volume.problem().isEmpty() && !StandbyText.isLost(volume)) {
      return Advice.ofVolume(volume, List.of(), List.of(), List.of(), now);
    }
    var nodes = context.get(NodesApi.list());
    var services =
        context.get(ServicesApi.list()).stream()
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
        .ifPresent(it ->
            context.warn("warning: skep advises another way, which has newer data. " + it.text()));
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
