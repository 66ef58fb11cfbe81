package skep.core.upgrade;

import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.spec.ClientAddress;

/// Decides [Service#addressesSince]: when a service of an earlier release leaves
/// [ClientAddress#GATEWAY] as the source address of its connections.
public final class ClientAddressUpgrade {
  /// Earlier than the spec of any task.
  private static final Version ALL_TASKS = new Version(1);

  private ClientAddressUpgrade() {}

  /// A new service, as it is to be stored.
  public static Service created(Service service) {
    return since(service, ALL_TASKS);
  }

  /// A service after a change, as it is to be stored. Applications may trust the gateway as their
  /// proxy, so only a change that replaces tasks or concerns ports switches it. Old tasks keep the
  /// gateway, because they serve on if the update fails.
  public static Service changed(ClusterState state, Service before, Service after) {
    if (after.addressesSince().isPresent() || after.specVersion().equals(before.specVersion())) {
      return after;
    }
    var live = state.tasksOfService(after.id()).values().stream().filter(Task::isLive).toList();
    if (live.isEmpty() || live.stream().anyMatch(task -> after.isOutdated(task, state::node))) {
      return since(after, after.specVersion());
    }
    return onBothFamilies(after).equals(onBothFamilies(before)) ? after : since(after, ALL_TASKS);
  }

  /// The first `up` after an upgrade may narrow a port to one family, with unchanged files.
  private static EndpointSpec onBothFamilies(Service service) {
    var endpoint = service.taskEndpoint();
    return new EndpointSpec(
        endpoint.mode(),
        endpoint.ports().stream()
            .map(port -> port.hasWildcard() ? port.withHostIps(List.of()) : port)
            .toList());
  }

  private static Service since(Service service, Version version) {
    return service.withAddressesSince(Optional.of(version));
  }
}
