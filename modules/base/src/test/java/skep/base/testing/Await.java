package skep.base.testing;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/// Waits for what other threads and processes do. The limit only ends a test that hangs: it is not
/// a promise of the product, and far longer than a busy machine needs.
public final class Await {
  /// A module without Awaitility can use only this constant.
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
    try {
      Awaitility.await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(PAUSE)
          .atMost(LIMIT)
          // Otherwise each wait would replace the JVM's handler, which parallel waits share.
          .dontCatchUncaughtExceptions()
          .until(condition::getAsBoolean);
    } catch (ConditionTimeoutException e) {
      // An alias would be computed before the wait, but `what` describes the state after it.
      throw new AssertionError("not within a minute: " + what.get(), e);
    }
  }
}
