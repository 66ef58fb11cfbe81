package skep.core.firewall;

import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.DatabasePorts;
import skep.model.Feature;
import skep.model.PortConfig;
import skep.model.Service;

/// Decides [Service#openedDatabasePorts]. A database's port that an earlier version has deployed
/// may have clients, so skep keeps it open until the service stops exposing it. The stored list
/// names the open ports and not the closed ones, so that an automatic rollback opens nothing new.
public final class OpenedDatabases {
  private OpenedDatabases() {}

  /// A new service, as it is to be stored.
  public static Service created(ClusterState state, Service service) {
    return keeping(state, service, List.of());
  }

  /// A service after a change, as it is to be stored. The ports of the spec before the change stay
  /// in the list, because a failed update returns to that spec.
  public static Service changed(ClusterState state, Service before, Service after) {
    var opened =
        DatabasePorts.exposed(before.spec()).stream()
            .filter(port -> !before.leavesClosed(port))
            .map(PortConfig::target)
            .distinct()
            .toList();
    return keeping(state, after, opened);
  }

  private static Service keeping(ClusterState state, Service service, List<String> opened) {
    boolean isNeeded =
        service.openedDatabasePorts().isPresent()
            || !DatabasePorts.exposed(service.spec()).isEmpty();
    return isNeeded && state.managersWithout(Feature.DATABASE_PORTS).isEmpty()
        ? service.withOpenedDatabasePorts(Optional.of(opened))
        : service;
  }
}
