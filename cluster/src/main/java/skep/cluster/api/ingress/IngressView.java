package skep.cluster.api.ingress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.IngressPort.FirewallCover;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortCounters.BackendCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.Node;
import skep.model.Task;

/// State of the ingress for people: each port of the state, with the nodes' reports.
public record IngressView(ClusterState state, IngressFacts facts) {

  public List<IngressPort> ports() {
    return IngressRouter.table(state, facts.version()).routes().stream().map(this::port).toList();
  }

  private IngressPort port(PortRoute route) {
    var nodes = state.nodes().values().stream().map(node -> onNode(node, route)).toList();
    return new IngressPort(
        route.published().port(),
        route.published().protocol(),
        route.serviceId(),
        route.serviceName(),
        route.targetPort(),
        options(route.options()),
        nodes.stream().mapToDouble(IngressPort.OnNode::connectionsPerSecond).sum(),
        nodes.stream().mapToLong(IngressPort.OnNode::active).sum(),
        route.backends().stream().map(backend -> backend(backend, route.published())).toList(),
        nodes);
  }

  private static List<String> options(RouteOptions options) {
    var words = new ArrayList<String>();
    options.hostIps().forEach(ip -> words.add("host-ip=" + ip));
    if (options.isProxyProtocol()) {
      words.add("proxy-protocol=v2");
    }
    if (options.isClientAddressKept()) {
      words.add("client-address=keep");
    }
    if (options.isAccelerated()) {
      words.add("accelerate=nft");
    }
    return words;
  }

  private IngressPort.Backend backend(Backend backend, PublishedPort port) {
    var counts =
        facts.nodes().values().stream()
            .flatMap(node -> counters(node, port).stream())
            .flatMap(counters -> counters.backends().stream())
            .filter(counters -> counters.taskId().equals(backend.taskId()))
            .toList();
    return new IngressPort.Backend(
        backend.taskId(),
        state.task(backend.taskId()).map(Task::name).orElse(""),
        state.node(backend.nodeId()).map(Node::name).orElse(backend.nodeId()),
        socket(backend.nodeAddress(), backend.port()),
        backend.localAddress().isEmpty() ? "" : socket(backend.localAddress(), backend.localPort()),
        counts.stream().mapToLong(BackendCounters::accepted).sum(),
        counts.stream().mapToLong(BackendCounters::active).sum(),
        counts.stream().mapToLong(BackendCounters::failed).sum(),
        (int) counts.stream().filter(BackendCounters::isEjected).count());
  }

  private IngressPort.OnNode onNode(Node node, PortRoute route) {
    var port = route.published();
    var reported = Optional.ofNullable(facts.nodes().get(node.id()));
    var fault =
        reported.stream()
            .flatMap(report -> report.faults().stream())
            .filter(found -> found.port().equals(port))
            .findFirst();
    var counters = reported.flatMap(report -> counters(report, port));
    return new IngressPort.OnNode(
        node.id(),
        node.name(),
        node.status().addr(),
        state(reported, fault),
        reported.isEmpty() ? "the node has no session" : fault.map(PortFault::text).orElse(""),
        reported.map(report -> report.rates().getOrDefault(port, 0.0)).orElse(0.0),
        counters.map(PortCounters::accepted).orElse(0L),
        counters.map(PortCounters::active).orElse(0L),
        counters.map(PortCounters::refused).orElse(0L),
        counters.map(PortCounters::bytesIn).orElse(0L),
        counters.map(PortCounters::bytesOut).orElse(0L),
        reported.stream().flatMap(report -> blockedSources(report, node, route)).toList(),
        reported.isPresent() && route.options().isDatabase()
            ? Optional.of(fault.map(IngressView::cover).orElse(cover(reported.get(), route)))
            : Optional.empty());
  }

  private static FirewallCover cover(PortFault fault) {
    return switch (fault.kind()) {
      case PortFault.DATABASE_RESTRICTED -> FirewallCover.RESTRICTED;
      case PortFault.DATABASE_CLOSED, PortFault.BLOCKED -> FirewallCover.CLOSED;
      case PortFault.DATABASE_OPENED -> FirewallCover.OPEN;
      default -> FirewallCover.UNKNOWN;
    };
  }

  /// Returns the firewall state of a port for which the node reports no fault. Such a port is open
  /// to everybody, unless it is confined or the node has not received it yet.
  private FirewallCover cover(NodeFacts node, PortRoute route) {
    if (route.options().isConfined()) {
      return FirewallCover.CLOSED;
    }
    var port = route.published();
    boolean hasPort = node.version() >= facts.version() || counters(node, port).isPresent();
    return hasPort ? FirewallCover.OPEN : FirewallCover.UNKNOWN;
  }

  private static Stream<IngressPort.Stranger> blockedSources(
      NodeFacts report, Node node, PortRoute route) {
    return report.blockedSources().stream()
        .filter(each ->
            each.port().protocol().equals(route.published().protocol())
                && route.backends().stream()
                    .anyMatch(
                        backend -> backend.isOn(node.id()) && backend.port() == each.port().port()))
        .map(each -> new IngressPort.Stranger(each.address(), each.packets()));
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private String state(Optional<NodeFacts> reported, Optional<PortFault> fault) {
    if (reported.isEmpty()) {
      return "silent";
    }
    if (fault.filter(found -> found.kind().equals(PortFault.PENDING)).isPresent()) {
      return "behind";
    }
    if (fault.isPresent()) {
      return fault.get().isServed() ? "degraded" : "failed";
    }
    return reported.get().version() >= facts.version() ? "serving" : "behind";
  }

  private static Optional<PortCounters> counters(NodeFacts node, PublishedPort port) {
    return node.counters().stream().filter(found -> found.port().equals(port)).findFirst();
  }

  private static String socket(String address, int port) {
    return address.contains(":") ? "[" + address + "]:" + port : address + ":" + port;
  }
}
