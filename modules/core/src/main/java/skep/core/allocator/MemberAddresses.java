package skep.core.allocator;

import java.util.Optional;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Service.VirtualIp;

/// Gives the virtual addresses of a named member of a cluster to its task. The addresses must stay
/// the same, because peers such as Sentinel have stored them. So a running member needs a new task,
/// and only a deployment starts this change.
public final class MemberAddresses {
  private MemberAddresses() {}

  /// Whether a live task of the member lacks one of these addresses, and no update will replace it.
  public static boolean needsNewTask(ClusterState state, Service service) {
    var addresses = reserved(service).taskAddresses();
    return ServiceCluster.nameOf(service.spec()).isPresent()
        && state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.isLive() && !service.isOutdated(task, state::node))
            .anyMatch(task -> addresses.stream().anyMatch(ip -> ip.isLackedBy(task)));
  }

  /// The service with its addresses reserved for its next task, if it is a named member.
  public static Service reserved(Service service) {
    if (ServiceCluster.nameOf(service.spec()).isEmpty() || !NetworkAddresses.isSingle(service)) {
      return service;
    }
    return service.withEndpoint(service.endpoint().map(MemberAddresses::reserved));
  }

  private static Endpoint reserved(Endpoint endpoint) {
    var addresses =
        endpoint.virtualIps().stream()
            .map(ip -> new VirtualIp(ip.networkId(), ip.address(), Optional.of(true)))
            .toList();
    return new Endpoint(endpoint.spec(), endpoint.ports(), addresses);
  }
}
