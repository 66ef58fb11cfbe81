package skep.raft;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.OptionalLong;
import skep.loop.EventLoop;

/// A clock that shows MicroRaft one second for each tick of ours, because MicroRaft counts
/// heartbeats in whole seconds, which is far too slow. Monotonic, so a change of the wall clock
/// affects no election.
final class TickClock extends Clock {
  /// Never zero: MicroRaft interprets a zero time stamp as "just now".
  private static final long ORIGIN_MS = 1_000_000_000L;

  private final EventLoop loop;
  private final long tickNanos;
  private OptionalLong pausedAt = OptionalLong.empty();
  private long pausedNanos;

  TickClock(EventLoop loop, Duration tick) {
    this.loop = loop;
    this.tickNanos = tick.toNanos();
  }

  @Override
  public long millis() {
    long nanos = pausedAt.orElseGet(loop::nanoTime) - pausedNanos;
    return ORIGIN_MS
        + nanos / tickNanos * 1000
        + Math.floorDiv(nanos % tickNanos * 1000, tickNanos);
  }

  /// Stops the clock until {@link #resume}. Loop thread only.
  void pause() {
    pausedAt = OptionalLong.of(loop.nanoTime());
  }

  void resume() {
    pausedAt.ifPresent(at -> pausedNanos += loop.nanoTime() - at);
    pausedAt = OptionalLong.empty();
  }

  /// Converts a time span of this clock to real time.
  Duration real(long shownMs) {
    return Duration.ofNanos(shownMs * tickNanos / 1000);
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
