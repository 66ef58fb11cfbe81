package skep.core.upgrade;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.Confinement;
import skep.model.Network;
import skep.model.PortConfig;
import skep.model.PrivatePorts;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceSpec;

/// Decides [Service#confinement] and [Service#openedDatabasePorts]. A private port or router that
/// an earlier version of skep has opened may have clients, so it stays open until the service stops
/// publishing it so. What the previous spec had open stays in the lists, because a failed update
/// returns to that spec.
///
/// A service gets a confinement only when it first has something to confine. Until then, managers
/// of the previous release can store it.
public final class OpenedPorts {
  private OpenedPorts() {}

  /// Returns the new service as it is to be stored.
  public static Service created(ClusterState state, Service service) {
    return keeping(state, service, List.of(), List.of());
  }

  /// Returns the changed service as it is to be stored.
  public static Service changed(ClusterState state, Service before, Service after) {
    var spec = before.spec();
    var inFirewalls =
        spec.endpointSpec().ports().stream()
            .filter(port -> PrivatePorts.isDatabase(spec, port) && !before.leavesClosed(port))
            .map(PortConfig::target);
    boolean leavesPlace = before.rules().keepsContainer() && !after.rules().keepsContainer();
    var ports = PrivatePorts.exposed(before, internalNetworks(state, before)).stream();
    var kept =
        Stream.concat(
            leavesPlace ? Stream.empty() : ports.map(Confinement::key),
            before.openedEntryPoints().stream());
    return keeping(state, after, inFirewalls.distinct().toList(), kept.distinct().toList());
  }

  /// Returns the service as it would be stored with `spec`.
  public static Service planned(ClusterState state, ServiceSpec spec) {
    return stored(state, spec.name())
        .map(old -> changed(state, old, old.withSpec(spec)))
        .orElseGet(() -> created(state, Service.created("new", Instant.EPOCH, spec, Version.NONE)));
  }

  /// Says where each private port of `service` listens, unless it did so in `before` already.
  public static List<String> warnings(ClusterState before, Service service) {
    var known = stored(before, service.name()).map(PrivatePorts::notes).orElse(List.of());
    return PrivatePorts.notes(service).stream().filter(note -> !known.contains(note)).toList();
  }

  private static Optional<Service> stored(ClusterState state, String name) {
    return Optional.ofNullable(state.serviceIds().get(name)).flatMap(state::service);
  }

  private static Service keeping(
      ClusterState state, Service service, List<String> inFirewalls, List<String> kept) {
    var spec = service.spec();
    var ports = spec.endpointSpec().ports();
    var recorded =
        service.openedDatabasePorts().isPresent()
                || ports.stream().anyMatch(port -> PrivatePorts.isDatabase(spec, port))
            ? service.withOpenedDatabasePorts(Optional.of(inFirewalls))
            : service;
    var confined =
        recorded.withConfinement(
            Optional.of(new Confinement(kept, internalNetworks(state, service))));
    boolean isNeeded =
        service.confinement().isPresent()
            || ports.stream().anyMatch(confined::confines)
            || !kept.containsAll(RouteLabels.privateEntryPoints(spec.labels()));
    return isNeeded ? confined : recorded;
  }

  /// A spec that is only [#planned] may still name its networks.
  private static List<String> internalNetworks(ClusterState state, Service service) {
    var networks = state.all(Network.KIND).values();
    return Stream.concat(service.uses().stream(), previousNetworks(service))
        .filter(target ->
            networks.stream()
                .filter(network -> network.spec().isInternal())
                .anyMatch(it -> it.id().equals(target) || it.name().equals(target)))
        .distinct()
        .toList();
  }

  private static Stream<String> previousNetworks(Service service) {
    return service.previousSpec().stream().flatMap(it -> it.taskTemplate().networkIds().stream());
  }
}
