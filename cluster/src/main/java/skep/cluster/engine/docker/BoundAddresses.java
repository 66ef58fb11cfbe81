package skep.cluster.engine.docker;

import static java.util.stream.Collectors.joining;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Ports;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Makes published ports and its service's name reach a server that binds only one of its
/// container's addresses.
///
/// Docker forwards a port to the address in one network, and a server that binds its hostname gets
/// the address in any. So nftables rules in the container's own network namespace redirect a new
/// connection that finds no socket to the address that has one. They end with the container.
///
/// One rule set covers routes, ingress ports and host ports, with no polling and no daemon.
final class BoundAddresses {
  private static final System.Logger LOG = System.getLogger(BoundAddresses.class.getName());

  private BoundAddresses() {}

  /// A failure only affects servers that do not bind all addresses, so the task continues.
  static void redirect(InspectContainerResponse running) {
    var settings = running.getNetworkSettings();
    var addresses =
        settings.getNetworks().values().stream()
            .map(ContainerNetwork::getIpAddress)
            .filter(address -> address != null && !address.isEmpty())
            .sorted()
            .toList();
    var ports = ports(settings.getPorts());
    var own =
        Optional.ofNullable(running.getConfig().getLabels())
            .map(labels -> labels.get(Labels.OWN_ADDRESS))
            .filter(addresses::contains);
    if (addresses.size() < 2 || (ports.isEmpty() && own.isEmpty())) {
      return;
    }
    var result = ContainerNamespace.run(running, List.of("nft", rules(addresses, ports, own)));
    if (!result.isOk()) {
      LOG.log(
          Level.WARNING,
          "some ports of %s work only if it listens on 0.0.0.0: %s"
              .formatted(running.getName(), result.why()));
    }
  }

  /// Published target ports as nftables elements, `tcp . 80`.
  private static List<String> ports(@Nullable Ports ports) {
    return ports == null
        ? List.of()
        : ports.getBindings().entrySet().stream()
            .filter(port -> port.getValue() != null && port.getValue().length > 0)
            .map(Map.Entry::getKey)
            .map(port -> port.getProtocol() + " . " + port.getPort())
            .sorted()
            .toList();
  }

  /// `socket` looks up the packet's destination, so each other address is tried by writing it into
  /// the packet. A NAT chain sees only the first packet of a connection.
  ///
  /// @param ports published ones, which may be bound to any of the addresses
  /// @param own the address that is tried for all other ports
  private static String rules(List<String> addresses, List<String> ports, Optional<String> own) {
    var text = new StringBuilder("table ip skep_ports\ndelete table ip skep_ports\n");
    text.append("table ip skep_ports {\n");
    var dispatch = new StringBuilder();
    if (!ports.isEmpty()) {
      dispatch.append(
          "    meta l4proto . th dport { %s } ip daddr vmap { %s }\n"
              .formatted(String.join(", ", ports), chains(text, "to", addresses, addresses)));
    }
    own.ifPresent(address ->
        dispatch.append(
            "    meta l4proto { tcp, udp } ip daddr vmap { %s }\n"
                .formatted(chains(text, "named", addresses, List.of(address)))));
    return text.append("  chain published {\n")
        .append("    type nat hook prerouting priority dstnat; policy accept;\n")
        .append(dispatch)
        .append("  }\n}\n")
        .toString();
  }

  /// Appends a chain for each address, and returns the elements of a map that leads to them.
  private static String chains(
      StringBuilder text, String prefix, List<String> addresses, List<String> candidates) {
    for (var address : addresses) {
      text.append("  chain %s_%s {\n    socket transparent 0 accept\n".formatted(prefix, address));
      for (var other : candidates) {
        if (!other.equals(address)) {
          text.append("    ip daddr set %1$s socket transparent 0 dnat to %1$s\n".formatted(other));
        }
      }
      text.append("    ip daddr set %s\n  }\n".formatted(address));
    }
    return addresses.stream()
        .map(ip -> "%1$s : goto %2$s_%1$s".formatted(ip, prefix))
        .collect(joining(", "));
  }
}
