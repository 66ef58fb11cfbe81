package skep.cluster.engine.docker;

import java.time.Duration;

/// Whether a pull is still alive. An Engine downloads only a few blobs at a time for all pulls
/// together, and says nothing about a pull that waits for its turn. So a silent pull has stalled
/// only if the others are silent too.
enum PullPace {
  MOVING,

  /// Silent while other pulls get data.
  QUEUED,

  /// Silent like all others, but not for long yet.
  SILENT,

  STALLED;

  /// A shorter silence is not worth a report.
  private static final Duration NOTICEABLE = Duration.ofSeconds(10);

  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

  /// A pull that hangs on a busy node looks like one that is queued, so that ends too.
  private static final Duration QUEUE_TIMEOUT = Duration.ofHours(1);

  /// @param own the time since this pull began or last changed
  /// @param engine the time since any pull of the Engine got data
  static PullPace of(Duration own, Duration engine) {
    if (own.compareTo(NOTICEABLE) < 0) {
      return MOVING;
    } else if (own.compareTo(QUEUE_TIMEOUT) >= 0
        || (own.compareTo(STALL_TIMEOUT) >= 0 && engine.compareTo(STALL_TIMEOUT) >= 0)) {
      return STALLED;
    }
    // Data that came about when this pull fell silent may have been its own.
    return own.minus(engine).compareTo(NOTICEABLE) >= 0 ? QUEUED : SILENT;
  }
}
