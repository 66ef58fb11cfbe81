package skep.cluster.api.ingress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import skep.client.RouteInfo;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.protocol.BlockedPort;

/// The ports and routes that firewalls of nodes block, from the nodes' reports.
record BlockedPorts(ClusterState state, IngressFacts facts) {

  static CompletableFuture<ApiResponse> get(ManagerAccess manager, boolean isInPlace) {
    return manager
        .ingress()
        .thenApply(facts -> new BlockedPorts(manager.state(), facts))
        .thenApply(ports -> ApiResponse.json(200, isInPlace ? ports.inPlace() : ports.all()));
  }

  /// The ports of services in place that their own host has yet to open or close, or finds taken.
  List<BlockedPort> inPlace() {
    var all = new ArrayList<BlockedPort>();
    for (var service : state.services().values()) {
      var site = state.object(StackOrigin.KIND, service.stack()).flatMap(StackOrigin::inPlace);
      var node = site.map(it -> facts.nodes().get(it.nodeId()));
      if (node.isEmpty()) {
        continue;
      }
      boolean isBehind = node.get().version() < facts.version();
      for (var port : isBehind ? service.spec().endpointSpec().ports() : service.ports()) {
        var published = new PublishedPort(port.publishedPort(), port.protocol());
        var fault = fault(node.get(), published, PortFault.IN_USE).map(PortFault::text);
        if (isBehind || fault.isPresent()) {
          var kind = isBehind ? BlockedPort.BEHIND : BlockedPort.TAKEN;
          all.add(
              new BlockedPort(
                  service.id(),
                  service.name(),
                  port.published(),
                  site.get().node(),
                  kind,
                  fault.orElse(""),
                  ""));
        }
      }
    }
    return all;
  }

  List<BlockedPort> all() {
    var shared = IngressRouter.sharedLabels(state);
    var all = new ArrayList<BlockedPort>();
    for (var service : state.services().values()) {
      for (var port : ports(service, RouteLabels.read(service.labels(), shared).routes())) {
        facts.nodes().forEach((id, node) -> on(id, node, service, port).ifPresent(all::add));
      }
    }
    return all;
  }

  private static SortedSet<PublishedPort> ports(Service service, List<RouteSpec> routes) {
    var ports = new TreeSet<PublishedPort>();
    service.ports().stream()
        .filter(port -> !port.isHostMode() && !port.isLoopback())
        .forEach(port -> ports.add(new PublishedPort(port.publishedPort(), port.protocol())));
    routes.forEach(route -> ports.addAll(HttpPorts.DEFAULT.of(route)));
    return ports;
  }

  private Optional<BlockedPort> on(
      String nodeId, NodeFacts node, Service service, PublishedPort port) {
    var blocked = fault(node, port, PortFault.BLOCKED);
    var fault = blocked.or(() -> fault(node, port, PortFault.PENDING));
    if (fault.isEmpty() && node.version() >= facts.version()) {
      return Optional.empty();
    }
    var undecided = fault.isPresent() ? BlockedPort.PENDING : BlockedPort.BEHIND;
    var problemAndFix = fault.map(PortFault::text).orElse("").split(": ", 2);
    return Optional.of(
        new BlockedPort(
            service.id(),
            service.name(),
            port.toString(),
            state.node(nodeId).map(Node::name).orElse(nodeId),
            blocked.isPresent() ? BlockedPort.BLOCKED : undecided,
            problemAndFix[0],
            problemAndFix.length > 1 ? problemAndFix[1] : ""));
  }

  /// The state of a route that firewalls are in the way of; empty if none is.
  Optional<String> stateOf(RouteSpec route) {
    var ports = HttpPorts.DEFAULT.of(route);
    var nodes = facts.nodes().values();
    if (nodes.stream().noneMatch(node -> ports.stream().anyMatch(port -> blocks(node, port)))) {
      return Optional.empty();
    }
    return Optional.of(
        nodes.stream().allMatch(node -> blocks(node, ports.getLast()))
            ? RouteInfo.BLOCKED
            : RouteInfo.PARTLY_BLOCKED);
  }

  private static boolean blocks(NodeFacts node, PublishedPort port) {
    return fault(node, port, PortFault.BLOCKED).isPresent();
  }

  private static Optional<PortFault> fault(NodeFacts node, PublishedPort port, String kind) {
    return node.faults().stream()
        .filter(fault -> fault.port().equals(port) && fault.kind().equals(kind))
        .findFirst();
  }
}
