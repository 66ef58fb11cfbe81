package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.table.OverlayTable;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.TunnelUse;
import skep.protocol.NetworkProblem;

/// Finds the blocked paths between nodes, for either the unencrypted or the encrypted networks. A
/// node that reaches no peer is reported once, and not again for each peer. Any other path counts
/// as blocked only if the pings of both its ends fail.
///
/// @param histories the ping history of each connected node, by node id
/// @param flushed ids of the nodes that have lost Docker's firewall rules
record BlockedPaths(
    ClusterState state,
    boolean isEncrypted,
    SortedMap<String, PathHistory> histories,
    Set<String> flushed) {

  List<NetworkProblem> problems() {
    var problems = new ArrayList<NetworkProblem>();
    histories.forEach((id, history) -> {
      if (isIsolated(id)) {
        problems.addAll(problems(List.of(id)));
      }
      for (var peer : history.silentRounds().keySet()) {
        boolean isLost = history.hasLost(peer) && history(peer).hasLost(id);
        if (id.compareTo(peer) < 0
            && !isIsolated(id)
            && !isIsolated(peer)
            && (isLost || hasNeverWorked(id, peer))) {
          problems.addAll(problems(List.of(id, peer)));
        }
      }
    });
    return problems;
  }

  private PathHistory history(String nodeId) {
    return histories.getOrDefault(nodeId, PathHistory.NONE);
  }

  private boolean isIsolated(String nodeId) {
    var missed = history(nodeId).missed();
    return history(nodeId).isIsolated()
        || (missed.size() > 1 && missed.stream().anyMatch(peer -> hasNeverWorked(nodeId, peer)));
  }

  /// A path that has never worked is blocked after one round, so that a project's first deployment
  /// learns of it. Both ends have reported, so neither is dead or still building the network.
  private boolean hasNeverWorked(String one, String other) {
    return history(one).hasNeverReached(other) && history(other).hasNeverReached(one);
  }

  /// Returns a problem for each network that contains all nodes in `ends` and has more than one
  /// node, and one for published ports and routes if they use the tunnel.
  private List<NetworkProblem> problems(List<String> ends) {
    var name = name(ends.getFirst());
    var other = ends.size() > 1 ? name(ends.getLast()) : "the other nodes";
    var withoutRules = ends.stream().filter(flushed::contains).map(this::name).findFirst();
    int port =
        isEncrypted
            ? Tunnel.PORT
            : state.cluster().map(Cluster::dataPathPort).orElse(OverlayTable.EMPTY.vxlanPort());
    var text =
        "no packet passes between %s and %s, probably because %s"
            .formatted(
                name,
                other,
                withoutRules
                    .map(it -> "Docker's firewall rules are missing on " + it)
                    .orElse(port + "/udp is blocked"));
    var users = new LinkedHashMap<String, List<String>>();
    for (var network : state.all(Network.KIND).values()) {
      var members = network.members().keySet();
      if (state.encrypts(network) == isEncrypted
          && members.size() > 1
          && members.containsAll(ends)) {
        users.put(network.name(), users(network, ends));
      }
    }
    if (isEncrypted && withoutRules.isEmpty() && state.usesTunnel(TunnelUse.PORTS)) {
      users.put(Network.INGRESS, publishers(ends));
    }
    return users.entrySet().stream()
        .map(each ->
            new NetworkProblem(
                ends.getFirst(),
                name,
                each.getKey(),
                text,
                fix(withoutRules, port),
                each.getValue()))
        .toList();
  }

  /// Returns the names of the services with a port or a route whose tasks all run on one of `ends`.
  private List<String> publishers(List<String> ends) {
    return state.services().values().stream()
        .filter(service -> {
          var nodes =
              state.tasksOfService(service.id()).values().stream()
                  .filter(task -> task.isLive() && IngressRouter.isReached(task))
                  .flatMap(task -> task.nodeId().stream())
                  .distinct()
                  .toList();
          return nodes.size() == 1 && ends.containsAll(nodes);
        })
        .map(Service::name)
        .toList();
  }

  private static String fix(Optional<String> withoutRules, int port) {
    return withoutRules
        .map("on %s: sudo systemctl restart docker (this restarts its containers)"::formatted)
        .orElse(
            "allow %d/udp between the nodes in your provider's firewall and in the hosts' own rules"
                .formatted(port));
  }

  /// Returns the names of the network's services, or an empty list unless every node in `ends` has
  /// a live task in the network.
  private List<String> users(Network network, List<String> ends) {
    boolean isUsed =
        ends.stream()
            .allMatch(id ->
                state.tasksOfNode(id).values().stream()
                    .filter(Task::isLive)
                    .anyMatch(task -> task.spec().networkIds().contains(network.id())));
    return state.services().values().stream()
        .filter(service -> isUsed && service.taskSpec().networkIds().contains(network.id()))
        .map(Service::name)
        .toList();
  }

  private String name(String nodeId) {
    return state.node(nodeId).map(Node::name).orElse(nodeId);
  }
}
