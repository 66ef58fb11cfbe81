package skep.cluster.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Sends requests to other managers. Never blocks; any thread may call it.
@FunctionalInterface
public interface PeerCalls {

  /// Completes with the response within about `limit`. Fails with {@link
  /// skep.core.requests.ControlException}: of kind `NO_MANAGER` when the request was certainly not
  /// received, `OUTCOME_UNKNOWN` when it may have been.
  ///
  /// @param address `host:port` of the manager's swarm port
  CompletableFuture<ApiResponse> call(String address, ApiRequest request, Duration limit);
}
