package skep.cluster.api;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.health.SwarmObjects;

/// The swarm's API for code in the daemon's own process that must not change anything. Never
/// blocks; any thread may call it.
public interface ReadAccess {

  /// Sends a GET request for an operator on this host.
  ///
  /// @param pathAndQuery encoded, as in a URL
  CompletableFuture<ApiResponse> get(String pathAndQuery);

  /// This manager's copy of the swarm, which may be a moment old; empty on a worker.
  Optional<LocalCopy> copy();

  /// @param objects all that users can read
  /// @param leader raft id; empty while none is known
  record LocalCopy(SwarmObjects objects, String leader) {}
}
