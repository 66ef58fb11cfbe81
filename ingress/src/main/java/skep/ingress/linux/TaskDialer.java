package skep.ingress.linux;

import java.util.Optional;
import skep.ingress.ProxyHeader.End;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.linux.Syscalls.Errno;

/// Connects to tasks, for one loop.
final class TaskDialer {
  static final int INTEREST = Libc.EPOLLIN | Libc.EPOLLOUT | Libc.EPOLLRDHUP | Libc.EPOLLET;

  private static final int KEEPALIVE_IDLE_SECONDS = 60;
  private static final int KEEPALIVE_INTERVAL_SECONDS = 10;

  private final EpollLoop loop;
  private final SocketAddress client;
  private final TaskSockets sockets;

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
    this.sockets = new TaskSockets(loop);
    this.client = new SocketAddress(loop.sys().allocate(SocketAddress.MAX_BYTES));
  }

  /// Connects for a client; `dialing` gets the result later if the response is WAITING.
  Begun dial(Target target, ServedPort port, int clientFd, Attempt.Dialing dialing) {
    Optional<End> shown =
        TaskSockets.showsClients(target, port) && loop.sys().peerAddress(clientFd, client) >= 0
            ? Optional.of(new End(client.ip(), client.port()))
            : Optional.empty();
    if (loop.memory().hasManySlowReaders()) {
      loop.sys()
          .setOption(
              clientFd, Libc.IPPROTO_TCP, Libc.TCP_NOTSENT_LOWAT, TaskSockets.SMALL_BUFFER_BYTES);
    }
    return await(target, sockets.connect(target, Libc.SOCK_STREAM, shown), dialing);
  }

  /// Tests whether the task is back, with a connection that sends nothing.
  void probe(Target target, ServedPort port) {
    if (!loop.budget().takeSpare(1)) {
      return;
    }
    var probe = new Probe(port);
    int fd = sockets.connect(target, Libc.SOCK_STREAM, Optional.empty());
    if (await(target, fd, probe) != Begun.WAITING) {
      probe.failed(target, false);
    }
  }

  /// Enables keep-alive, because a client or node that lost power sends no end. Accepted
  /// connections inherit it from the listener. A connection to a task gets it only after a while,
  /// because most have ended by then and it needs three system calls.
  static void keepAlive(Syscalls sys, int fd) {
    keepAlive(sys, fd, KEEPALIVE_IDLE_SECONDS);
  }

  static void keepAlive(Syscalls sys, int fd, int idleSeconds) {
    sys.setOption(fd, Libc.SOL_SOCKET, Libc.SO_KEEPALIVE, 1);
    sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_KEEPIDLE, idleSeconds);
    sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_KEEPINTVL, KEEPALIVE_INTERVAL_SECONDS);
  }

  /// Scratch address, valid during one call.
  SocketAddress scratchAddress() {
    return client;
  }

  /// Sockets to tasks, for sessions of UDP.
  TaskSockets sockets() {
    return sockets;
  }

  /// @param fd a connecting socket, or an error number
  private Begun await(Target target, int fd, Attempt.Dialing dialing) {
    if (fd == Errno.EADDRNOTAVAIL || fd == Errno.EADDRINUSE) {
      // Paused downloads may hold all source ports.
      loop.again(loop.memory()::evictPaused);
    }
    if (fd < 0) {
      return isLocal(fd) ? Begun.FAILED_HERE : Begun.UNREACHABLE;
    }
    loop.sys().setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_NODELAY, 1);
    var attempt = new Attempt(loop, target, fd, dialing);
    if (!attempt.begin(INTEREST)) {
      loop.sys().close(fd);
      return Begun.FAILED_HERE;
    }
    return Begun.WAITING;
  }

  /// Whether the error is this node's, not the task's: no source port, memory, descriptor or
  /// permission.
  private static boolean isLocal(int error) {
    return switch (error) {
      case Errno.EADDRNOTAVAIL,
          Errno.EADDRINUSE,
          Errno.EAFNOSUPPORT,
          Errno.EAGAIN,
          Errno.EPERM,
          Errno.EACCES ->
          true;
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
    public void failed(Target target, boolean isTimeout) {
      loop.budget().give(1);
      port.rotation().failed(target, loop.nowNanos());
    }
  }
}
