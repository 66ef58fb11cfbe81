package skep.shell.bootstrap;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import skep.bootstrap.host.RemoteHost;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.VolumesApi;
import skep.health.NodeData;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.shell.command.CommandContext;
import skep.shell.context.DaemonApi;
import skep.shell.context.RemoteDaemon.ApiOverSsh;
import skep.shell.volume.Evacuation;
import skep.shell.waits.ClusterWaits;

/// Names the data on a host that is about to leave the swarm.
final class HostData {
  private HostData() {}

  /// Warns on stderr. A swarm that cannot tell does not keep a host from being removed.
  ///
  /// @param effects the lines to print
  static void warn(
      CommandContext context,
      RemoteHost manager,
      String nodeId,
      String host,
      Function<NodeData, List<String>> effects) {
    var lines = lines(HostStore.on(manager).api(), nodeId, host, effects);
    context.console().out().flush();
    new VolumeClient(context).warn(lines);
  }

  /// Refuses while a cluster needs its member on the node. A swarm that cannot tell has no leader,
  /// and resetting a host may be part of its repair.
  static void requireRemovable(CommandContext context, RemoteHost manager, String nodeId) {
    try {
      ClusterWaits.requireRemovable(through(context, manager).api(), nodeId);
    } catch (ApiException | UnreachableException _) {
      context.warn("warning: the swarm cannot tell whether a cluster needs this host");
    }
  }

  /// Members without a volume of their own follow a removed node without a further question.
  static void warnOfEmptyMembers(CommandContext context, RemoteHost manager, String nodeId) {
    try {
      through(context, manager).api().get(ServicesApi.clusters()).stream()
          .flatMap(cluster -> cluster.members().stream())
          .filter(member -> member.nodeId().equals(nodeId) && member.volumes().isEmpty())
          .forEach(member ->
              context.warn(
                  "warning: a member of %s starts empty on another host, if its cluster has a majority"
                      .formatted(member.service())));
    } catch (ApiException | UnreachableException _) {
      // The warning about its volumes has said that the swarm cannot tell.
    }
  }

  /// Moves volumes through a manager's own socket.
  ///
  /// @param target id of the new home; empty: the leader chooses
  static Evacuation evacuation(
      CommandContext context, RemoteHost manager, String nodeId, String target) {
    return new Evacuation(through(context, manager), nodeId, target, List.of());
  }

  static CommandContext through(CommandContext context, RemoteHost manager) {
    return context.with(new DaemonApi(ApiOverSsh.client("its socket", manager), context::warn));
  }

  static List<String> lines(
      Api api, String nodeId, String host, Function<NodeData, List<String>> effects) {
    try {
      return effects.apply(read(api, nodeId, host));
    } catch (ApiException | UnreachableException _) {
      return List.of(
          "the swarm cannot list the volumes on %s; they stay on the host".formatted(host));
    }
  }

  /// For a guard: it fails if the swarm cannot tell.
  static NodeData of(RemoteHost manager, String nodeId, String host) {
    return read(HostStore.on(manager).api(), nodeId, host);
  }

  private static NodeData read(Api api, String nodeId, String host) {
    return new NodeData(
        nodeId, host, api.get(VolumesApi.matching(Map.of())), api.get(TasksApi.ofNode(nodeId)));
  }

  /// The effects when the whole swarm ends.
  static List<String> keptVolumes(NodeData data) {
    return data.volumes().stream()
        .filter(volume -> volume.copyOn(data.nodeId()).filter(CopyInfo::exists).isPresent())
        .map(volume ->
            "volume %s stays in the Docker Engine of %s".formatted(volume.name(), data.node()))
        .toList();
  }
}
