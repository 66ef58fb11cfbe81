package skep.cluster.loop;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Hands a wanted state to a loop. Of the values that arrive while the loop is busy, only the last
/// is applied, and as early as the first would have been. Thread-safe.
public final class LatestValue<T> {
  private final Executor loop;
  private final Consumer<T> apply;
  private final AtomicReference<Optional<T>> waiting = new AtomicReference<>(Optional.empty());

  public LatestValue(Executor loop, Consumer<T> apply) {
    this.loop = loop;
    this.apply = apply;
  }

  public void set(T value) {
    waiting.set(Optional.of(value));
    loop.execute(() -> waiting.getAndSet(Optional.empty()).ifPresent(apply));
  }
}
