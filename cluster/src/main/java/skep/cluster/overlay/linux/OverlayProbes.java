package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import skep.base.DepartedTasks;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.NodeDescription.TunnelReport;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;
import skep.text.Failures;

/// Tests overlay networks from this node's own address in them, so no container is needed. Methods
/// block for some seconds.
public final class OverlayProbes {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  static final int SMALL_PACKET = 84;
  private static final int DNS_PORT = 53;
  private static final int DNS_MESSAGE_MAX = 512;
  private static final int DNS_HEADER = 12;
  private static final short CLASS_IN = 1;

  private OverlayProbes() {}

  /// Runs a {@link Probe#PATH}.
  public static Result path(Probe probe) {
    return inNamespace(
        probe,
        () -> {
          var peer = Inet4Address.ofLiteral(probe.address());
          if (!IcmpEcho.isAnswered(peer, SMALL_PACKET, TIMEOUT)) {
            return probe.result(Result.FAILED, "");
          }
          if (!IcmpEcho.isAnswered(peer, probe.mtu(), TIMEOUT)) {
            return probe.result(Result.SMALL_ONLY, "");
          }
          return probe.result(carriesTcp(peer) ? Result.OK : Result.NO_TCP, "");
        });
  }

  /// Pings every peer through the tunnel, with the largest packet that the tunnel carries.
  static TunnelReport tunnel(Path namespace, Tunnel tunnel) {
    var notFull = silent(namespace, tunnel.peers(), tunnel.mtu());
    var silent = silent(namespace, notFull, SMALL_PACKET);
    // A path may have begun to work between the two pings.
    var smallOnly =
        silent(
            namespace, notFull.stream().filter(it -> !silent.contains(it)).toList(), tunnel.mtu());
    var fullSize =
        tunnel.peers().stream()
            .filter(it -> !silent.contains(it) && !smallOnly.contains(it))
            .toList();
    return new TunnelReport("", numbers(fullSize), numbers(smallOnly), numbers(silent));
  }

  private static List<OverlayNode> silent(Path namespace, List<OverlayNode> peers, int size) {
    return DepartedTasks.silent(
        peers, peer -> answers(namespace, Tunnel.ip(peer), size, TIMEOUT).orElse(false));
  }

  private static List<Integer> numbers(List<OverlayNode> nodes) {
    return nodes.stream().map(OverlayNode::number).toList();
  }

  /// Sends a ping of `size` bytes from `namespace`, and returns whether `ip` answers in time.
  /// Returns empty if the ping could not be sent.
  static Optional<Boolean> answers(Path namespace, String ip, int size, Duration timeout) {
    var address = Inet4Address.ofLiteral(ip);
    try {
      return Optional.of(
          new NetworkNamespace(namespace).call(() -> IcmpEcho.isAnswered(address, size, timeout)));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// A refusal has crossed the network too.
  private static boolean carriesTcp(Inet4Address peer) throws IOException {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(peer, DNS_PORT), (int) TIMEOUT.toMillis());
      return true;
    } catch (ConnectException _) {
      return true;
    } catch (SocketTimeoutException _) {
      return false;
    }
  }

  /// Runs a {@link Probe#NAME}.
  public static Result name(Probe probe) {
    return inNamespace(
        probe,
        () -> {
          try (var socket = new DatagramSocket()) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.connect(
                new InetSocketAddress(Inet4Address.ofLiteral(probe.address()), probe.port()));
            socket.send(query(probe.subject()));
            var response = ByteBuffer.allocate(DNS_MESSAGE_MAX);
            socket.receive(new DatagramPacket(response.array(), DNS_MESSAGE_MAX));
            int answers = response.getShort(6);
            boolean isTruncated = (response.get(2) & 2) != 0;
            return answers > 0 || isTruncated
                ? probe.result(Result.OK, "")
                : probe.result(Result.FAILED, "the resolver has no address for it");
          } catch (IOException _) {
            return probe.result(Result.FAILED, "the resolver does not respond");
          }
        });
  }

  private static DatagramPacket query(String name) {
    short questions = 1;
    var query = ByteBuffer.allocate(DNS_MESSAGE_MAX).putShort(4, questions).position(DNS_HEADER);
    for (var label : name.split("\\.", -1)) {
      query.put((byte) label.length()).put(label.getBytes(US_ASCII));
    }
    query.put((byte) 0).putShort((short) DnsQuery.A).putShort(CLASS_IN);
    return new DatagramPacket(query.array(), query.position());
  }

  private static Result inNamespace(Probe probe, Callable<Result> test) {
    try {
      return new NetworkNamespace(LinuxOverlay.NAMESPACE).call(test);
    } catch (IOException e) {
      return probe.result(Result.NOT_RUN, Failures.message(e));
    }
  }
}
