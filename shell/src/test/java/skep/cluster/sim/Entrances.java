package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.RequestLimits;

/// The daemons to which a [SimConnection] can send its requests.
interface Entrances {
  List<? extends Entrance> listening();

  /// Changes whenever the state of the swarm does.
  long revision();

  default Duration writeLimit() {
    return RequestLimits.FORWARD;
  }

  /// Whether a write has to wait for another command's.
  default boolean isWriting() {
    return false;
  }

  default void writeFor(Duration atMost) {}

  /// The API of one daemon.
  interface Entrance {
    boolean isAlive();

    CompletableFuture<ApiResponse> handle(ApiRequest request);

    /// The daemon that gets a request in place of this one, because forwarding takes real time.
    Entrance answering(ApiRequest request);
  }
}
