package skep.cluster.node.process;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.client.RouteInfo.RequestsOfNode;
import skep.cluster.loop.EventLoop;
import skep.ingress.DataPath;
import skep.ingress.control.ProxyConnection;
import skep.ingress.control.ProxyRequest;
import skep.ingress.control.ProxyRequest.ServedTable;
import skep.ingress.control.ProxyRequest.WebCertificates;
import skep.ingress.control.ProxyResponse;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.text.Failures;

/// The data path in the proxy process, which runs while the table is not empty. Counters are those
/// of its last response, and any thread may read them; all other methods run on the loop.
final class RemoteDataPath implements DataPath {
  private static final System.Logger LOG = System.getLogger(RemoteDataPath.class.getName());
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /// One timeout proves nothing: the daemon itself may have been paused.
  private static final int TIMEOUTS_BEFORE_KILL = 2;

  private static final Duration AWAITED_PERIOD = Duration.ofMillis(100);

  private final ProxyProcess process;
  private final String nodeId;
  private final EventLoop loop;
  private final Runnable onLost;
  private Optional<ProxyConnection> connection = Optional.empty();
  private Optional<ProxyRequest> certificates = Optional.empty();
  private IngressTable table = IngressTable.EMPTY;
  private volatile ProxyResponse status = ProxyResponse.EMPTY;
  private boolean isPolling;
  private int timeouts;

  /// @param onLost called on the loop when the proxy is gone; the next table starts another
  RemoteDataPath(ProxyProcess process, String nodeId, EventLoop loop, Runnable onLost) {
    this.process = process;
    this.nodeId = nodeId;
    this.loop = loop;
    this.onLost = onLost;
  }

  @Override
  public AppliedTable apply(IngressTable next) {
    boolean isChanged = !next.equals(table);
    table = next;
    if (next.isEmpty()) {
      close();
      process.drainAll();
      return new AppliedTable(next.version(), List.of());
    }
    var request = ProxyRequest.of(new ServedTable(nodeId, next));
    if (isChanged) {
      process.save(request);
    }
    try {
      boolean isNew = connection.isEmpty();
      if (isNew) {
        connect();
      }
      var problems = call(request).problems();
      if (isNew) {
        process.drainOthers();
      }
      return new AppliedTable(next.version(), problems);
    } catch (IOException e) {
      return new AppliedTable(next.version(), unserved(e));
    }
  }

  void certify(WebCertificates given) {
    var request = ProxyRequest.of(given);
    certificates = Optional.of(request);
    if (connection.isPresent()) {
      process.save(request);
      callIfConnected(request);
    }
  }

  /// Whether there is a table and no proxy that serves it.
  boolean isProxyMissing() {
    return connection.isEmpty() && !table.isEmpty();
  }

  /// Fetches the counters.
  void refresh() {
    callIfConnected(ProxyRequest.STATUS);
  }

  @Override
  public List<PortTraffic> traffic() {
    return status.traffic();
  }

  @Override
  public Optional<Integer> healthCheckSeconds() {
    return status.healthCheckSeconds();
  }

  @Override
  public List<CanaryReport> canaries() {
    return status.canaries();
  }

  @Override
  public List<RouteCounters> routes() {
    return status.routes();
  }

  @Override
  public List<String> awaited() {
    return status.awaited();
  }

  /// Only disconnects: the proxy keeps its ports and connections.
  @Override
  public void close() {
    connection.ifPresent(ProxyConnection::close);
    connection = Optional.empty();
    status = ProxyResponse.EMPTY;
  }

  private void connect() throws IOException {
    certificates.ifPresent(process::save);
    var opened = process.connect(nodeId);
    connection = Optional.of(opened);
    opened.onEnd(() ->
        loop.execute(() -> {
          if (connection.equals(Optional.of(opened))) {
            close();
            lost("it has exited");
          }
        }));
    if (certificates.isPresent()) {
      call(certificates.get());
    }
  }

  private void callIfConnected(ProxyRequest request) {
    try {
      if (connection.isPresent()) {
        call(request);
      }
    } catch (IOException e) {
      lost(Failures.message(e));
    }
  }

  private ProxyResponse call(ProxyRequest request) throws IOException {
    try {
      var response = connection.orElseThrow().call(request, TIMEOUT);
      status = response;
      timeouts = 0;
      pollWhileAwaited();
      return response;
    } catch (IOException e) {
      close();
      if (e instanceof SocketTimeoutException && ++timeouts >= TIMEOUTS_BEFORE_KILL) {
        timeouts = 0;
        LOG.log(Level.WARNING, "killing the proxy: " + Failures.message(e));
        process.killCurrent();
      }
      throw e;
    }
  }

  private void pollWhileAwaited() {
    if (!isPolling && !status.awaited().isEmpty()) {
      isPolling = true;
      var _ =
          loop.schedule(
              AWAITED_PERIOD,
              () -> {
                isPolling = false;
                refresh();
              });
    }
  }

  private void lost(String why) {
    LOG.log(Level.WARNING, "lost the proxy: " + why);
    onLost.run();
  }

  private List<PortProblem> unserved(IOException cause) {
    var text =
        "%s (%s); its log: %s"
            .formatted(RequestsOfNode.NO_PROXY, Failures.message(cause), process.logHint());
    var ports = new TreeSet<>(table.byPort().keySet());
    table.httpRoutes().forEach(route -> ports.addAll(table.httpPorts().of(route.spec())));
    return ports.stream()
        .map(port -> new PortProblem(port, PortProblem.Kind.FAILED, text))
        .toList();
  }
}
