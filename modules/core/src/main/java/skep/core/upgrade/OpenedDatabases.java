package skep.core.upgrade;

import java.util.List;
import java.util.Optional;
import skep.model.DatabasePorts;
import skep.model.PortConfig;
import skep.model.Service;

/// Decides [Service#openedDatabasePorts]. A database port that an earlier version of skep has
/// opened may have clients, so skep keeps the port open until the service stops exposing it. The
/// stored list names the open ports and not the closed ones, so that an automatic rollback opens no
/// further port.
public final class OpenedDatabases {
  private OpenedDatabases() {}

  /// Returns the new service as it is to be stored.
  public static Service created(Service service) {
    return keeping(service, List.of());
  }

  /// Returns the changed service as it is to be stored. The open ports of the previous spec stay in
  /// the list, because a failed update returns to that spec.
  public static Service changed(Service before, Service after) {
    var opened =
        DatabasePorts.exposed(before.spec()).stream()
            .filter(port -> !before.leavesClosed(port))
            .map(PortConfig::target)
            .distinct()
            .toList();
    return keeping(after, opened);
  }

  private static Service keeping(Service service, List<String> opened) {
    boolean isNeeded =
        service.openedDatabasePorts().isPresent()
            || !DatabasePorts.exposed(service.spec()).isEmpty();
    return isNeeded ? service.withOpenedDatabasePorts(Optional.of(opened)) : service;
  }
}
