package skep.cluster.node;

import java.lang.System.Logger.Level;
import java.time.Duration;
import skep.base.Backoff;
import skep.cluster.loop.ThreadLoop.KnownCauses;
import skep.cluster.node.NodePlan.Part;
import skep.text.Failures;

/// Pause between the failure of a part of a node and its restart. It doubles with each failure that
/// soon follows the last one: 0 s, 1 s, 2 s, 4 s and so on, up to two minutes. Used on the node's
/// thread only.
final class RestartPause {
  private static final System.Logger LOG = System.getLogger(RestartPause.class.getName());
  private static final Duration LONGEST = Duration.ofMinutes(2);

  /// After running for this long, the next failure counts as the first.
  private static final Duration LONG_RUN = Duration.ofMinutes(10);

  private final String part;
  private final NodeThread thread;
  private final Runnable onEnd;
  private Throwable cause = new IllegalStateException("unknown cause");
  private Part state = Part.RUNS;
  private int failures;
  private long failedNanos;

  /// @param part as the log names it
  /// @param onEnd called on `thread` when the part is due
  RestartPause(String part, NodeThread thread, Runnable onEnd) {
    this.part = part;
    this.thread = thread;
    this.onEnd = onEnd;
  }

  /// {@link Part#PAUSES}, {@link Part#DUE}, or {@link Part#RUNS} when the part is not stopped.
  Part state() {
    return state;
  }

  /// Stores the reason for the next {@link #begin}.
  void because(Throwable failure) {
    cause = failure;
  }

  /// Begins the pause of a part that was stopped.
  void begin() {
    var pause = next();
    var text =
        "%s has failed and was stopped; it starts again in %d s: %s"
            .formatted(part, pause.toSeconds(), Failures.message(cause));
    if (KnownCauses.add(part, cause)) {
      LOG.log(Level.ERROR, text, cause);
    } else {
      LOG.log(Level.ERROR, text);
    }
  }

  /// Begins the next pause of a part that could not be started.
  void again(Exception why) {
    var pause = next();
    LOG.log(
        Level.ERROR,
        () -> "%s cannot start, next try in %d s: %s".formatted(part, pause.toSeconds(), why));
  }

  /// Ends the pauses: the part runs again, or is not needed any more.
  void end() {
    state = Part.RUNS;
  }

  private Duration next() {
    long now = System.nanoTime();
    if (now - failedNanos > LONG_RUN.toNanos()) {
      failures = 0;
    }
    failedNanos = now;
    failures++;
    var pause =
        failures == 1 ? Duration.ZERO : Backoff.delay(Duration.ofSeconds(1), LONGEST, failures - 2);
    state = Part.PAUSES;
    thread.later(
        pause,
        () -> {
          if (state == Part.PAUSES) {
            state = Part.DUE;
            onEnd.run();
          }
        });
    return pause;
  }
}
