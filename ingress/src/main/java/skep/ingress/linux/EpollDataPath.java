package skep.ingress.linux;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import skep.ingress.DataPath;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortRefused;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.OpenPorts;
import skep.ingress.ServedPort;
import skep.ingress.linux.EpollDataPath.EpollListener;
import skep.ingress.linux.EpollLoop.ReadyHandler;
import skep.ingress.linux.Syscalls.Errno;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;

/// The loops of a data path and the ports that they serve.
final class EpollDataPath implements DataPath {
  private final Syscalls sys = new Syscalls();
  private final FileBudget budget = new FileBudget(sys.fileLimit());
  private final Loops loops;
  private final ListeningSockets listening;
  private final Sockets sockets;
  private final OpenPorts<EpollListener> ports;
  private final HttpListeners http;
  private long refusalsLogged;
  private boolean isClosed;

  EpollDataPath(DataPathSettings settings, long memoryBytes, ListeningSockets listening) {
    this.listening = listening;
    this.sockets = new Sockets(sys, budget, listening);
    this.loops = new Loops(budget, memoryBytes, settings);
    this.ports = new OpenPorts<>(settings, new Opening(settings.udpIdle().toNanos()));
    this.http = new HttpListeners(loops, sockets, settings, budget, listening.routes());
  }

  @Override
  public synchronized AppliedTable apply(IngressTable table) {
    var applied = ports.apply(table);
    if (isClosed) {
      return applied;
    }
    var problems = new ArrayList<>(applied.problems());
    problems.addAll(http.apply(table));
    listening.closeUnused();
    applied = new AppliedTable(applied.version(), problems);
    loops.all().forEach(loop -> loop.enqueue(loop.deadTaskCheck()::start));
    loops.all().forEach(loop -> loop.enqueue(loop.held()::check));
    loops.settle();
    return withRefusals(applied, table);
  }

  @Override
  public List<PortTraffic> traffic() {
    return ports.traffic();
  }

  @Override
  public Optional<Integer> healthCheckSeconds() {
    return http.healthCheckSeconds();
  }

  @Override
  public List<CanaryReport> canaries() {
    return http.canaries();
  }

  @Override
  public List<RouteCounters> routes() {
    return http.counters();
  }

  @Override
  public List<String> awaited() {
    return http.awaited();
  }

  /// Closes all ports for good, and asks HTTP clients to connect again.
  synchronized void stopAccepting() {
    if (!isClosed) {
      ports.close();
      http.stopAccepting();
    }
  }

