package skep.cluster.sim;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.api.PeerCalls;
import skep.cluster.transfer.Connections;
import skep.cluster.transfer.Transfers;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.Node.NodeRole;

/// Carries requests and transfers between the nodes of a [VirtualSwarm], in memory.
final class VirtualNetwork implements NodeCalls {
  private final VirtualClock clock;
  private final List<VirtualNode> nodes;
  private final Supplier<SimCluster> cluster;

  VirtualNetwork(VirtualClock clock, List<VirtualNode> nodes, Supplier<SimCluster> cluster) {
    this.cluster = cluster;
    this.clock = clock;
    this.nodes = nodes;
  }

  private Optional<VirtualNode> running(String nodeId) {
    return nodes.stream()
        .filter(node -> node.id().equals(nodeId) && node.agent().isPresent())
        .findFirst();
  }

  private boolean reaches(String nodeId, String address) {
    return cluster.get().hosts().keySet().stream()
        .filter(host -> SimCluster.nodeId(host).equals(nodeId))
        .allMatch(host -> cluster.get().network().areConnected(host, address));
  }

  void transferLeadership(String host) {
    cluster.get().group().transferTo(host);
  }

  /// The leader's call to a node.
  @Override
  public CompletableFuture<ApiResponse> call(String nodeId, ApiRequest request, Duration limit) {
    var agent = running(nodeId).flatMap(VirtualNode::agent);
    if (agent.isEmpty()) {
      return failed(Kind.PRECONDITION, "the node is not connected to the leader");
    }
    var response =
        CompletableFuture.supplyAsync(
                () -> agent.get().response(request), Thread::startVirtualThread)
            .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionallyCompose(failure ->
                failure instanceof TimeoutException
                    ? failed(
                        Kind.PRECONDITION,
                        "the node did not answer within " + limit.toMillis() + " ms")
                    : CompletableFuture.failedFuture(failure));
    clock.holdUntil(response);
    return response;
  }

  /// How a node forwards requests to managers.
  PeerCalls peersOf(String nodeId, NodeRole role) {
    return (address, request, _) -> {
      var origin =
          request.origin() instanceof Origin.Forwarded
              ? request.origin()
              : new Origin.Forwarded(nodeId, role);
      var forwarded =
          new ApiRequest(
              request.method(),
              request.path(),
              request.query(),
              request.headers(),
              request.body(),
              origin);
      return running(SimCluster.nodeId(address))
          .filter(_ -> reaches(nodeId, address))
          .map(manager -> manager.api().handle(forwarded))
          .orElseGet(() -> failed(Kind.NO_MANAGER, address + ": connection refused"));
    };
  }

  /// How a node connects to the manager where the ends of a transfer meet.
  Transfers.Dialer transfersOf(String nodeId) {
    return grant -> {
      var receiver =
          running(grant.via())
              .flatMap(VirtualNode::transfers)
              .flatMap(manager -> manager.admit(grant.id(), nodeId))
              .orElseThrow(
                  () -> new IOException("cannot connect to the manager at " + grant.address()));
      var pair = Connections.pair();
      receiver.accept(pair.far());
      return pair.near();
    };
  }

  private static CompletableFuture<ApiResponse> failed(Kind kind, String why) {
    return CompletableFuture.failedFuture(new ControlException(kind, why));
  }
}
