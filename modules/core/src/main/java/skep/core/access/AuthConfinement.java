package skep.core.access;

import java.util.List;
import java.util.TreeSet;
import skep.core.routing.AuthServices;
import skep.core.store.ClusterState;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteLabels;
import skep.model.Service;

/// Decides {@link Service#confinedAuthServers}. The name of an auth server is resolved again for
/// each routing table, so a name that a deployer may use today could later mean something else.
///
/// Refusing the removal of an auth server would not do, because `docker stack deploy` and `rm`
/// write services one by one.
public final class AuthConfinement {
  /// Addresses stay when the spec drops them, because a rollback can bring them back.
  public static final int ADDRESSES_MAX = 200;

  private AuthConfinement() {}

  /// After a deployer's write: every address that is not known to be an administrator's choice of a
  /// server outside the stack.
  public static List<String> ofDeployer(ClusterState before, ClusterState after, Service service) {
    var keys = new TreeSet<>(service.confinedAuthServers());
    for (var address : RouteLabels.authServers(service.labels())) {
      if (!address.isTls()
          && (isInStack(after, service, address) || !isInherited(before, service, address))) {
        keys.add(AuthServices.key(address));
      }
    }
    return List.copyOf(keys);
  }

  /// For a service that a deployer's request has left alone: the addresses whose server in the
  /// stack it has removed or renamed.
  public static List<String> ofNeighbour(ClusterState before, ClusterState after, Service service) {
    var keys = new TreeSet<>(service.confinedAuthServers());
    RouteLabels.authServers(service.labels()).stream()
        .filter(it -> isInStack(before, service, it) && !isInStack(after, service, it))
        .forEach(address -> keys.add(AuthServices.key(address)));
    return List.copyOf(keys);
  }

  /// After an administrator has deployed own files: an address that the stack does not serve any
  /// more is meant to lead elsewhere.
  public static List<String> ofAdministrator(ClusterState after, Service service) {
    var keys = new TreeSet<>(service.confinedAuthServers());
    RouteLabels.authServers(service.labels()).stream()
        .filter(address -> !address.isTls() && !isInStack(after, service, address))
        .forEach(address -> keys.remove(AuthServices.key(address)));
    return List.copyOf(keys);
  }

  private static boolean isInStack(ClusterState state, Service service, AuthAddress address) {
    return AuthServices.named(state, address).stream()
        .anyMatch(server -> server.stack().equals(service.stack()));
  }

  private static boolean isInherited(ClusterState before, Service service, AuthAddress address) {
    return !isInStack(before, service, address)
        && before.services().values().stream()
            .filter(each -> each.stack().equals(service.stack()))
            .anyMatch(each ->
                RouteLabels.authServers(each.labels()).contains(address)
                    && !AuthServices.isConfined(each, address));
  }
}
