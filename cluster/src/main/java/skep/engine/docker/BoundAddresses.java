package skep.engine.docker;

import static java.util.stream.Collectors.joining;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Ports;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import skep.base.ProcessResult;
import skep.base.Subprocess;

/// Makes published ports reach a server that binds only one of its container's addresses.
///
/// Docker forwards a port to the address in one network, and a server that binds its hostname gets
/// the address in any. So nftables rules in the container's own network namespace redirect a new
/// connection that finds no socket to the address that has one. They end with the container.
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
    if (addresses.size() < 2 || ports.isEmpty()) {
      return;
    }
    var namespace = "--net=" + settings.getSandboxKey();
    var rules = rules(addresses, ports);
    var result = Subprocess.system("nsenter", namespace, "nft", "-f", "-").input(rules).run();
    if (!result.isOk() && System.getenv("INVOCATION_ID") != null) {
      result = loadOutsideUnit(rules, running.getState().getPidLong());
    }
    if (!result.isOk()) {
      LOG.log(
          Level.WARNING,
          "published ports of %s work only if it listens on 0.0.0.0: %s"
              .formatted(running.getName(), result.why()));
    }
  }

  /// The daemon's unit does not see the Engine's namespace files where mounts are private, as in
  /// LXC, and may not open the namespace of another process.
  private static ProcessResult loadOutsideUnit(String rules, @Nullable Long pid) {
    return Subprocess.system(
            "systemd-run",
            "--quiet",
            "--collect",
            "--service-type=oneshot",
            "--description=skep: published ports of a container",
            "nsenter",
            "--net=/proc/" + pid + "/ns/net",
            "nft",
            rules)
        .run();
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
  private static String rules(List<String> addresses, List<String> ports) {
    var text = new StringBuilder("table ip skep_ports\ndelete table ip skep_ports\n");
    text.append("table ip skep_ports {\n");
    for (var address : addresses) {
      text.append("  chain to_%s {\n    socket transparent 0 accept\n".formatted(address));
      for (var other : addresses) {
        if (!other.equals(address)) {
          text.append("    ip daddr set %1$s socket transparent 0 dnat to %1$s\n".formatted(other));
        }
      }
      text.append("    ip daddr set %s\n  }\n".formatted(address));
    }
    return text.append(
            """
              chain published {
                type nat hook prerouting priority dstnat; policy accept;
                meta l4proto . th dport { %s } ip daddr vmap { %s }
              }
            }
            """
                .formatted(
                    String.join(", ", ports),
                    addresses.stream().map(ip -> ip + " : goto to_" + ip).collect(joining(", "))))
        .toString();
  }
}
