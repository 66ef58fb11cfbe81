package skep.lab;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Waiting for something outside this process to become true. It polls, because other processes and
/// networks tell nobody when they change.
///
/// A limit that only ends a hang is generous, a minute or more. A shorter one is a promise of the
/// product. Neither depends on the load, because a slow product would then raise its own limit.
final class Await {
  private static final Duration SHORTEST_PAUSE = Duration.ofMillis(50);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
  private static final String FACTOR_VARIABLE = "SKEP_LAB_TIME_FACTOR";
  private static final int FACTOR = factor(Optional.ofNullable(System.getenv(FACTOR_VARIABLE)));

  private Await() {}

  /// Returns as soon as `condition` holds. A try that began within the limit counts, however long
  /// its commands take. After a failed try it pauses as long as the try took, between 50 ms and one
  /// second, because tries that start programs would otherwise keep a core busy.
  ///
  /// @param what completes the sentence "not within 5000 ms: ..."
  /// @throws AssertionError when it did not hold in time
  static void within(Duration limit, String what, BooleanSupplier condition) {
    var allowed = onThisMachine(limit);
    long began = System.nanoTime();
    long deadline = began + allowed.toNanos();
    while (!condition.getAsBoolean()) {
      long now = System.nanoTime();
      if (now - deadline >= 0 || Thread.currentThread().isInterrupted()) {
        throw new AssertionError("not within %d ms: %s".formatted(allowed.toMillis(), what));
      }
      long pause = Math.clamp(now - began, SHORTEST_PAUSE.toNanos(), LONGEST_PAUSE.toNanos());
      LockSupport.parkNanos(Math.min(pause, deadline - now));
      began = System.nanoTime();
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
