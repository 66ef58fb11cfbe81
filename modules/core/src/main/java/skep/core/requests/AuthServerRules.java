package skep.core.requests;

import java.util.List;
import skep.core.access.AuthConfinement;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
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
    own.put(service.withConfinedAuthServers(addresses));
  }
}
