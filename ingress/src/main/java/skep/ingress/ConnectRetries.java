package skep.ingress;

import java.time.Duration;

/// The attempts that one client has left to connect to a task. A round of attempts tries the tasks
/// in turn. If all refuse, the client is told at once. A task that times out may only be busy, with
/// a full accept queue, so more rounds follow for a few seconds. One thread at a time.
public final class ConnectRetries {
  /// Before the only task is tried again, and between two rounds.
  public static final Duration PAUSE = Duration.ofMillis(50);

  /// From the first timeout; no round begins later.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Rotation rotation;
  private int left;
  private boolean hasTimedOut;
  private long deadlineNanos;

  public ConnectRetries(Rotation rotation) {
    this.rotation = rotation;
    this.left = rotation.attempts();
  }

  /// Takes an attempt of this round; false if none is left.
  public boolean take() {
    return left-- > 0;
  }

  /// Records a failed attempt, and returns whether to pause before the next.
  public boolean failed(Target target, boolean isTimeout, long nowNanos) {
    rotation.failed(target, nowNanos);
    if (isTimeout && !hasTimedOut) {
      hasTimedOut = true;
      deadlineNanos = nowNanos + TIMEOUT.toNanos();
    }
    return left > 0 && rotation.isAlone(target);
  }

  /// Begins another round, which the caller starts after a pause; false if it is time to give up.
  public boolean nextRound(long nowNanos) {
    if (!hasTimedOut || nowNanos - deadlineNanos >= 0) {
      return false;
    }
    left = rotation.attempts();
    return true;
  }
}
