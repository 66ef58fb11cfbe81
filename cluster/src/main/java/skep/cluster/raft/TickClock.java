package skep.cluster.raft;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import skep.cluster.loop.EventLoop;

/// A clock that shows MicroRaft one second for each tick of ours, because MicroRaft counts
/// heartbeats in whole seconds, which is far too slow. Monotonic, so a change of the wall clock
/// affects no election. It stands still or runs slower to lengthen the heartbeat timeout.
final class TickClock extends Clock {
  /// Never zero: MicroRaft interprets a zero time stamp as "just now".
  private static final long ORIGIN_MS = 1_000_000_000L;

  private final EventLoop loop;
  private final long tickNanos;
  private long lostNanos;
  private long changedAtNanos;
  private boolean isPaused;
  private int slowdown = 1;

  TickClock(EventLoop loop, Duration tick) {
    this.loop = loop;
    this.tickNanos = tick.toNanos();
  }

  @Override
  public long millis() {
    long now = loop.nanoTime();
    long nanos = now - lostUntil(now);
    return ORIGIN_MS
        + nanos / tickNanos * 1000
        + Math.floorDiv(nanos % tickNanos * 1000, tickNanos);
  }

  /// Stops the clock until {@link #resume}. Loop thread only.
  void pause() {
    settle();
    isPaused = true;
  }

  void resume() {
    settle();
    isPaused = false;
  }

  /// From now on the clock runs `factor` times slower than real time. Loop thread only.
  void slowDown(int factor) {
    if (factor != slowdown) {
      settle();
      slowdown = factor;
    }
  }

  private void settle() {
    long now = loop.nanoTime();
    lostNanos = lostUntil(now);
    changedAtNanos = now;
  }

  private long lostUntil(long now) {
    long passed = now - changedAtNanos;
    return lostNanos + (isPaused ? passed : passed - passed / slowdown);
  }

  /// Converts a time span of this clock to real time.
  Duration real(long shownMs) {
    return Duration.ofNanos(shownMs * slowdown * tickNanos / 1000);
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  @Override
  public Clock withZone(ZoneId zone) {
    return this;
  }
}
