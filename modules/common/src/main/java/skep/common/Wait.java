package skep.common;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;

/// A wait with a time limit. It checks repeatedly, and continues while a daemon restarts or
/// managers elect a leader. A check never sees state that no leader has confirmed.
///
/// @param limit longest wait
/// @param pause between two checks
/// @param isExtended whether the wait goes on although the limit has passed
public record Wait(Pacer pacer, Duration limit, Duration pause, BooleanSupplier isExtended) {
  public Wait(Pacer pacer, Duration limit, Duration pause) {
    this(pacer, limit, pause, () -> false);
  }

  public Wait extendedWhile(BooleanSupplier condition) {
    return new Wait(pacer, limit, pause, condition);
  }

  /// Waits until `check` is true.
  ///
  /// @param farewell message for a user who interrupts; empty: none
  /// @param late called when the time is up; returns the exit code or throws
  public Exit until(
      ProjectContext context, String farewell, BooleanSupplier check, Supplier<Exit> late) {
    Runnable leave = farewell.isEmpty() ? () -> {} : () -> context.warn(farewell);
    try (var _ = pacer.onInterrupt(leave)) {
      return found(() -> check.getAsBoolean() ? Optional.of(Exit.OK) : Optional.empty(), late);
    } catch (InterruptedException _) {
      leave.run();
      return Exit.INTERRUPTED;
    }
  }

  /// The first result of `check`; when the time is up, the result of `late`.
  public <T> T found(Supplier<Optional<T>> check, Supplier<T> late) throws InterruptedException {
    var deadline = pacer.now().plus(limit);
    while (true) {
      var found = attempt(check);
      if (found.isPresent()) {
        return found.get();
      }
      if (!pacer.now().isBefore(deadline) && !isExtended.getAsBoolean()) {
        return Retries.off(late);
      }
      pacer.pause(pause);
    }
  }

  /// The answer to `question`, which is repeated while no daemon or leader answers. After the time
  /// limit, its error is thrown.
  public <T> T answer(Supplier<T> question) throws InterruptedException {
    return found(() -> Optional.of(question.get()), question);
  }

  private static <T> Optional<T> attempt(Supplier<Optional<T>> check) {
    try {
      return Retries.off(() -> StaleReads.refused(check));
    } catch (ApiException | UnreachableException e) {
      if (Retries.isOutage(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
