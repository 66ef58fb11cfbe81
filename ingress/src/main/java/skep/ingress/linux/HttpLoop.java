package skep.ingress.linux;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.ingress.HttpTimeouts;
import skep.ingress.ServedRoutes;
import skep.ingress.Target;
import skep.ingress.http.GzipWriter;
import skep.ingress.http.GzipWriter.GzipBody;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.RequestHead;
import skep.ingress.http.ResponseHead;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.linux.TlsStream.TlsBuffers;
import skep.ingress.tls.HostCertificates;

/// The HTTP part of one {@link EpollLoop}: its clients, idle connections to tasks, and what reading
/// and writing needs. Loop thread only.
final class HttpLoop {
  /// Applications close idle connections after 2 s (gunicorn) or 5 s (Node.js), perhaps at the
  /// moment of the next request.
  private static final long IDLE_MAX_NANOS = 2_000_000_000;

  /// The same for a request that cannot be sent twice.
  private static final long FRESH_NANOS = 1_000_000_000;

  private static final int CHECKS_PER_TIMEOUT = 10;

  private final EpollLoop loop;
  private final ServedRoutes routes;
  private final HostCertificates certificates;
  private final ClientLimit limit;
  private @Nullable TlsBuffers buffers;
  private final ArrayList<HttpEnd> clients = new ArrayList<>();
  private final IdentityHashMap<Target, ArrayDeque<HttpTask>> idle = new IdentityHashMap<>();
  private final IdentityHashMap<Target, List<Http2Task>> shared = new IdentityHashMap<>();
  private boolean isCheckScheduled;
  private boolean isLeaving;
  private @Nullable HeadEncoder heads;
  private @Nullable GzipWriter gzip;
  private byte[] exchanged = HttpEnd.NOTHING;

  final HttpTimeouts timeouts;
  final RequestHead request = new RequestHead();
  final ResponseHead response = new ResponseHead();
  final HeadWriter writer = new HeadWriter();

  /// For bytes that must be read, not only passed on.
  final byte[] scratch = new byte[EpollLoop.BUFFER_BYTES];

  HttpLoop(
      EpollLoop loop,
      ServedRoutes routes,
      HostCertificates certificates,
      ClientLimit limit,
      HttpTimeouts timeouts) {
    this.timeouts = timeouts;
    this.limit = limit;
    this.loop = loop;
    this.routes = routes;
    this.certificates = certificates;
  }

  /// The stream of a client that speaks TLS.
  ClientStream encrypted(int client) {
    var shared = buffers;
    if (shared == null) {
      shared = TlsBuffers.of(loop.sys(), certificates);
      buffers = shared;
    }
    return new TlsStream(shared, client);
  }

  EpollLoop loop() {
    return loop;
  }

  ClientLimit limit() {
    return limit;
  }

  /// How long a client may pause a response. Paused downloads must not lock out the other visitors
  /// behind an address that has all its connections.
  Duration pauseLimit(String address) {
    return limit.isReachedBy(address) ? timeouts.silentSender() : timeouts.pausedReader();
  }

  ServedRoutes routes() {
    return routes;
  }

  /// Begins to compress a response; null while memory is tight.
  @Nullable GzipBody compress() {
    if (gzip == null && loop.memory().reserve(GzipWriter.HELD_BYTES)) {
      gzip = new GzipWriter();
    }
    return gzip == null || loop.memory().isTight() ? null : gzip.new GzipBody();
  }

  /// For the connections that speak HTTP/2.
  HeadEncoder heads() {
    var known = heads;
    if (known == null) {
      known = new HeadEncoder();
      heads = known;
    }
    return known;
  }

  /// For bytes on their way to or from a stream of HTTP/2.
  byte[] exchanged() {
    if (exchanged.length == 0) {
      exchanged = new byte[EpollLoop.BUFFER_BYTES];
    }
    return exchanged;
  }

  void add(HttpEnd client) {
    client.place = clients.size();
    clients.add(client);
    loop.addLoad(1);
    scheduleCheck();
  }

  void remove(HttpEnd client) {
    var last = clients.removeLast();
    if (client.place < clients.size()) {
      clients.set(client.place, last);
      last.place = client.place;
    }
    loop.addLoad(-1);
  }

  /// Keeps a connection for the next request to its task.
  void rest(HttpTask task) {
    task.idleSinceNanos = loop.nowNanos();
    idle.computeIfAbsent(task.target(), _ -> new ArrayDeque<>()).addFirst(task);
    scheduleCheck();
  }

  /// An idle connection to `target`.
  ///
  /// @param isRepeatable whether the request can be sent again if the task closes it now
  Optional<HttpTask> take(Target target, boolean isRepeatable) {
    var waiting = idle.get(target);
    if (waiting == null || waiting.isEmpty()) {
      return Optional.empty();
    }
    long age = loop.nowNanos() - waiting.getFirst().idleSinceNanos;
    if (age > (isRepeatable ? IDLE_MAX_NANOS : FRESH_NANOS)) {
      return Optional.empty();
    }
    var task = waiting.removeFirst();
    if (!isRepeatable && task.hasEnded()) {
      task.release(false);
      return Optional.empty();
    }
    return Optional.of(task);
  }

  /// A new connection to a task that speaks HTTP/2, for this and further requests.
  Http2Task share(Target target, int fd, long ticket) {
    var connection = new Http2Task(this, target, fd, ticket);
    shared.computeIfAbsent(target, _ -> new ArrayList<>()).add(connection);
    return connection;
  }

  /// A request on a connection that others use, too.
  Optional<HttpTask> takeShared(Target target) {
    for (var connection : shared.getOrDefault(target, List.of())) {
      if (connection.isOpen()) {
        return Optional.of(connection.begin());
      }
    }
    return Optional.empty();
  }

  void forget(Target target, Http2Task connection) {
    var known = shared.get(target);
    if (known != null && known.remove(connection) && known.isEmpty()) {
      shared.remove(target);
    }
  }

  /// The task has closed an idle connection.
  void forget(HttpTask task) {
    var waiting = idle.get(task.target());
    if (waiting != null) {
      waiting.remove(task);
    }
  }

  /// Tells clients to connect again, with their next response.
  void leave() {
    isLeaving = true;
    for (var client : clients.toArray(HttpEnd[]::new)) {
      client.leave();
    }
  }

  boolean isLeaving() {
    return isLeaving;
  }

  private void scheduleCheck() {
    if (!isCheckScheduled) {
      isCheckScheduled = true;
      long shortest =
          Math.min(timeouts.silentSender().toNanos(), timeouts.halfClosedStream().toNanos());
      loop.schedule(shortest / CHECKS_PER_TIMEOUT, this::checkTimeouts);
    }
  }

  /// Ends what has waited too long.
  private void checkTimeouts() {
    isCheckScheduled = false;
    long now = loop.nowNanos();
    for (var client : clients.toArray(HttpEnd[]::new)) {
      client.checkTimeouts(now);
    }
    idle.values()
        .removeIf(waiting -> {
          while (!waiting.isEmpty() && isOld(waiting.getLast(), now)) {
            waiting.removeLast().release(false);
          }
          return waiting.isEmpty();
        });
    if (!clients.isEmpty() || !idle.isEmpty()) {
      scheduleCheck();
    }
  }

  private static boolean isOld(HttpTask task, long now) {
    return task.target().isLeaving() || now - task.idleSinceNanos > IDLE_MAX_NANOS;
  }
}
