package skep.health.problems;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.client.IngressPort;
import skep.client.IngressPort.FirewallCover;
import skep.model.DatabasePorts;
import skep.model.PortConfig;
import skep.model.ServiceSpec;

/// A database's port that is published on all addresses, with the messages that `up`, `status` and
/// `doctor` share.
///
/// @param nodes the reports of the nodes that have a session; none before the port is deployed
public record ExposedPort(ServiceSpec spec, PortConfig port, List<IngressPort.OnNode> nodes) {
  private static final int NODES_NAMED = 3;

  /// Returns the exposed ports of a service, except those that the host owner's firewall rules
  /// restrict on every node.
  ///
  /// @param published the swarm's ports
  public static List<ExposedPort> of(ServiceSpec spec, List<IngressPort> published) {
    return DatabasePorts.exposed(spec).stream()
        .map(port -> new ExposedPort(spec, port, reports(spec, port, published)))
        .filter(it -> !it.isRestricted())
        .toList();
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

  /// Whether some node may serve the port to everybody.
  public boolean mayBeOpen() {
    return nodes.stream()
        .anyMatch(it -> it.firewall().orElseThrow().compareTo(FirewallCover.CLOSED) < 0);
  }

  private boolean isRestricted() {
    return !nodes.isEmpty()
        && nodes.stream().allMatch(it -> it.firewall().orElseThrow() == FirewallCover.RESTRICTED);
  }

  /// Returns `shop_db publishes PostgreSQL's port 5432 on all addresses`, followed by what the
  /// firewalls do with the port.
  public String text() {
    return DatabasePorts.text(spec, port) + firewalls("it").map(text -> "; " + text).orElse("");
  }

  /// Describes what the nodes' firewalls do with the port, which the text calls `name`. The result
  /// is empty for an ingress port on which no node has reported.
  public Optional<String> firewalls(String name) {
    if (port.isHostMode()) {
      return Optional.of("with mode: host, %s bypasses ufw and firewalld".formatted(name));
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
                .map(each -> words(each.getKey(), name) + " on " + listed(each.getValue()))
                .collect(joining(", and ")))
        .filter(text -> !text.isEmpty());
  }

  private static String words(FirewallCover cover, String name) {
    return switch (cover) {
      case OPEN -> "neither ufw nor firewalld protects " + name;
      case UNKNOWN -> "skep does not know whether a firewall protects " + name;
      case CLOSED -> "the firewall blocks " + name;
      case RESTRICTED -> "your own rule restricts " + name;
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
    var declared = new ArrayList<>(DatabasePorts.declared(spec));
    declared.add(String.valueOf(port.targetPort()));
    boolean isTcp = port.protocol().equals("tcp");
    var forward = "`skep forward %s %d`".formatted(spec.name(), port.targetPort());
    return "publish it as \"%s\"%s; if it is public on purpose, add %s=%s to deploy.labels"
        .formatted(
            loopback(),
            isTcp ? " and connect with " + forward : "",
            DatabasePorts.LABEL,
            String.join(",", declared));
  }

  /// Returns the command that publishes the port on the loopback address instead. The command needs
  /// no Compose file.
  public String command() {
    return "skep service update --publish-rm %s --publish-add %s %s"
        .formatted(
            port.isHostMode()
                ? "mode=host,target=%d,protocol=%s".formatted(port.targetPort(), port.protocol())
                : port.target(),
            loopback(),
            spec.name());
  }

  /// Returns the port mapping for the loopback address, in the syntax of Compose files and
  /// `--publish`.
  private String loopback() {
    return "127.0.0.1:%d:%s"
        .formatted(
            port.publishedPort() == 0 ? port.targetPort() : port.publishedPort(),
            port.target().replace("/tcp", ""));
  }
}
