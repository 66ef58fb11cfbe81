package skep.ingress.linux;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.ingress.HostAddresses;
import skep.ingress.ProxyHeader.End;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.linux.Syscalls.Errno;
import skep.spec.ClientAddress;

/// Opens sockets to tasks with the source address that each task must see. A client's address needs
/// IP_TRANSPARENT, and the rules of `ingress.nft` that route the task's responses to the proxy.
/// Loop thread only.
///
/// DNAT would show the client too, but bypass the host's firewall, the counters and the retries. An
/// address of the node needs no rule, so a flushed firewall does not bring the gateway back.
final class TaskSockets {
  /// For the buffers of new connections while many clients read slowly.
  static final int SMALL_BUFFER_BYTES = 16 * 1024;

  /// Docker adds and removes networks, so the host's addresses are read again after this time.
  private static final long FRESH_NANOS = 5_000_000_000L;

  private final EpollLoop loop;
  private final SocketAddress address;
  private HostAddresses host = new HostAddresses(List.of());
  private long readNanos;

  /// The node's address for each local task that was dialled since the last reading.
  private final Map<Target, Optional<byte[]>> outward = new HashMap<>();

  TaskSockets(EpollLoop loop) {
    this.loop = loop;
    this.address = new SocketAddress(loop.sys().allocate(SocketAddress.MAX_BYTES));
  }

  /// Whether this process may use other hosts' addresses: 0, or an error number.
  static int checkTransparency(Syscalls sys) {
    int fd = sys.socket(Libc.AF_INET, Libc.SOCK_STREAM);
    if (fd < 0) {
      return fd;
    }
    int failure = sys.setOption(fd, Libc.IPPROTO_IP, Libc.IP_TRANSPARENT, 1);
    sys.close(fd);
    return failure;
  }

  /// Whether `target` should see the clients of `port`.
  static boolean showsClients(Target target, ServedPort port) {
    return target.source() == ClientAddress.KEEP
        || (target.isLocal() && port.options().isClientAddressKept());
  }

  /// A socket that is connected or connecting, or an error number.
  ///
  /// @param type SOCK_STREAM or SOCK_DGRAM
  /// @param client to show to the task if that is possible
  int connect(Target target, int type, Optional<End> client) {
    if (client.isEmpty() && target.source() == ClientAddress.GATEWAY) {
      return connect(target, type, Optional.empty(), false);
    }
    var own = outward(target);
    if (client.isPresent() && canShow(client.get(), target)) {
      int fd = connect(target, type, client, true);
      if (fd < 0) {
        // The client's port may be in use on this node.
        fd = connect(target, type, Optional.of(new End(client.get().ip(), 0)), true);
      }
      if (fd != Errno.EPERM) {
        return fd;
      }
    }
    // Without an address of its own, the node relies on the rules of `GatewayMask`.
    var source = own.filter(_ -> target.source() != ClientAddress.GATEWAY);
    return connect(target, type, source.map(it -> new End(it, 0)), false);
  }

  private int connect(Target target, int type, Optional<End> source, boolean isForeign) {
    var sys = loop.sys();
    int fd = sys.socket(target.ip().length == 4 ? Libc.AF_INET : Libc.AF_INET6, type);
    if (fd < 0) {
      return fd;
    }
    if (type == Libc.SOCK_STREAM && loop.memory().hasManySlowReaders()) {
      sys.setOption(fd, Libc.SOL_SOCKET, Libc.SO_RCVBUF, SMALL_BUFFER_BYTES);
    }
    int result = isForeign ? sys.setOption(fd, Libc.IPPROTO_IP, Libc.IP_TRANSPARENT, 1) : 0;
    if (result >= 0 && source.isPresent()) {
      result = bind(fd, type, source.get());
    }
    if (result >= 0) {
      address.set(target.ip(), target.port());
      result = sys.connect(fd, address);
    }
    if (result < 0 && result != Errno.EINPROGRESS) {
      sys.close(fd);
      return result;
    }
    return fd;
  }

  private int bind(int fd, int type, End source) {
    var sys = loop.sys();
    // Not for UDP, where two sessions would get the same socket address.
    if (type == Libc.SOCK_STREAM && source.port() != 0) {
      sys.setOption(fd, Libc.SOL_SOCKET, Libc.SO_REUSEADDR, 1);
    } else if (type == Libc.SOCK_STREAM) {
      sys.setOption(fd, Libc.IPPROTO_IP, Libc.IP_BIND_ADDRESS_NO_PORT, 1);
    }
    address.set(source.ip(), source.port());
    return sys.bind(fd, address);
  }

  /// A new task may be in a new network, so it makes the addresses stale too.
  private Optional<byte[]> outward(Target target) {
    var known = outward.get(target);
    if (known != null && loop.nowNanos() - readNanos <= FRESH_NANOS) {
      return known;
    }
    if (loop.nowNanos() - readNanos > FRESH_NANOS || !host.isNear(target.ip())) {
      host = HostAddresses.read();
      readNanos = loop.nowNanos();
      outward.clear();
    }
    var found = host.outward(target.ip(), target.nodeAddress()).map(InetAddress::getAddress);
    outward.put(target, found);
    return found;
  }

  /// Not by IPv6, because tasks are dialled by IPv4, and not from the loopback.
  private boolean canShow(End client, Target target) {
    var ip = client.ip();
    return ip.length == 4 && ip[0] != 127 && ip[0] != 0 && host.mayShow(ip, target.ip());
  }
}
