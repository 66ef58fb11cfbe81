package skep.ingress.linux;

import org.jspecify.annotations.Nullable;
import skep.ingress.ServedRoute;
import skep.ingress.ServedTrial.TrialDraw;

/// Counts one request once, for its route and for the version that it has drawn. Loop thread only.
final class ExchangeOutcome {
  private final ServedRoute route;
  private final @Nullable TrialDraw draw;
  private int status;
  private boolean isCounted;
  private boolean isAbandoned;
  private boolean isReplaced;

  ExchangeOutcome(ServedRoute route, @Nullable TrialDraw draw) {
    this.route = route;
    this.draw = draw;
  }

  /// Records the start of a response. A server error counts at once, and so does a stream for which
  /// an update would not wait. Other responses count at their end, because they may still fail.
  void began(int status, long nanos, boolean isAwaited) {
    // Record the latency only once. This method is called again after a second request.
    if (this.status == 0) {
      route.began(nanos);
    }
    this.status = status;
    if (!isAwaited || status >= 500) {
      ended();
    } else if (draw != null) {
      draw.stopWaiting();
    }
  }

  /// Records that the client gets another version's response. The first response counts for the
  /// drawn version, and a failure of the second one counts for no version.
  void replaced() {
    isReplaced = true;
    if (draw != null) {
      draw.responded(status);
    }
  }

  /// Counts a request that got no response from a task, or an incomplete one.
  ///
  /// @param isOfTask false if the failure is the proxy's own, and says nothing of a version
  /// @param isStopped whether the task had already been removed from the routing table
  void failed(boolean isOfTask, boolean isStopped) {
    if (!isCounted) {
      isCounted = true;
      route.unanswered(isStopped || isReplaced);
      if (draw != null && isOfTask) {
        draw.failed();
      }
    }
  }

  /// Records that the client has left after waiting `nanos` for the head of a response.
  void abandoned(long nanos) {
    isAbandoned = isAbandoned || route.abandoned(nanos);
    if (draw != null) {
      draw.abandoned(nanos);
    }
  }

  /// A response that has not failed counts with its status, also if the client has left.
  void ended() {
    if (!isCounted && status != 0) {
      isCounted = true;
      route.answered(status);
      if (draw != null) {
        draw.responded(status);
      }
    }
    if (draw != null) {
      draw.closed();
    }
  }
}
