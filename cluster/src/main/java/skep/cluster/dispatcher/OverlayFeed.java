package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.Cluster;
import skep.model.Network;
import skep.model.Node;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.Task;

/// The leader's table of overlay networks, updated service by service and network by network: a
/// task that starts costs its service, not the thousands of others. It is computed from the state
/// and never stored. Runs on the dispatcher's loop.
final class OverlayFeed {
  /// By service id, then by network id.
  private final TreeMap<String, SortedMap<String, OverlayService>> places = new TreeMap<>();

  /// By network id, then by service id.
  private final TreeMap<String, TreeMap<String, OverlayService>> services = new TreeMap<>();

  private final TreeMap<String, OverlayNetwork> networks = new TreeMap<>();
  private final TreeSet<String> touchedServices = new TreeSet<>();
  private final TreeSet<String> touchedNetworks = new TreeSet<>();

  /// Whether something changed that all networks depend on.
  private boolean isAllTouched;

  private OverlayTable table = OverlayTable.EMPTY;

  /// A new table.
  ///
  /// @param nodes ids of the nodes that it concerns
  record Change(OverlayTable table, SortedSet<String> nodes) {}

  /// Starts over, as a new leader does. Versions continue to rise.
  void restart(ClusterState state) {
    places.clear();
    services.clear();
    networks.clear();
    touchedServices.addAll(OverlayRouter.serviceIds(state));
    isAllTouched = true;
    var before = table;
    update(state);
    if (table.version() == before.version()) {
      table = new OverlayTable(before.version() + 1, table.nodes(), table.networks());
    }
  }

  /// Marks what `batch` may have changed.
  void touch(ClusterState before, ClusterState after, Batch batch) {
    for (var action : batch.actions()) {
      switch (after.subject(action, before).orElse(null)) {
        case Task task -> touchedServices.add(task.serviceId());
        case Service service -> touchedServices.add(service.id());
        case RemovedService removed -> touchedServices.add(removed.id());
        case Canary canary -> touchedServices.add(canary.id());
        case Network network -> touchedNetworks.add(network.id());
        case Cluster _ -> isAllTouched = true;
        case Node node -> {
          isAllTouched = true;
          after
              .tasksOfNode(node.id())
              .values()
              .forEach(task -> touchedServices.add(task.serviceId()));
        }
        case null, default -> {}
      }
    }
  }

  /// Updates the table to match `state`; empty when nothing changed.
  Optional<Change> update(ClusterState state) {
    for (var id : touchedServices) {
      place(id, OverlayRouter.places(state, id));
    }
    touchedServices.clear();
    var nodes = isAllTouched ? OverlayRouter.nodes(state) : table.nodes();
    if (isAllTouched) {
      touchedNetworks.addAll(networks.keySet());
      touchedNetworks.addAll(state.all(Network.KIND).keySet());
      isAllTouched = false;
    }
    var concerned = new TreeSet<String>();
    boolean isChanged = !nodes.equals(table.nodes());
    for (var id : touchedNetworks) {
      var now =
          state
              .object(Network.KIND, id)
              .map(network ->
                  OverlayRouter.network(
                      state, network, services.getOrDefault(id, new TreeMap<>()).values()));
      var before =
          Optional.ofNullable(now.isPresent() ? networks.put(id, now.get()) : networks.remove(id));
      if (!now.equals(before)) {
        isChanged = true;
        before.ifPresent(network -> addMembers(network, concerned));
        now.ifPresent(network -> addMembers(network, concerned));
      }
    }
    touchedNetworks.clear();
    if (!isChanged) {
      return Optional.empty();
    }
    if (!nodes.equals(table.nodes())) {
      networks.values().forEach(network -> addMembers(network, concerned));
      Stream.of(table.nodes(), nodes)
          .flatMap(List::stream)
          .filter(OverlayNode::hasPortTunnel)
          .forEach(node -> concerned.add(node.id()));
    }
    table = new OverlayTable(table.version() + 1, nodes, new ArrayList<>(networks.values()));
    return Optional.of(new Change(table, concerned));
  }

  private void place(String serviceId, SortedMap<String, OverlayService> now) {
    var before = now.isEmpty() ? places.remove(serviceId) : places.put(serviceId, now);
    if (before != null) {
      before.forEach((id, place) -> {
        if (!now.containsKey(id)) {
          touchedNetworks.add(id);
          services.getOrDefault(id, new TreeMap<>()).remove(serviceId);
        }
      });
    }
    now.forEach((id, place) -> {
      if (before == null || !place.equals(before.get(id))) {
        touchedNetworks.add(id);
        services.computeIfAbsent(id, _ -> new TreeMap<>()).put(serviceId, place);
      }
    });
  }

  private static void addMembers(OverlayNetwork network, Set<String> nodes) {
    network.members().stream().map(OverlayMember::nodeId).forEach(nodes::add);
  }

  /// As of the last [#update].
  OverlayTable table() {
    return table;
  }
}
