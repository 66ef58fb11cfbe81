package skep.ingress.linux;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortRefused;
import skep.ingress.HttpTimeouts;
import skep.ingress.ServedRoutes;
import skep.ingress.linux.EpollDataPath.EpollTcpListener;
import skep.ingress.linux.EpollDataPath.Newcomers;
import skep.ingress.linux.EpollDataPath.Sockets;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.tls.HostCertificates;

/// The ports on which a data path answers HTTP routes. They are open while there are routes, unless
/// a service publishes them itself. For one thread at a time.
final class HttpListeners {
  private static final long LAST_RESPONSES_NANOS = 2_000_000_000;

  /// For clients of all ports that have just connected, or send their next request at this moment.
  private static final long LAST_REQUESTS_NANOS = 500_000_000;

  private static final long POLL_NANOS = 10_000_000;

  private final Loops loops;
  private final Sockets sockets;

  /// Empty for the table's ports on all addresses.
  private final Optional<InetSocketAddress> address;

  private final HostCertificates certificates;
  private final HttpTimeouts timeouts;
  private final ServedRoutes routes;
  private final ClientLimit limit;
  private final IdentityHashMap<EpollLoop, HttpLoop> byLoop = new IdentityHashMap<>();
  private final TreeMap<Integer, EpollTcpListener> open = new TreeMap<>();

  HttpListeners(
      Loops loops,
      Sockets sockets,
      DataPathSettings settings,
      FileBudget budget,
      Optional<InetSocketAddress> address) {
    this.address = address;
    this.loops = loops;
    this.sockets = sockets;
    this.certificates = settings.certificates();
    this.timeouts = settings.httpTimeouts();
    this.routes = new ServedRoutes(settings);
    int max = settings.connectionsPerClient();
    this.limit = new ClientLimit(max == 0 ? budget.quarter() : max);
  }

  /// @return the ports that this node does not open, and why
  List<PortProblem> apply(IngressTable table) {
    routes.apply(table);
    if (!table.httpRoutes().isEmpty() && byLoop.isEmpty()) {
      loops
          .all()
          .forEach(
              loop -> byLoop.put(loop, new HttpLoop(loop, routes, certificates, limit, timeouts)));
    }
    var problems = new ArrayList<PortProblem>();
    var ports =
        address
            .map(it -> new IngressTable.HttpPorts(it.getPort(), it.getPort() + 1))
            .orElse(table.httpPorts());
    serve(table, ports.plain(), !table.httpRoutes().isEmpty(), false).ifPresent(problems::add);
    boolean isTlsWanted =
        certificates.isAble()
            && table.httpRoutes().stream().anyMatch(route -> route.spec().wantsTls());
    serve(table, ports.tls(), isTlsWanted, true).ifPresent(problems::add);
    routes.readiness().lacksPort(!problems.isEmpty());
    return problems;
  }

  List<RouteCounters> counters() {
    return routes.counters();
  }

  Optional<Integer> healthCheckSeconds() {
    return routes.healthCheckers().seconds(System.nanoTime());
  }

  List<CanaryReport> canaries() {
    return routes.canaries();
  }

  List<String> awaited() {
    return routes.awaited();
  }

  /// Closes the ports, and asks clients to connect again.
  void stopAccepting() {
    open.values().forEach(EpollTcpListener::close);
    open.clear();
    routes.stopHolding();
    byLoop.forEach((loop, http) -> loop.execute(http::leave));
    // Until then a loop may still accept a client, which would not be counted.
    loops.settle();
  }

  /// Accepts no more connections, and waits a moment for the last requests and their responses.
  void close() {
    stopAccepting();
    long begun = System.nanoTime();
    while (isNeeded(System.nanoTime() - begun) && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    routes.close();
  }

  private boolean isNeeded(long nanos) {
    boolean hasClients = loops.all().stream().anyMatch(loop -> loop.load() > 0);
    return (hasClients && nanos < LAST_REQUESTS_NANOS)
        || (routes.isAwaited() && nanos < LAST_RESPONSES_NANOS);
  }

  private Optional<PortProblem> serve(
      IngressTable table, int port, boolean isWanted, boolean isTls) {
    var published = PublishedPort.tcp(port);
    if (!isWanted || table.byPort().containsKey(published)) {
      var closing = open.remove(port);
      if (closing != null) {
        closing.close();
      }
    } else if (!open.containsKey(port)) {
      loops.settle(); // a service may have published the port until this table
      try {
        if (isTls) {
          certificates.library(); // or the first client would wait for it, and others on its loop
        }
        var clients = new Clients(isTls);
        var listener =
            new EpollTcpListener(
                loops, sockets, published, address.map(InetSocketAddress::getAddress), clients);
        listener.open();
        open.put(port, listener);
      } catch (PortRefused refused) {
        return Optional.of(new PortProblem(published, refused.kind(), refused.text()));
      }
    }
    return Optional.empty();
  }

  /// Clients of one port.
  private final class Clients implements Newcomers {
    private final boolean isTls;

    Clients(boolean isTls) {
      this.isTls = isTls;
    }

    @Override
    public boolean admit(EpollLoop loop) {
      return loop.budget().take(1);
    }

    @Override
    public void begin(EpollLoop loop, int client) {
      var http = byLoop.get(loop);
      if (http != null) {
        var stream = isTls ? http.encrypted(client) : new ClientStream.Plain(loop.sys(), client);
        ServerConnection.accept(http, stream, isTls);
      }
    }
  }
}
