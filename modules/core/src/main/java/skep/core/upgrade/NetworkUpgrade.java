package skep.core.upgrade;

import java.util.Optional;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.model.HostRouting;
import skep.model.Network;
import skep.spec.NetworkMtu;

/// Stores the MTU of networks that an earlier version created: the one that their containers have.
/// Their subnets were chosen without regard to the hosts' routes, so they may still overlap them.
///
/// It cannot be computed from the routes, which may have changed since the bridges were created.
public final class NetworkUpgrade implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var state = inputs.state();
    for (var network : state.all(Network.KIND).values()) {
      if (network.storedMtu().isEmpty()) {
        mtuInUse(state, network)
            .ifPresent(mtu ->
                plan.put(
                    network.name() + " -> MTU " + mtu,
                    network
                        .withDriverOption(Network.MTU, String.valueOf(mtu))
                        .withDriverOption(Network.ALLOW_ROUTE_OVERLAP, "")
                        .withUpdatedAt(inputs.now())));
      }
    }
    return plan.plan();
  }

  /// Empty until one of the network's nodes has reported it.
  private static Optional<Integer> mtuInUse(ClusterState state, Network network) {
    if (network.members().isEmpty()) {
      return Optional.of(NetworkMtu.of(network, network.isEncrypted(), state.nodes().values()));
    }
    return network.members().keySet().stream()
        .flatMap(id -> state.node(id).stream())
        .map(node -> HostRouting.of(node).bridgeMtus().getOrDefault(network.id(), 0))
        .filter(mtu -> mtu >= NetworkMtu.IPV4_MIN && mtu <= NetworkMtu.MAX)
        .min(Integer::compare);
  }
}