  int connections() {
    return loops.all().stream().mapToInt(EpollLoop::load).sum();
  }

  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    ports.close();
    http.close();
    loops.close();
    sys.close();
  }

  /// Adds a problem if connections were refused since the last table because the limit of open
  /// files was reached.
  private AppliedTable withRefusals(AppliedTable applied, IngressTable table) {
    long refusals = budget.refusals();
    if (refusals == refusalsLogged || table.isEmpty()) {
      return applied;
    }
    var problems = new ArrayList<>(applied.problems());
    problems.add(
        new PortProblem(
            table.routes().isEmpty()
                ? PublishedPort.tcp(table.httpPorts().plain())
                : table.routes().getFirst().published(),
            PortProblem.Kind.TOO_MANY_FILES,
            "%d connections were refused: %s".formatted(refusals - refusalsLogged, budget)));
    refusalsLogged = refusals;
    return new AppliedTable(applied.version(), problems);
  }

  private final class Opening implements OpenPorts.Opener<EpollListener> {
    private final long udpIdleNanos;

    Opening(long udpIdleNanos) {
      this.udpIdleNanos = udpIdleNanos;
    }

    @Override
    public Optional<PortProblem> refusal(PortRoute route) {
      var options = route.options();
      var published = route.published();
      boolean isTcp = published.protocol().equals("tcp");
      if (!isTcp && options.isProxyProtocol()) {
        return Optional.of(
            new PortProblem(
                published, PortProblem.Kind.UNSUPPORTED, "proxy-protocol is for tcp ports only"));
      }
      if (options.isClientAddressKept() && TaskSockets.checkTransparency(sys) < 0) {
        return Optional.of(
            new PortProblem(
                published,
                PortProblem.Kind.NO_PERMISSION,
                "client-address=keep needs CAP_NET_RAW (IP_TRANSPARENT);"
                    + " publish the port without it or run the daemon as root"));
      }
      return Optional.empty();
    }

    @Override
    public EpollListener open(ServedPort port, Optional<InetAddress> ip) throws PortRefused {
      var listener =
          port.published().protocol().equals("udp")
              ? new EpollUdpListener(
                  loops.of(port.published().port()),
                  port,
                  sockets.datagram(port.published(), ip),
                  listening,
                  udpIdleNanos)
              : new EpollTcpListener(loops, sockets, port.published(), ip, new PortNewcomers(port));
      listener.open();
      return listener;
    }

    @Override
    public void awaitClosed() {
      loops.settle();
    }

    @Override
    public void close(EpollListener listener) {
      listener.close();
    }
  }

  /// Listener of a published port. Any thread may call it; {@link Loops#settle} waits for the
  /// effect.
  interface EpollListener {
    /// Starts to accept connections.
    void open();

    /// Accepts no more connections; existing ones continue.
    void close();
  }

  /// Opens the sockets of published ports, by default on all addresses of the node, IPv4 and IPv6
  /// if it has both. For one thread at a time.
  static final class Sockets {
    private static final int BACKLOG = 4096;

    /// Data that the kernel queues for a client beyond what is in flight. Without a limit, each
    /// slow reader takes megabytes of the memory that all sockets of the host share.
    private static final int UNSENT_BYTES = 128 * 1024;

    private final Syscalls sys;
    private final FileBudget budget;
    private final SocketAddress address;
    private final ListeningSockets listening;

    Sockets(Syscalls sys, FileBudget budget, ListeningSockets listening) {
      this.listening = listening;
      this.sys = sys;
      this.budget = budget;
      this.address = new SocketAddress(sys.allocate(SocketAddress.MAX_BYTES));
    }

    /// A listening socket. Accepted connections inherit its options.
    ///
    /// @param ip the only address to listen on, or the wildcard of the only family; empty: all
    int listening(PublishedPort published, Optional<InetAddress> ip) throws PortRefused {
      return opened(published, ip, Libc.SOCK_STREAM);
    }

    /// A datagram socket that reports the local address of each datagram.
    int datagram(PublishedPort published, Optional<InetAddress> ip) throws PortRefused {
      return opened(published, ip, Libc.SOCK_DGRAM);
    }

    private int opened(PublishedPort published, Optional<InetAddress> ip, int type)
        throws PortRefused {
      if (!budget.take(1)) {
        throw new PortRefused(PortProblem.Kind.TOO_MANY_FILES, budget.toString());
      }
      int family =
          ip.filter(Inet4Address.class::isInstance).isPresent() ? Libc.AF_INET : Libc.AF_INET6;
      int fd = sys.socket(family, type);
      if (fd == Errno.EAFNOSUPPORT && ip.isEmpty()) {
        family = Libc.AF_INET;
        fd = sys.socket(family, type);
      }
      int failure = fd < 0 ? fd : prepared(fd, family, type, published, ip);
      var inherited =
          failure == Errno.EADDRINUSE
              ? listening.take(type, address, sys.isIpv6Only(fd))
              : OptionalInt.empty();
      if (inherited.isPresent()) {
        sys.close(fd);
        fd = inherited.getAsInt();
      } else if (failure < 0) {
        if (fd >= 0) {
          sys.close(fd);
        }
        budget.give(1);
        throw refused(published, failure);
      }
      listening.add(fd);
      return fd;
    }

    private int prepared(
        int fd, int family, int type, PublishedPort published, Optional<InetAddress> ip) {
      if (family == Libc.AF_INET6) {
        sys.setOption(fd, Libc.IPPROTO_IPV6, Libc.IPV6_V6ONLY, ip.isPresent() ? 1 : 0);
      }
      address.setAny(family, published.port());
      ip.ifPresent(only -> address.set(only.getAddress(), published.port()));
      if (type == Libc.SOCK_DGRAM) {
        if (family == Libc.AF_INET6) {
          sys.setOption(fd, Libc.IPPROTO_IPV6, Libc.IPV6_RECVPKTINFO, 1);
        } else {
          sys.setOption(fd, Libc.IPPROTO_IP, Libc.IP_PKTINFO, 1);
        }
        return sys.bind(fd, address);
      }
      sys.setOption(fd, Libc.SOL_SOCKET, Libc.SO_REUSEADDR, 1);
      sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_NODELAY, 1);
      sys.setOption(fd, Libc.IPPROTO_TCP, Libc.TCP_NOTSENT_LOWAT, UNSENT_BYTES);
      TaskDialer.keepAlive(sys, fd);
      int failure = sys.bind(fd, address);
      return failure < 0 ? failure : sys.listen(fd, BACKLOG);
    }

    private PortRefused refused(PublishedPort published, int error) {
      return switch (error) {
        case Errno.EADDRINUSE ->
            new PortRefused(
                PortProblem.Kind.ADDRESS_IN_USE,
                "another program of this node has port %s; `ss -lnp sport = :%d` names it"
                    .formatted(published, published.port()));
        case Errno.EACCES, Errno.EPERM ->
            new PortRefused(
                PortProblem.Kind.NO_PERMISSION,
                "the daemon may not open port %s; ports below 1024 want root or CAP_NET_BIND_SERVICE"
                    .formatted(published));
        case Errno.EMFILE, Errno.ENFILE ->
            new PortRefused(PortProblem.Kind.TOO_MANY_FILES, budget.toString());
        default ->
            new PortRefused(
                PortProblem.Kind.FAILED,
                "port %s cannot be opened, error %d".formatted(published, -error));
      };
    }
  }

  /// What a TCP listener does with new connections.
  interface Newcomers {
    /// Whether `loop` may serve one more; takes its files from the budget.
    boolean admit(EpollLoop loop);

    /// Serves an admitted connection. On the thread of `loop`.
    void begin(EpollLoop loop, int client);
  }

  /// Connections to a published port, each with one to a task.
  private record PortNewcomers(ServedPort port) implements Newcomers {
    @Override
    public boolean admit(EpollLoop loop) {
      port.accepted();
      if (loop.budget().take(2)) {
        return true;
      }
      port.refused();
      port.closed();
      return false;
    }

    @Override
    public void begin(EpollLoop loop, int client) {
      EpollTcpPair.begin(loop, port, client);
    }
  }

  /// A published TCP port: one socket from which all loops accept, whichever is free
  /// (EPOLLEXCLUSIVE). With one socket per loop (SO_REUSEPORT), any other program of the same user
  /// could silently share the port.
  static final class EpollTcpListener implements EpollListener {
    private static final int ACCEPTS_PER_TURN = 8;
    private static final long OUT_OF_FILES_NANOS = 100_000_000;

    private final Loops loops;
    private final Sockets sockets;
    private final Newcomers newcomers;
    private final int fd;
    private final List<Acceptor> acceptors;
    private final AtomicInteger watching;

    EpollTcpListener(
        Loops loops,
        Sockets sockets,
        PublishedPort published,
        Optional<InetAddress> ip,
        Newcomers newcomers)
        throws PortRefused {
      this.loops = loops;
      this.sockets = sockets;
      this.newcomers = newcomers;
      this.fd = sockets.listening(published, ip);
      this.acceptors = loops.all().stream().map(Acceptor::new).toList();
      this.watching = new AtomicInteger(acceptors.size());
    }

    @Override
    public void open() {
      acceptors.forEach(acceptor -> acceptor.loop.enqueue(acceptor::begin));
    }

    @Override
    public void close() {
      acceptors.forEach(acceptor -> acceptor.loop.enqueue(acceptor::end));
    }

    /// The part of one loop.
    private final class Acceptor implements ReadyHandler {
      private final EpollLoop loop;
      private long ticket = -1;
      private boolean isEnded;

      Acceptor(EpollLoop loop) {
        this.loop = loop;
      }

      void begin() {
        if (!isEnded) {
          ticket = loop.watch(fd, Libc.EPOLLIN | Libc.EPOLLEXCLUSIVE, this);
        }
      }

      /// The last loop accepts the connections that are already established, because closing the
      /// socket would reset them.
      void end() {
        if (isEnded) {
          return;
        }
        isEnded = true;
        if (ticket >= 0) {
          loop.unwatch(fd, ticket);
        }
        if (watching.decrementAndGet() == 0) {
          accept(Integer.MAX_VALUE);
          sockets.listening.close(fd, loop.sys());
          loop.budget().give(1);
        }
      }

      @Override
      public void ready(int events) {
        accept(ACCEPTS_PER_TURN);
      }

      @Override
      public void cut() {
        end();
      }

      private void accept(int max) {
        for (int i = 0; i < max; i++) {
          int client = loop.sys().accept(fd);
          if (client >= 0) {
            welcome(client);
          } else if (Errno.isOutOfFiles(client) && ticket >= 0) {
            rest();
            return;
          } else if (client != Errno.ECONNABORTED && client != Errno.EINTR) {
            return;
          }
        }
      }

      private void welcome(int client) {
        // The newcomer needs two files, and a stalled connection may have only one.
        for (int i = 0; i < 2 && loop.budget().isShort(); i++) {
          loop.memory().evictStalled();
        }
        if (!newcomers.admit(loop)) {
          loop.sys().resetOnClose(client);
          loop.sys().close(client);
          return;
        }
        var home = loops.home(loop);
        if (home.equals(loop)) {
          newcomers.begin(loop, client);
        } else {
          home.execute(() -> newcomers.begin(home, client));
        }
      }

      /// Another component of this process has used up the files. Retries in a moment instead of
      /// being woken endlessly.
      private void rest() {
        loop.unwatch(fd, ticket);
        ticket = -1;
        loop.schedule(OUT_OF_FILES_NANOS, this::begin);
      }
    }
  }
}
