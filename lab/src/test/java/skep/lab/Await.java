package skep.lab;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.awaitility.core.ConditionTimeoutException;

/// Waiting for something outside this process to become true. It polls, because other processes and
/// networks tell nobody when they change.
///
/// A limit that only ends a hang is generous, a minute or more. A shorter one is a promise of the
/// product. Neither depends on the load, because a slow product would then raise its own limit.
final class Await {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final String FACTOR_VARIABLE = "SKEP_LAB_TIME_FACTOR";
  private static final int FACTOR = factor(Optional.ofNullable(System.getenv(FACTOR_VARIABLE)));

  private Await() {}

  /// Returns as soon as `condition` holds. It is tried at once, then 50 ms after each failed try. A
  /// try that began within the limit counts, however long its commands take.
  ///
  /// @param what completes the sentence "not within 5000 ms: ..."
  /// @throws AssertionError when it did not hold in time
  static void within(Duration limit, String what, BooleanSupplier condition) {
    var allowed = onThisMachine(limit);
    var hasHeld = new AtomicBoolean();
    try {
      await()
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(PAUSE)
          // What is left of a deadline may be nothing, which Awaitility refuses.
          .atMost(allowed.compareTo(PAUSE) < 0 ? PAUSE : allowed)
          .until(
              () -> {
                hasHeld.set(condition.getAsBoolean());
                return hasHeld.get();
              });
    } catch (ConditionTimeoutException timeout) {
      if (!hasHeld.get()) {
        throw new AssertionError(
            "not within %d ms: %s".formatted(allowed.toMillis(), what), timeout);
      }
    }
  }

  /// `limit`, multiplied by the `SKEP_LAB_TIME_FACTOR` that the owner of a slow machine has set.
  static Duration onThisMachine(Duration limit) {
    return limit.multipliedBy(FACTOR);
  }

  static int factor(Optional<String> setting) {
    var text = setting.orElse("1");
    if (!text.matches("[1-9]")) {
      throw new IllegalArgumentException(
          "%s is '%s': use a whole number from 1 to 9".formatted(FACTOR_VARIABLE, text));
    }
    return Integer.parseInt(text);
  }
}
