package skep.core.requests;

import static java.util.stream.Collectors.joining;

import java.util.List;
import skep.core.access.AuthConfinement;
import skep.core.requests.ControlException.Kind;
import skep.core.routing.AuthServices;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Feature;
import skep.model.Node;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteLabels;
import skep.model.Service;

/// Stores what {@link AuthConfinement} decides for a request that has changed services.
///
/// @param own has the changes of the request and nothing else
record AuthServerRules(ClusterState before, Draft own) {

  /// @param vouches whether an administrator has deployed own files
  void confine(boolean isAdmin, boolean vouches) {
    var after = own.state();
    var written = own.batch().actions().stream().map(action -> action.id()).toList();
    for (var service : after.referrers().values()) {
      boolean isWritten = written.contains(service.id());
      if (!isAdmin) {
        store(
            service,
            isWritten
                ? AuthConfinement.ofDeployer(before, after, service)
                : AuthConfinement.ofNeighbour(before, after, service));
      } else if (vouches && isWritten) {
        store(service, AuthConfinement.ofAdministrator(after, service));
      }
    }
  }

  private void store(Service service, List<String> addresses) {
    if (addresses.equals(service.confinedAuthServers())) {
      return;
    }
    if (addresses.size() > AuthConfinement.ADDRESSES_MAX) {
      throw ControlException.invalid(
          "service %s has named more than %d auth servers; remove it and deploy it again"
              .formatted(service.name(), AuthConfinement.ADDRESSES_MAX));
    }
    var older = own.state().managersWithout(Feature.CONFINED_AUTH);
    if (older.isEmpty()) {
      own.put(service.withConfinedAuthServers(addresses));
    } else if (RouteLabels.authServers(service.labels()).stream()
        .filter(address -> addresses.contains(AuthServices.key(address)))
        .anyMatch(address -> !canWait(service, address))) {
      throw new ControlException(
          Kind.PRECONDITION,
          "%s needs a newer version of skep on %s"
              .formatted(
                  Feature.CONFINED_AUTH.name(),
                  older.stream().map(Node::name).collect(joining(", "))),
          "upgrade the managers, or have an administrator make this change");
    }
  }

  /// During an upgrade, CI still deploys the addresses that a service has, unless one would lead
  /// out of the swarm.
  private boolean canWait(Service service, AuthAddress address) {
    return before.service(service.id()).stream()
            .anyMatch(old -> RouteLabels.authServers(old.labels()).contains(address))
        && !(AuthServices.mayBeOutside(address)
            && AuthServices.named(own.state(), address).isEmpty());
  }
}
