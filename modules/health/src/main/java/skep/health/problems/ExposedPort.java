package skep.health.problems;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.client.IngressPort;
import skep.client.IngressPort.FirewallCover;
import skep.model.Network;
import skep.model.PortConfig;
import skep.model.PrivatePorts;
import skep.model.Service;
import skep.model.ServiceSpec;

/// A private port that listens on all addresses, with the messages that `status` and `doctor`
/// share.
///
/// @param nodes the reports of the nodes that have a session; none before the port is deployed
public record ExposedPort(ServiceSpec spec, PortConfig port, List<IngressPort.OnNode> nodes) {
  private static final int NODES_NAMED = 3;

  /// Returns the exposed ports of a service, except those that the host owner's firewall rules
  /// restrict on every node. A confined port counts if such a rule opens it to everybody.
  public static List<ExposedPort> of(Service service, SwarmView swarm) {
    var spec = service.spec();
    var internal =
        swarm.objects().networks().values().stream().filter(it -> it.spec().isInternal());
    var exposed = PrivatePorts.exposed(service, internal.map(Network::id).toList());
    return spec.endpointSpec().ports().stream()
        .filter(port -> exposed.contains(port) || service.confines(port))
        .map(port -> new ExposedPort(spec, port, reports(spec, port, swarm.ports())))
        .filter(it -> exposed.contains(it.port()) ? !it.isRestricted() : it.isOpenSomewhere())
        .toList();
  }

  private boolean isOpenSomewhere() {
    return nodes.stream().anyMatch(it -> it.firewall().orElseThrow() == FirewallCover.OPEN);
  }

  private static List<IngressPort.OnNode> reports(
      ServiceSpec spec, PortConfig port, List<IngressPort> published) {
    return published.stream()
        .filter(it -> it.service().equals(spec.name()) && !port.isHostMode())
        .filter(it -> port.target().equals(it.targetPort() + "/" + it.protocol()))
        .filter(it -> port.publishedPort() == 0 || port.publishedPort() == it.publishedPort())
        .flatMap(it -> it.nodes().stream())
        .filter(node -> node.firewall().isPresent())
        .toList();
  }

  private boolean isRestricted() {
    return !nodes.isEmpty()
        && nodes.stream().allMatch(it -> it.firewall().orElseThrow() == FirewallCover.RESTRICTED);
  }

  /// Returns `shop_db publishes PostgreSQL's port 5432 on all addresses`, followed by what the
  /// firewalls do with the port.
  public String text() {
    return PrivatePorts.text(spec, port) + firewalls().map(text -> "; " + text).orElse("");
  }

  /// Describes what the nodes' firewalls do with the port. The result is empty for an ingress port
  /// on which no node has reported.
  private Optional<String> firewalls() {
    if (port.isHostMode()) {
      return Optional.of("with mode: host, it bypasses ufw and firewalld");
    }
    var byCover =
        nodes.stream()
            .collect(
                groupingBy(
                    node -> node.firewall().orElseThrow(),
                    TreeMap::new,
                    mapping(IngressPort.OnNode::node, toList())));
    return Optional.of(
            byCover.entrySet().stream()
                .map(each -> words(each.getKey()) + " on " + listed(each.getValue()))
                .collect(joining(", and ")))
        .filter(text -> !text.isEmpty());
  }

  private static String words(FirewallCover cover) {
    return switch (cover) {
      case OPEN -> "neither ufw nor firewalld protects it";
      case UNKNOWN -> "skep does not know whether a firewall protects it";
      case CLOSED -> "the firewall blocks it";
      case RESTRICTED -> "your own rule restricts it";
    };
  }

  private static String listed(List<String> names) {
    var sorted = names.stream().distinct().sorted().toList();
    return sorted.size() <= NODES_NAMED
        ? String.join(", ", sorted)
        : "%s and %d other nodes".formatted(sorted.getFirst(), sorted.size() - 1);
  }

  /// Explains how to make the port private, and how to declare it public.
  public String advice() {
    return PrivatePorts.advice(spec, port);
  }

  /// Returns the command that publishes the port on the loopback address instead. The command needs
  /// no Compose file.
  public String command() {
    return "skep service update --publish-rm %s --publish-add %s %s"
        .formatted(
            port.isHostMode()
                ? "mode=host,target=%d,protocol=%s".formatted(port.targetPort(), port.protocol())
                : port.target(),
            PrivatePorts.loopbackMapping(port),
            spec.name());
  }
}
