package skep.shell.bootstrap;

import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.VolumesApi;
import skep.model.ClusterInfo;
import skep.model.ClusterInfo.MemberInfo;
import skep.model.Node;
import skep.project.volume.VolumeClient;
import skep.protocol.VolumeChanges.HomeChoice;
import skep.shell.command.CommandContext;

/// Offers to start the members of clusters empty on a new host, when the node with their data has
/// been removed.
///
/// @param asks puts a question to the operator
record EmptyMembers(CommandContext context, Predicate<String> asks) {

  /// @param nodeId of the new host
  void offer(String nodeId) {
    var nodes = context.get(NodesApi.list()).stream().map(Node::id).toList();
    var node = context.get(NodesApi.get(nodeId)).name();
    for (var cluster : context.api().get(ServicesApi.clusters())) {
      var lost =
          cluster.members().stream()
              .filter(member -> !member.volumes().isEmpty() && !member.nodeId().isEmpty())
              .filter(member -> !nodes.contains(member.nodeId()))
              .findFirst();
      boolean isFree = cluster.members().stream().noneMatch(it -> it.nodeId().equals(nodeId));
      lost.filter(_ -> isFree).ifPresent(member -> offer(cluster, member, nodeId, node));
    }
  }

  private void offer(ClusterInfo cluster, MemberInfo member, String nodeId, String node) {
    var volumes = new VolumeClient(context);
    if (member.volumes().stream()
        .anyMatch(
            name -> volumes.get(name).copyOn(nodeId).filter(copy -> copy.exists()).isPresent())) {
      context.warn(
          "note: %s has a copy of the data of %s; see `skep why %s`"
              .formatted(node, member.name(), member.service()));
      return;
    }
    var question =
        "Start %s empty on %s? It copies the data from the %d healthy members of cluster %s. [y/N] "
            .formatted(member.name(), node, cluster.healthy(), cluster.name());
    var commands =
        member.volumes().stream()
            .map(name -> "`skep volume home %s %s --empty`".formatted(name, node))
            .collect(Collectors.joining(", "));
    if (cluster.hasMajority() && !asks.test(question)) {
      context.warn(
          "note: %s was not started; %s starts it empty".formatted(member.name(), commands));
    } else if (!hasMajority(cluster)) {
      context.warn(
          "warning: %s was not started empty, because cluster %s has no healthy majority; once it has: %s"
              .formatted(member.name(), cluster.name(), commands));
    } else {
      var choice = new HomeChoice(nodeId, "", true);
      member.volumes().forEach(name -> context.send(VolumesApi.chooseHome(name, choice)));
      context.warn(
          "%s starts empty on %s; `skep status -p %s` shows when it is healthy"
              .formatted(member.name(), node, cluster.stack()));
    }
  }

  /// Both as it was seen and now, because the question may have taken long.
  private boolean hasMajority(ClusterInfo seen) {
    return seen.hasMajority()
        && context.api().get(ServicesApi.clusters()).stream()
            .filter(it -> it.stack().equals(seen.stack()) && it.name().equals(seen.name()))
            .anyMatch(ClusterInfo::hasMajority);
  }
}
