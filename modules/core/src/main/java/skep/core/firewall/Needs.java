package skep.core.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.IpRange;

/// The incoming traffic that a node needs.
///
/// @param forAnyone published ports, those of routes, and a manager's swarm port: hosts that join
///   or have a new address are not known in advance
/// @param forNodes ports that only other nodes use
/// @param nodes their addresses
public record Needs(List<PublishedPort> forAnyone, List<PortRange> forNodes, List<String> nodes) {

  /// Nodes report their own addresses, so anything else (`any`, a subnet) is dropped.
  public Needs {
    forAnyone = List.copyOf(forAnyone);
    forNodes = List.copyOf(forNodes);
    nodes = nodes.stream().filter(Needs::isAddress).toList();
  }

  private static boolean isAddress(String text) {
    return !text.contains("/")
        && IpRange.parse(text)
            .filter(range -> range.octets().stream().anyMatch(octet -> octet != 0))
            .isPresent();
  }

  /// The rules that skep should have in a firewall, beside those of its owner.
  public List<Opening> openings(Ruleset firewall) {
    var openings = new ArrayList<Opening>();
    forAnyone.stream()
        .filter(firewall::isLeftToSkep)
        .forEach(port -> openings.add(new Opening("", List.of(PortRange.of(port)))));
    for (var node : nodes) {
      Stream.of("tcp", "udp")
          .map(this::nodePorts)
          .filter(ports -> !ports.isEmpty())
          .forEach(ports -> openings.add(new Opening(node, ports)));
    }
    return openings.stream().distinct().toList();
  }

  /// Without ports that are part of another range.
  private List<PortRange> nodePorts(String protocol) {
    return forNodes.stream()
        .filter(ports -> ports.protocol().equals(protocol))
        .filter(ports -> forNodes.stream().noneMatch(it -> !it.equals(ports) && it.contains(ports)))
        .toList();
  }
}
