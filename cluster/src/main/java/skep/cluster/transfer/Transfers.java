package skep.cluster.transfer;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import skep.base.Closeables;
import skep.base.Inodes;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// A node's transfers: it opens them, serves them and, as a manager, relays them. Thread-safe.
public final class Transfers implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Transfers.class.getName());
  private static final Duration GRANT_LIFETIME = Duration.ofSeconds(15);
  private static final Duration UPLOAD_READ_TIMEOUT = Duration.ofMinutes(5);
  private static final int CONNECTIONS_MAX = 512;

  private final String nodeId;
  private final Grants grants;
  private final Dialer dialer;
  private final Meetings meetings = new Meetings(GRANT_LIFETIME);
  private final Map<String, TransferHandler> handlers = new ConcurrentHashMap<>();
  private final Set<DaemonDialer.Connection> open = ConcurrentHashMap.newKeySet();

  /// Not virtual: encrypting gigabytes would occupy the carrier threads that serve the API.
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("skep-transfer").factory());

  /// Asks the leader for a grant; blocks.
  @FunctionalInterface
  public interface Grants {
    /// @throws ApiException when it is refused
    TransferGrant ask(TransferRequest request);

    /// Asks with the rights of the user who has this key.
    default TransferGrant ask(TransferRequest request, String key) {
      throw new ApiException(403, "this node opens no transfers for users", "FORBIDDEN", "");
    }
  }

  /// Connects to the manager that a grant names; blocks.
  @FunctionalInterface
  public interface Dialer {
    DaemonDialer.Connection dial(TransferGrant grant) throws IOException;
  }

  public Transfers(String nodeId, Grants grants, Dialer dialer) {
    this.nodeId = nodeId;
    this.grants = grants;
    this.dialer = dialer;
  }

  public void register(String kind, TransferHandler handler) {
    handlers.put(kind, handler);
  }

  /// For a kind whose sender has its data ready. The handler holds space or a lock, so the transfer
  /// fails if the sender stays connected and sends nothing.
  public void registerUpload(String kind, TransferHandler handler) {
    register(
        kind,
        (grant, stream) -> {
          stream.setReadTimeout(UPLOAD_READ_TIMEOUT);
          handler.serve(grant, stream);
        });
  }

  /// Opens a stream to a handler on another node, or on this one. Blocks.
  public TransferStream open(TransferRequest request) throws IOException {
    try {
      var grant = grant(request);
      if (!grant.target().equals(nodeId)) {
        return TransferStream.over(reach(grant, grant.target()), "node " + grant.targetName());
      }
      var pair = Connections.pair();
      serveHere(grant).accept(pair.far());
      return TransferStream.over(pair.near(), "node " + grant.targetName());
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// Opens a transfer for a client of this node's socket, and returns the receiver of the client's
  /// connection. Blocks.
  ///
  /// @param key of a user; empty for an operator
  /// @throws ApiException when the leader refuses it
  public Consumer<DaemonDialer.Connection> openForClient(
      TransferRequest request, Optional<String> key) throws IOException {
    requireRoom();
    var grant = key.isPresent() ? grants.ask(request, key.get()) : grants.ask(request);
    if (grant.target().equals(nodeId)) {
      return serveHere(grant);
    }
    var target = reach(grant, grant.target());
    return client -> start(() -> Connections.relay(tracked(client), target));
  }

  private TransferGrant grant(TransferRequest request) throws IOException {
    requireRoom();
    return grants.ask(request);
  }

  private Consumer<DaemonDialer.Connection> serveHere(TransferGrant grant) throws IOException {
    var handler = handler(grant);
    return connection -> start(() -> serve(handler, grant, tracked(connection)));
  }

  /// Prepares for a grant that the leader announces: as its target, or as the manager where its
  /// ends meet. Does not block.
  ///
  /// @throws IOException when this node cannot take part
  public void announced(TransferGrant grant) throws IOException {
    requireRoom();
    var handler =
        grant.target().equals(nodeId)
            ? Optional.of(handler(grant))
            : Optional.<TransferHandler>empty();
    if (grant.via().equals(nodeId)) {
      Set.of(grant.source(), grant.target()).stream()
          .filter(end -> !end.equals(nodeId))
          .forEach(end -> meetings.expect(grant, end));
    }
    if (handler.isPresent()) {
      start(() -> serve(handler.get(), grant, reach(grant, grant.source())));
    } else if (!grant.source().equals(nodeId)) {
      start(() -> relay(grant));
    }
  }

  /// Checks a node that connects to the swarm port, and returns the receiver of its connection;
  /// empty unless an unused grant names that node.
  public Optional<Consumer<DaemonDialer.Connection>> admit(String grantId, String peerId) {
    return meetings.admit(grantId, peerId);
  }

  private TransferHandler handler(TransferGrant grant) throws IOException {
    var handler = handlers.get(grant.kind());
    if (handler == null) {
      throw new IOException(
          "unknown kind of transfer \"%s\"; upgrade skep on that node".formatted(grant.kind()));
    }
    return handler;
  }

  private void requireRoom() throws IOException {
    if (threads.isShutdown()) {
      throw new IOException("the daemon is stopping");
    }
    if (open.size() >= CONNECTIONS_MAX) {
      throw new IOException("too many open transfers (limit: %d)".formatted(CONNECTIONS_MAX));
    }
  }

  private DaemonDialer.Connection reach(TransferGrant grant, String otherEnd) throws IOException {
    return tracked(
        grant.via().equals(nodeId) ? meetings.await(grant, otherEnd) : dialer.dial(grant));
  }

  private void relay(TransferGrant grant) throws IOException {
    try (var source = reach(grant, grant.source())) {
      Connections.relay(source, reach(grant, grant.target()));
    }
  }

  private static void serve(
      TransferHandler handler, TransferGrant grant, DaemonDialer.Connection connection)
      throws IOException {
    try (var stream = TransferStream.over(connection, "node " + grant.sourceName())) {
      try {
        handler.serve(grant, stream);
        stream.out().close();
      } catch (IOException e) {
        stream.fail(Inodes.explain(e));
      } catch (RuntimeException e) {
        LOG.log(Level.ERROR, "bug in a transfer of kind " + grant.kind(), e);
        stream.fail("internal error on node %s: %s".formatted(grant.targetName(), e));
      }
    }
  }

  /// The same connection, closed by {@link #close} at the latest.
  private DaemonDialer.Connection tracked(DaemonDialer.Connection connection) throws IOException {
    open.add(connection);
    if (threads.isShutdown()) {
      connection.close();
    }
    return new StreamConnection(
        connection.in(),
        connection.out(),
        () -> {
          open.remove(connection);
          connection.close();
        });
  }

  @FunctionalInterface
  private interface Work {
    void run() throws IOException;
  }

  private void start(Work work) {
    try {
      threads.execute(() -> {
        try {
          work.run();
        } catch (IOException e) {
          LOG.log(Level.INFO, () -> "a transfer did not start: " + Failures.message(e));
        }
      });
    } catch (RejectedExecutionException stopping) {
      // The other end times out.
    }
  }

  /// Ends all transfers.
  @Override
  public void close() {
    threads.shutdownNow();
    open.forEach(Closeables::closeQuietly);
  }
}
