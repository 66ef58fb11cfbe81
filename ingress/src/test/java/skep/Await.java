package skep;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Waits for what other threads and processes do. The limit only ends a test that hangs: it is not
/// a promise of the product, and far longer than a busy machine needs.
public final class Await {
  public static final long LIMIT_SECONDS = 60;
  public static final Duration LIMIT = Duration.ofSeconds(LIMIT_SECONDS);

  private static final Duration PAUSE = Duration.ofMillis(10);

  private Await() {}

  /// Returns as soon as `condition` holds.
  ///
  /// @param what completes the sentence "not within a minute: ..."
  public static void await(String what, BooleanSupplier condition) {
    await(() -> what, condition);
  }

  public static void await(Supplier<String> what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("not within a minute: " + what.get());
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }
}
