package skep.cluster.overlay.linux;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;
import skep.base.Subprocess;
import skep.core.overlay.plan.Tunnel;

/// The way between this host and the tunnels of {@link WireGuard}, for published ports: a pair of
/// interfaces. The host dials other nodes by their addresses in the tunnel, and what comes out of
/// the tunnel for this node's address goes to the host's ports.
final class PortTunnel {
  private static final String ON_HOST = "skepports";

  /// The interface in the namespace that leads to the host.
  static final String TO_HOST = "skephost";

  private static final String HOST_IP = "169.254.77.1";
  private static final String NAMESPACE_IP = "169.254.77.2";

  private volatile Optional<Tunnel> served = Optional.empty();
  private boolean isRangeReserved;

  /// Whether other nodes can reach the published ports of this one.
  boolean isUp() {
    return served.isPresent();
  }

  /// Sets whether nodes dial each other by their addresses in the tunnel. While the tunnel is
  /// missing, these addresses must lead nowhere, and not to the host's default gateway.
  void reserveRange(boolean isWanted) {
    if (isWanted || isRangeReserved) {
      isRangeReserved = isWanted;
      onHost(
          "route %s unreachable %s metric 4096\n"
              .formatted(isWanted ? "replace" : "del", Tunnel.RANGE));
    }
  }

  /// Makes the interfaces, routes and rules as they should be, or removes them.
  void serve(Optional<Tunnel> tunnel) {
    var ports = tunnel.filter(Tunnel::hasPorts);
    if (ports.isPresent()) {
      connect(ports.get());
    } else if (exists()) {
      onHost("link del %s\n".formatted(ON_HOST));
    }
    served = ports;
  }

  private void connect(Tunnel tunnel) {
    boolean isNew = !exists();
    if (isNew) {
      onHost("link add %s type veth peer name %s netns skep\n".formatted(ON_HOST, TO_HOST));
      // Fails on a kernel without IPv6, where there is nothing to turn off.
      Subprocess.system("ip", "link", "set", ON_HOST, "addrgenmode", "none").run();
    }
    if (isNew || !served.equals(Optional.of(tunnel))) {
      served = Optional.empty();
      HostCommands.requireSuccess(
          HostCommands.runInNamespace(rules(tunnel.port()), "nft", "-f", "-"));
      inNamespace(
          "link set %1$s mtu %2$d up\naddr replace %3$s/30 dev %1$s\n"
              .formatted(TO_HOST, tunnel.portsMtu(), NAMESPACE_IP));
    }
    onHost(
        "link set %1$s mtu %2$d up\naddr replace %3$s/30 dev %1$s\nroute replace %4$s via %5$s\n"
            .formatted(ON_HOST, tunnel.portsMtu(), HOST_IP, Tunnel.RANGE, NAMESPACE_IP));
  }

  private static boolean exists() {
    try {
      return NetworkInterface.getByName(ON_HOST) != null;
    } catch (SocketException unknown) {
      return false;
    }
  }

  private static void onHost(String lines) {
    HostCommands.requireSuccess(Subprocess.system("ip", "-batch", "-").input(lines).run());
  }

  private static void inNamespace(String lines) {
    HostCommands.requireSuccess(HostCommands.runInNamespace(lines, "ip", "-batch", "-"));
  }

  /// @param vxlan port of the packets of encrypted networks, which stay in the namespace
  private static String rules(int vxlan) {
    return """
    add table ip skep_ports
    delete table ip skep_ports
    table ip skep_ports {
      chain in {
        type nat hook prerouting priority dstnat; policy accept;
        iifname "%1$s" udp dport %2$d accept
        iifname "%1$s" ip daddr %4$s meta l4proto { tcp, udp } dnat to %3$s
      }
      chain out {
        type nat hook postrouting priority srcnat; policy accept;
        oifname "%1$s" ip saddr %3$s masquerade
      }
    }
    """
        .formatted(WireGuard.DEVICE, vxlan, HOST_IP, Tunnel.RANGE);
  }
}
