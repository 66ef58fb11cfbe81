package skep.cluster.transfer;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import skep.base.Closeables;
import skep.client.DaemonDialer;
import skep.protocol.TransferGrant;
import skep.text.Failures;

/// The connections that this manager expects for announced grants. Each is accepted once, from the
/// node that the grant names, until the grant expires. Thread-safe.
final class Meetings {
  private final Duration lifetime;
  private final Map<Key, Arrival> expected = new HashMap<>();

  private record Key(String grantId, String nodeId) {}

  private static final class Arrival {
    final CompletableFuture<DaemonDialer.Connection> connection = new CompletableFuture<>();
    final Set<Step> done = ConcurrentHashMap.newKeySet();
  }

  private enum Step {
    ADMITTED,
    TAKEN
  }

  Meetings(Duration lifetime) {
    this.lifetime = lifetime;
  }

  synchronized void expect(TransferGrant grant, String nodeId) {
    var key = new Key(grant.id(), nodeId);
    expected.put(key, new Arrival());
    CompletableFuture.delayedExecutor(
            lifetime.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
        .execute(() -> expire(key));
  }

  private synchronized void expire(Key key) {
    var arrival = expected.remove(key);
    if (arrival != null) {
      arrival.connection.completeExceptionally(new IOException("the grant expired"));
      if (arrival.done.add(Step.TAKEN)) {
        var _ = arrival.connection.thenAccept(Closeables::closeQuietly);
      }
    }
  }

  /// Uses up a node's part of a grant, and returns the receiver of its connection.
  Optional<Consumer<DaemonDialer.Connection>> admit(String grantId, String nodeId) {
    return claim(new Key(grantId, nodeId), Step.ADMITTED)
        .map(arrival ->
            connection -> {
              if (!arrival.connection.complete(connection)) {
                Closeables.closeQuietly(connection);
              }
            });
  }

  /// Waits for a node's connection, which the caller then owns.
  DaemonDialer.Connection await(TransferGrant grant, String nodeId) throws IOException {
    var name = nodeId.equals(grant.source()) ? grant.sourceName() : grant.targetName();
    var arrival =
        claim(new Key(grant.id(), nodeId), Step.TAKEN)
            .orElseThrow(() -> new IOException("the transfer's grant has expired"));
    try {
      return arrival.connection.get();
    } catch (ExecutionException e) {
      throw new IOException(
          "node %s did not connect to %s within %d s"
              .formatted(name, grant.address(), lifetime.toSeconds()),
          e);
    } catch (InterruptedException e) {
      var _ = arrival.connection.thenAccept(Closeables::closeQuietly);
      throw Failures.interrupted("this node's daemon is stopping");
    }
  }

  private synchronized Optional<Arrival> claim(Key key, Step step) {
    return Optional.ofNullable(expected.get(key)).filter(arrival -> arrival.done.add(step));
  }
}
