package skep.cluster.api.http;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.session.AgentMessage;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;

/// Sends requests in nodes' sessions and waits for the nodes to connect with the responses. A node
/// needs no open port for that, so workers behind a firewall can be asked too. Thread-safe.
public final class ReverseCalls implements NodeCalls {
  private static final int WAITING_MAX = 10_000;

  private final Sender sender;
  private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

  /// Sends a message in a node's session.
  @FunctionalInterface
  public interface Sender {
    /// Completes with whether the node has a session with this manager.
    CompletableFuture<Boolean> send(String nodeId, AgentMessage.Call call);
  }

  private record Waiting(String nodeId, CompletableFuture<ApiResponse> reply) {}

  public ReverseCalls(Sender sender) {
    this.sender = sender;
  }

  @Override
  public CompletableFuture<ApiResponse> call(String nodeId, ApiRequest request, Duration limit) {
    if (waiting.size() >= WAITING_MAX) {
      return failed("this manager waits for " + WAITING_MAX + " answers already");
    }
    var id = UUID.randomUUID().toString();
    var reply = new CompletableFuture<ApiResponse>();
    waiting.put(id, new Waiting(nodeId, reply));
    var call =
        new AgentMessage.Call(
            id, request.method(), request.path(), request.query(), request.body());
    var sent = sender.send(nodeId, call);
    var _ = reply.whenComplete((_, _) -> sent.complete(false));
    var _ =
        sent.thenAccept(isSent -> {
          if (!isSent) {
            reply.completeExceptionally(
                new ControlException(Kind.PRECONDITION, "the node is not connected to the leader"));
          }
        });
    return reply
        .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(failure ->
            failure instanceof TimeoutException
                ? failed("the node did not answer within " + limit.toMillis() + " ms")
                : CompletableFuture.failedFuture(failure))
        .whenComplete((_, _) -> waiting.remove(id));
  }

  /// Clients recognize a slow or reconnecting node by these texts.
  private static CompletableFuture<ApiResponse> failed(String why) {
    return CompletableFuture.failedFuture(new ControlException(Kind.PRECONDITION, why));
  }

  /// Accepts a node's response.
  ///
  /// @return false when no request from this manager waits for it; a stream is then closed
  boolean answered(String id, String nodeId, ApiResponse response) {
    var known = Optional.ofNullable(waiting.get(id)).filter(w -> w.nodeId().equals(nodeId));
    boolean isTaken = known.isPresent() && known.get().reply().complete(response);
    if (!isTaken && response.body() instanceof Body.Lines(var lines)) {
      lines.close();
    }
    return isTaken;
  }
}
