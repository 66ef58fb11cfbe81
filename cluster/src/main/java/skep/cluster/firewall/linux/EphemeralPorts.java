package skep.cluster.firewall.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.core.firewall.PortRange;
import skep.core.overlay.plan.Tunnel;
import skep.ingress.table.IngressTable.PublishedPort;

/// The kernel's ephemeral ports, from which tasks get their host ports.
public final class EphemeralPorts {
  private static final Path RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

  private EphemeralPorts() {}

  public static PortRange range(String protocol) {
    try {
      // The kernel answers only the first read, for which Files.readString asks for one byte.
      var ends = Files.readAllLines(RANGE).getFirst().split("\\s+", 2);
      return new PortRange(protocol, Integer.parseInt(ends[0]), Integer.parseInt(ends[1]));
    } catch (IOException _) {
      return new PortRange(protocol, 32_768, 60_999);
    }
  }

  /// Binds the port as Docker would, but never listens, because the port may be unguarded. The
  /// tunnel's port counts as taken, even while there is no tunnel.
  public static boolean isFree(PublishedPort port) {
    boolean isUdp = port.protocol().equals("udp");
    try (NetworkChannel socket = isUdp ? DatagramChannel.open() : SocketChannel.open()) {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, !isUdp);
      socket.bind(new InetSocketAddress(port.port()));
      return !isUdp || port.port() != Tunnel.PORT;
    } catch (IOException _) {
      return false;
    }
  }
}
