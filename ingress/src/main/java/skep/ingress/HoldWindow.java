package skep.ingress;

import java.util.concurrent.atomic.AtomicInteger;

/// The time in which the clients of a port or route may wait for a task. It is open while the table
/// has a hold time, and for that time afterwards, because the new task may not listen yet. Any
/// thread may call it.
///
/// The table is computed without a clock, so the proxy measures that time.
public final class HoldWindow {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final AtomicInteger waiting = new AtomicInteger();
  private volatile State state = State.CLOSED;

  /// @param endNanos counts only if the table has no hold time any more
  private record State(long holdNanos, boolean isInTable, long endNanos) {
    static final State CLOSED = new State(0, false, 0);
  }

  /// Follows a table. One thread at a time.
  void update(int holdMillis, boolean hasTasks, long nowNanos) {
    var before = state;
    if (holdMillis > 0) {
      state = new State(holdMillis * NANOS_PER_MILLI, true, 0);
    } else if (!hasTasks) {
      close();
    } else if (before.isInTable()) {
      state = new State(before.holdNanos(), false, nowNanos + before.holdNanos());
    }
  }

  void close() {
    state = State.CLOSED;
  }

  /// How long a client that begins to wait now may do so; 0 if the window is closed.
  public long holdNanos(long nowNanos) {
    var now = state;
    return now.isInTable() || nowNanos - now.endNanos() < 0 ? now.holdNanos() : 0;
  }

  public boolean isOpen(long nowNanos) {
    return holdNanos(nowNanos) > 0;
  }

  /// The number of clients that wait.
  public AtomicInteger waiting() {
    return waiting;
  }
}
