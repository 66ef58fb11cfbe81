package skep.ingress.linux;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.linux.Syscalls.Errno;

/// Connects to tasks, for one loop.
final class TaskDialer {
  static final int INTEREST = Libc.EPOLLIN | Libc.EPOLLOUT | Libc.EPOLLRDHUP | Libc.EPOLLET;

  private static final int SMALL_BUFFER_BYTES = 16 * 1024;
  private static final int KEEPALIVE_IDLE_SECONDS = 60;
  private static final int KEEPALIVE_INTERVAL_SECONDS = 10;

  private final EpollLoop loop;
  private final SocketAddress address;
  private final SocketAddress client;
  private final Neighbours neighbours = new Neighbours();

  /// First result of a connection attempt.
  enum Begun {
    /// The result will come later.
    WAITING,
    /// The task is unreachable.
    UNREACHABLE,
    /// This node lacks a resource.
    FAILED_HERE
  }

  TaskDialer(EpollLoop loop) {
    this.loop = loop;
    this.address = new SocketAddress(loop.sys().allocate(SocketAddress.MAX_BYTES));
    this.client = new SocketAddress(loop.sys().allocate(SocketAddress.MAX_BYTES));
  }

  /// Connects for a client; `dialing` gets the result later if the response is WAITING.
  Begun dial(Target target, ServedPort port, int clientFd, Attempt.Dialing dialing) {
    int fd = socket(target);
    if (fd < 0) {
      return Begun.FAILED_HERE;
    }
    if (loop.memory().hasManySlowReaders()) {
      loop.sys().setOption(clientFd, Libc.IPPROTO_TCP, Libc.TCP_NOTSENT_LOWAT, SMALL_BUFFER_BYTES);
      loop.sys().setOption(fd, Libc.SOL_SOCKET, Libc.SO_RCVBUF, SMALL_BUFFER_BYTES);
    }
    if (port.options().isClientAddressKept() && target.isLocal()) {
      takeAddressOf(clientFd, fd, target);
    }
    return connect(target, fd, dialing);
  }

  /// Tests whether the task is back, with a connection that sends nothing.
  void probe(Target target, ServedPort port) {
    if (!loop.budget().takeSpare(1)) {
      return;
    }
    var probe = new Probe(port);
    int fd = socket(target);
    if (fd < 0 || connect(target, fd, probe) != Begun.WAITING) {
      probe.failed(target);
    }
  }

  /// Enables keep-alive, because a client or node that lost power sends no end. Accepted
  /// connections inherit it from the listener. A connection to a task gets it only after a while,
  /// because most have ended by then and it needs three system calls.
  static void keepAlive(Syscalls sys, int fd) {
    sys.setOption(fd, Libc.SOL_SOCKET, Libc.SO_KEEPALIVE, 1);
    sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_KEEPIDLE, KEEPALIVE_IDLE_SECONDS);
    sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_KEEPINTVL, KEEPALIVE_INTERVAL_SECONDS);
  }

  /// Scratch address, valid during one call.
  SocketAddress scratchAddress() {
    return client;
  }

  private int socket(Target target) {
    var sys = loop.sys();
    int family = target.ip().length == 4 ? Libc.AF_INET : Libc.AF_INET6;
    int fd = sys.socket(family, Libc.SOCK_STREAM);
    if (fd >= 0) {
      sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_NODELAY, 1);
    }
    return fd;
  }

  private Begun connect(Target target, int fd, Attempt.Dialing dialing) {
    address.set(target.ip(), target.port());
    int result = loop.sys().connect(fd, address);
    if (result < 0 && result != Errno.EINPROGRESS) {
      loop.sys().close(fd);
      return isLocal(result) ? Begun.FAILED_HERE : Begun.UNREACHABLE;
    }
    var attempt = new Attempt(loop, target, fd, dialing);
    if (!attempt.begin(INTEREST)) {
      loop.sys().close(fd);
      return Begun.FAILED_HERE;
    }
    return Begun.WAITING;
  }

  /// Sends from the client's address. Not for a client on this node: its address is already the
  /// node's, and its port is in use. Not for a container in the task's own network either, which
  /// would be answered directly. Their connections are normal ones.
  private void takeAddressOf(int clientFd, int fd, Target target) {
    var sys = loop.sys();
    if (sys.peerAddress(clientFd, client) < 0) {
      return;
    }
    var ip = TransparentSource.sameFamily(client.ip(), target.ip());
    if (ip.isPresent()
        && !neighbours.areIn(ip.get(), target.ip(), loop.nowNanos())
        && TransparentSource.prepare(sys, fd, ip.get())) {
      client.set(ip.get(), client.port());
      sys.bind(fd, client);
    }
  }

  /// Whether the error is this node's, not the task's: no source port, memory, descriptor or
  /// permission.
  private static boolean isLocal(int error) {
    return switch (error) {
      case Errno.EADDRNOTAVAIL, Errno.EAGAIN, Errno.EPERM, Errno.EACCES -> true;
      default -> Errno.isOutOfFiles(error);
    };
  }

  /// A connection that is closed as soon as it is established.
  private final class Probe implements Attempt.Dialing {
    private final ServedPort port;

    Probe(ServedPort port) {
      this.port = port;
    }

    @Override
    public void connected(Target target, int fd, long ticket, int events) {
      loop.forget(ticket);
      loop.sys().close(fd);
      loop.budget().give(1);
      port.rotation().answered(target);
    }

    @Override
    public void failed(Target target) {
      loop.budget().give(1);
      port.rotation().failed(target, loop.nowNanos());
    }
  }

  /// Addresses that share a network with an interface of this node. A container answers a client in
  /// its own network directly, not through the node. Loop thread only.
  static final class Neighbours {
    private static final long FRESH_NANOS = 5_000_000_000L;

    private List<Network> networks = List.of();
    private long readNanos;
    private boolean isRead;

    private static final class Network {
      private final byte[] ip;
      private final int prefixBits;

      Network(byte[] ip, int prefixBits) {
        this.ip = ip;
        this.prefixBits = prefixBits;
      }

      boolean has(byte[] other) {
        if (other.length != ip.length) {
          return false;
        }
        int whole = prefixBits / 8;
        for (int i = 0; i < whole; i++) {
          if (ip[i] != other[i]) {
            return false;
          }
        }
        int rest = prefixBits % 8;
        return rest == 0 || (ip[whole] & 0xff) >> (8 - rest) == (other[whole] & 0xff) >> (8 - rest);
      }
    }

    /// Whether a task and a client are in the same network. Docker adds and removes networks, so
    /// they are read again after 5 s.
    boolean areIn(byte[] client, byte[] task, long nowNanos) {
      if (!isRead || nowNanos - readNanos > FRESH_NANOS) {
        networks = read();
        readNanos = nowNanos;
        isRead = true;
      }
      for (var network : networks) {
        if (network.has(client) && network.has(task)) {
          return true;
        }
      }
      return false;
    }

    private static List<Network> read() {
      var networks = new ArrayList<Network>();
      try {
        for (var each : NetworkInterface.networkInterfaces().toList()) {
          for (var address : each.getInterfaceAddresses()) {
            networks.add(
                new Network(address.getAddress().getAddress(), address.getNetworkPrefixLength()));
          }
        }
      } catch (SocketException e) {
        return List.of();
      }
      return networks;
    }
  }
}
