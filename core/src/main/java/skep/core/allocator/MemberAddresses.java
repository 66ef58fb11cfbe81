package skep.core.allocator;

import java.util.Optional;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Service.VirtualIp;

/// Turns the virtual addresses of a running named member of a cluster into its task's own. The
/// addresses stay the same, because peers such as Sentinel have stored them, so this takes a new
/// task. Only a deployment asks for it.
public final class MemberAddresses {
  private MemberAddresses() {}

  /// Whether a task that no update is to replace runs behind an address that it should have.
  public static boolean needsNewTask(ClusterState state, Service service) {
    var addresses = reserved(state, service).taskAddresses();
    return ServiceCluster.nameOf(service.spec()).isPresent()
        && state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.isLive() && !service.isOutdated(task, state::node))
            .anyMatch(task -> addresses.stream().anyMatch(ip -> ip.isLackedBy(task)));
  }

  /// The service with its addresses reserved for its next task, if it is a named member.
  public static Service reserved(ClusterState state, Service service) {
    if (ServiceCluster.nameOf(service.spec()).isEmpty()
        || !NetworkAddresses.isSingle(state, service)) {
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
