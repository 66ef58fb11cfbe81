package skep.cluster.containers;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.RequestLimits;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.session.AgentMessage;
import skep.text.Failures;

/// Lets work outlast the call that began it. The leader waits only a few seconds for a node, and
/// the client then repeats its request; the repetition joins the work or gets its result. Other
/// requests never get that result, so nobody sees an outdated one. Thread-safe.
public final class RepeatedCalls {
  /// Longer than a client pauses between two attempts.
  private static final Duration RESULT_LIFETIME = Duration.ofMinutes(1);

  private final Map<String, CompletableFuture<ApiResponse>> byRequest = new ConcurrentHashMap<>();

  /// Blocks until the work has ended, or the leader has stopped waiting.
  public ApiResponse respond(AgentMessage.Call call, Supplier<ApiResponse> work) {
    // The leader names no request if the client has sent no request id.
    var request = call.query().getOrDefault("request", call.id());
    var result = byRequest.computeIfAbsent(request, _ -> start(request, work));
    try {
      return ContainerCalls.await(result, RequestLimits.FORWARD.toSeconds());
    } catch (EngineException e) {
      return ApiResponse.error(503, Failures.message(e));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return ApiResponse.error(503, "this node's daemon is stopping");
    }
  }

  private CompletableFuture<ApiResponse> start(String request, Supplier<ApiResponse> work) {
    var later = CompletableFuture.delayedExecutor(RESULT_LIFETIME.toSeconds(), TimeUnit.SECONDS);
    var result = CompletableFuture.supplyAsync(work, Thread::startVirtualThread);
    var _ = result.whenCompleteAsync((_, _) -> byRequest.remove(request), later);
    return result;
  }
}
