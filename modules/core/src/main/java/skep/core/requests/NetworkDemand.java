package skep.core.requests;

import java.util.List;
import skep.core.store.ClusterState;
import skep.model.Network;
import skep.model.ServiceSpec;

/// How many addresses services take in a network. Each has a virtual address, each task has one,
/// and so has each node with a task.
///
/// @param least without which some task cannot start, wherever tasks are placed
/// @param usual with all nodes that may get a task, and one more task of each service during an
///   update
/// @param ample while all tasks are replaced at once
record NetworkDemand(long least, long usual, long ample) {

  static NetworkDemand of(List<ServiceSpec> services, int nodes, boolean isOnAllNodes) {
    long virtual = 0;
    long certain = 0;
    long possible = 0;
    for (var service : services) {
      var mode = service.mode();
      boolean isConstrained = !service.taskTemplate().placement().constraints().isEmpty();
      long tasks = mode.isReplicated() ? mode.replicas() : nodes;
      virtual += service.endpointSpec().mode().equals("vip") ? 1 : 0;
      possible += mode.replicatedJob().map(job -> Math.min(job.concurrent(), tasks)).orElse(tasks);
      certain += mode.isJob() || (!mode.isReplicated() && isConstrained) ? 0 : tasks;
    }
    long members = isOnAllNodes ? nodes : Math.min(nodes, possible);
    return new NetworkDemand(
        virtual + certain + (isOnAllNodes ? nodes : Math.min(1, certain)),
        virtual + possible + Math.min(services.size(), possible) + members,
        virtual + 2 * possible + members);
  }

  /// The demand of all services in the network.
  static NetworkDemand of(ClusterState state, Network network) {
    var services =
        state.services().values().stream()
            .map(service -> service.spec())
            .filter(spec -> spec.taskTemplate().networkIds().contains(network.id()))
            .toList();
    return of(services, state.nodes().size(), network.spec().isOnAllNodes());
  }

  /// The longest IPv4 prefix whose subnet holds {@link #ample}.
  int prefixLength(boolean isAttachable) {
    // The network, gateway and broadcast addresses; nodes own half of an attachable network.
    long size = (ample + 3) * (isAttachable ? 2 : 1);
    return 32 - (Long.SIZE - Long.numberOfLeadingZeros(size - 1));
  }
}
