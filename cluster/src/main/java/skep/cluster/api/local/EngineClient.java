package skep.cluster.api.local;

import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Route;
import skep.cluster.engine.EngineDialer;
import skep.text.Failures;

/// Client of the node's own Docker Engine, for requests whose responses skep completes or changes.
final class EngineClient {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /// Time limit for a ping: clients send one before each command.
  private static final Duration PING_LIMIT = Duration.ofSeconds(1);

  private static final long PING_VALID_NANOS = Duration.ofSeconds(10).toNanos();

  private final ApiClient client;
  private final Executor executor;
  private volatile Optional<Ping> last = Optional.empty();

  /// @param headers of the engine's response; empty if it did not answer
  private record Ping(SortedMap<String, String> headers, long nanoTime) {
    boolean isValid() {
      return System.nanoTime() - nanoTime < PING_VALID_NANOS;
    }
  }

  /// @param executor runs calls, each on its own thread
  EngineClient(EngineDialer dialer, Executor executor) {
    this.client = ApiClient.over("", "", dialer::dial).withTimeout(LIMIT);
    this.executor = executor;
  }

  /// Sends the request with its path, query and body. Never fails: if the engine does not answer,
  /// the response is 503.
  CompletableFuture<ApiResponse> send(ApiRequest request) {
    return CompletableFuture.supplyAsync(() -> answer(request, path(request)), executor);
  }

  /// Path and query of a request, escaped.
  static String path(ApiRequest request) {
    var path = ApiPath.of(Route.segments(request.path()).toArray(String[]::new));
    request.query().forEach(path::with);
    return path.toString();
  }

  private ApiResponse answer(ApiRequest request, String path) {
    try {
      var response =
          switch (request.method()) {
            case "POST" -> client.post(path, request.body(), "");
            case "DELETE" -> client.delete(path, "");
            default -> client.get(path);
          };
      return response.body().isEmpty()
          ? ApiResponse.empty(response.status())
          : ApiResponse.rawJson(response.status(), response.body());
    } catch (ApiException refusal) {
      return ApiResponse.error(refusal.status(), String.valueOf(refusal.getMessage()));
    } catch (UnreachableException silent) {
      return unreachable(silent);
    }
  }

  /// The response when the engine cannot be reached.
  static ApiResponse unreachable(Throwable failure) {
    var cause = failure.getCause() == null ? failure : failure.getCause();
    return ApiResponse.error(
        503,
        "the Docker Engine of this node does not answer: " + Failures.message(cause),
        "the swarm's own requests still work; look at `systemctl status docker` on this host");
  }

  /// Headers of the engine's response to a ping, not older than 10 s; empty if it does not answer.
  CompletableFuture<SortedMap<String, String>> ping() {
    var known = last.filter(Ping::isValid);
    return known.isPresent()
        ? CompletableFuture.completedFuture(known.get().headers())
        : CompletableFuture.supplyAsync(this::freshPing, executor);
  }

  private SortedMap<String, String> freshPing() {
    SortedMap<String, String> headers;
    try {
      headers = client.withTimeout(PING_LIMIT).get("/_ping").headers();
    } catch (ApiException | UnreachableException silent) {
      headers = last.map(Ping::headers).orElseGet(TreeMap::new);
    }
    last = Optional.of(new Ping(headers, System.nanoTime()));
    return headers;
  }
}
