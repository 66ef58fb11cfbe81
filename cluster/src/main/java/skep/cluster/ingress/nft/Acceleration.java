package skep.cluster.ingress.nft;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;

/// Decides which ports the kernel serves, and where it sends their connections. Pure.
///
/// @param problems of ports that request it but cannot have it; the proxy serves them
record Acceleration(List<Port> ports, List<PortProblem> problems) {

  static final Acceleration NONE = new Acceleration(List.of(), List.of());

  Acceleration {
    ports = List.copyOf(ports);
    problems = List.copyOf(problems);
  }

  /// @param destinations never empty, all IPv4
  record Port(PublishedPort published, List<Destination> destinations) {
    Port {
      destinations = List.copyOf(destinations);
    }
  }

  /// @param isLocal whether the task is on this node, so its replies return through here and the
  ///   client can keep its address
  record Destination(String ip, int port, boolean isLocal) {}

  /// @param served ports that the proxy has opened; no other port may be taken from its owner
  static Acceleration of(IngressTable table, String node, Set<PublishedPort> served) {
    var ports = new ArrayList<Port>();
    var problems = new ArrayList<PortProblem>();
    for (var route : table.routes()) {
      if (!route.options().isAccelerated() || !served.contains(route.published())) {
        continue;
      }
      var obstacle = obstacle(route, node);
      if (obstacle.isPresent()) {
        problems.add(degraded(route.published(), obstacle.get()));
      } else if (!route.backends().isEmpty()) {
        ports.add(port(route, node));
      }
    }
    return new Acceleration(ports, problems);
  }

  /// Leaves the ports that the host's firewall filters to the proxy.
  Acceleration within(Predicate<PublishedPort> isOpenToAll) {
    var open = new ArrayList<Port>();
    var all = new ArrayList<>(problems);
    for (var port : ports) {
      if (isOpenToAll.test(port.published())) {
        open.add(port);
      } else {
        all.add(degraded(port.published(), "that would bypass the host's firewall"));
      }
    }
    return new Acceleration(open, all);
  }

  private static Port port(PortRoute route, String node) {
    var preferred = route.backends().stream().filter(each -> each.seesClientsOf(node)).toList();
    return new Port(
        route.published(),
        (preferred.isEmpty() ? route.backends() : preferred)
            .stream().map(backend -> destination(backend, node)).toList());
  }

  private static Optional<String> obstacle(PortRoute route, String node) {
    if (!PortConfig.coversFamily(route.options().hostIps(), PortConfig.ANY_IPV4)) {
      return Optional.of("the kernel's rules would open the port on all IPv4 addresses");
    }
    if (route.options().isProxyProtocol()) {
      return Optional.of("the kernel cannot write the header of proxy-protocol");
    }
    if (route.backends().stream().anyMatch(each -> each.addressFrom(node).contains(":"))) {
      return Optional.of("a task has an IPv6 address, and the rules are for IPv4");
    }
    if (route.backends().stream().anyMatch(backend -> isBehindDocker(backend, node))) {
      return Optional.of(
          "a task of this node has no address of its own, and a packet is redirected once");
    }
    return Optional.empty();
  }

  private static Destination destination(Backend backend, String node) {
    return new Destination(
        backend.addressFrom(node),
        backend.portFrom(node),
        backend.isOn(node) && !backend.localAddress().isEmpty());
  }

  /// Reached at a port of this node, which Docker's rules redirect.
  private static boolean isBehindDocker(Backend backend, String node) {
    return backend.isOn(node) && backend.localAddress().isEmpty();
  }

  private static PortProblem degraded(PublishedPort port, String why) {
    return new PortProblem(
        port, PortProblem.Kind.DEGRADED, "served by the proxy, not by nftables: " + why);
  }
}
