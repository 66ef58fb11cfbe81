package skep.cluster.manager;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop;

/// Checks that writes work, and records when a majority last acknowledged one. If the leader has
/// nothing to write, it writes an empty entry, at most every 5 s. Runs on the leader's loop; any
/// thread may call {@link #sinceWrite}.
final class WriteProbe {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /// Seconds without a write before a probe.
  private static final int PROBE_AFTER = 5;

  /// Seconds without a write before this leader steps down.
  private static final int GIVE_UP_AFTER = 20;

  private final EventLoop loop;
  private final Store store;
  private final BooleanSupplier isWriting;

  /// Number of checks since the last write. Counted instead of time, because a suspended process
  /// makes no checks.
  private int checks;

  private boolean isProbing;
  private EventLoop.@Nullable Timer next;

  /// Empty when this manager does not lead.
  private volatile Optional<Long> writtenNanos = Optional.empty();

  /// @param isWriting whether a batch is being written, which makes a probe unnecessary
  WriteProbe(EventLoop loop, Store store, BooleanSupplier isWriting) {
    this.loop = loop;
    this.store = store;
    this.isWriting = isWriting;
  }

  /// This manager has become the leader. The time until its first write counts like any other.
  void begin() {
    isProbing = false;
    written();
    next = loop.schedule(CHECK_INTERVAL, this::check);
  }

  void end() {
    writtenNanos = Optional.empty();
    if (next != null) {
      next.cancel();
    }
  }

  /// A majority has acknowledged a batch of this leader.
  void written() {
    checks = 0;
    writtenNanos = Optional.of(loop.nanoTime());
  }

  /// Time since a majority last acknowledged a write, or since this manager became the leader.
  /// Empty when it does not lead.
  Optional<Duration> sinceWrite() {
    return writtenNanos.map(at -> Duration.ofNanos(Math.max(0, loop.nanoTime() - at)));
  }

  /// @throws IllegalStateException when this leader cannot write any more; that ends the loop
  private void check() {
    next = loop.schedule(CHECK_INTERVAL, this::check);
    if (!store.group().hasQuorum()) {
      // Its leadership ends by itself, and nothing can be written meanwhile.
      return;
    }
    checks++;
    if (checks > GIVE_UP_AFTER) {
      throw new IllegalStateException(
          "this manager leads and a majority answers it, but none of its writes was acknowledged"
              + " for %d s".formatted(GIVE_UP_AFTER));
    }
    if (checks >= PROBE_AFTER && !isProbing && !isWriting.getAsBoolean()) {
      isProbing = true;
      var _ =
          store
              .probe()
              .whenComplete((_, failure) ->
                  loop.execute(() -> {
                    isProbing = false;
                    if (failure == null && writtenNanos.isPresent()) {
                      written();
                    }
                  }));
    }
  }
}
