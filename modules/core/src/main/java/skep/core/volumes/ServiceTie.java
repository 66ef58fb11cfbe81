package skep.core.volumes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.core.store.ClusterState;
import skep.model.RunState;
import skep.model.Service;
import skep.spec.DiscoveryRole;
import skep.spec.SharedNetwork;

/// Two services that have to run on one node, as their specs say.
///
/// @param hub owns the network, or watches the containers of its node
public record ServiceTie(TieKind kind, Service hub, Service member) {
  /// Why the services are tied.
  public enum TieKind {
    NETWORK,
    DISCOVERY
  }

  /// The ties of all services. Those by a network come first.
  static List<ServiceTie> all(ClusterState state) {
    var ties = new ArrayList<ServiceTie>();
    var lasting = new ArrayList<Service>();
    for (var id : state.serviceIds().values()) {
      var service = state.service(id).orElseThrow();
      SharedNetwork.owner(service.spec().taskTemplate().containerSpec())
          .map(state.serviceIds()::get)
          .flatMap(state::service)
          .ifPresent(owner -> ties.add(new ServiceTie(TieKind.NETWORK, owner, service)));
      var mode = service.spec().mode();
      if (service.rules().staysTogether()
          && mode.isReplicated()
          && !mode.isJob()
          && !RunState.of(service).isScaledToZero()) {
        lasting.add(service);
      }
    }
    for (var watcher : lasting) {
      if (has(watcher, DiscoveryRole.WATCHER)) {
        watched(watcher, lasting)
            .forEach(other -> ties.add(new ServiceTie(TieKind.DISCOVERY, watcher, other)));
      }
    }
    return ties;
  }

  /// The targets in its project and in its networks, and its project's other watchers. In a project
  /// without targets it is not known what the watcher looks for, so it gets to see all services.
  private static List<Service> watched(Service watcher, List<Service> all) {
    boolean hasTargets =
        all.stream()
            .anyMatch(
                other -> other.stack().equals(watcher.stack()) && has(other, DiscoveryRole.TARGET));
    var networks = watcher.spec().taskTemplate().networkIds();
    return all.stream()
        .filter(other -> !other.id().equals(watcher.id()) && !has(other, DiscoveryRole.OFF))
        .filter(other ->
            other.stack().equals(watcher.stack())
                ? !hasTargets || DiscoveryRole.of(other.labels()).isPresent()
                : has(other, DiscoveryRole.TARGET)
                    && !Collections.disjoint(networks, other.spec().taskTemplate().networkIds()))
        .toList();
  }

  private static boolean has(Service service, DiscoveryRole role) {
    return DiscoveryRole.of(service.labels()).equals(Optional.of(role));
  }

  /// Adds the services that are tied to one of `serviceIds`, directly or not.
  public static void addTied(ClusterState state, Set<String> serviceIds) {
    var ties = serviceIds.isEmpty() ? List.<ServiceTie>of() : all(state);
    int before = 0;
    while (before != serviceIds.size()) {
      before = serviceIds.size();
      for (var tie : ties) {
        if (serviceIds.contains(tie.hub.id()) || serviceIds.contains(tie.member.id())) {
          serviceIds.add(tie.hub.id());
          serviceIds.add(tie.member.id());
        }
      }
    }
  }
}
