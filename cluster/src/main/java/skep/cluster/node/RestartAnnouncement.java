package skep.cluster.node;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.cluster.api.ApiResponse;

/// Gets the announcement of a restart to the leader. On a slow host the first requests time out,
/// and elections take long, so it retries. It gives up early when no manager or no quorum is there,
/// so that a whole swarm stops quickly.
///
/// @param request sends the announcement once; during an election it waits for a leader
/// @param hasSession whether the agent is connected, which proves that there is a leader
/// @param pause between two attempts
record RestartAnnouncement(
    Supplier<CompletableFuture<ApiResponse>> request, BooleanSupplier hasSession, Duration pause) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int ATTEMPT_SECONDS = 5;
  private static final int MAX_UNAVAILABLE_IN_A_ROW = 8;

  /// Blocks, and returns the last response if the announcement failed.
  Optional<String> send() {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    var timedOut = ApiResponse.error(504, "no leader responds");
    int unavailable = 0;
    while (true) {
      var response =
          request.get().completeOnTimeout(timedOut, ATTEMPT_SECONDS, TimeUnit.SECONDS).join();
      if (response.status() == 200) {
        return Optional.empty();
      }
      boolean maySucceed = response.status() == 504 || hasSession.getAsBoolean();
      unavailable = maySucceed ? 0 : unavailable + 1;
      if (response.status() < 500
          || unavailable == MAX_UNAVAILABLE_IN_A_ROW
          || System.nanoTime() - deadline > 0) {
        return Optional.of(response.text().strip());
      }
      LockSupport.parkNanos(pause.toNanos());
    }
  }
}
