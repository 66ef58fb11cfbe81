package skep.shell.line;

import java.util.function.Supplier;

/// A value from a distant daemon for a key press, which must not wait for the network. Thread-safe.
public final class LastKnown<T> implements Supplier<T> {
  private final Supplier<T> source;
  private volatile T value;
  private boolean isReading;

  /// @param first the value until the source has given one
  /// @param source may block
  public LastKnown(T first, Supplier<T> source) {
    this.value = first;
    this.source = source;
  }

  /// Returns the last value at once, and reads the next one in the background.
  @Override
  public T get() {
    refresh();
    return value;
  }

  public synchronized void refresh() {
    if (!isReading) {
      isReading = true;
      Thread.ofPlatform().daemon().name("skep-names").start(this::read);
    }
  }

  private void read() {
    try {
      value = source.get();
    } finally {
      synchronized (this) {
        isReading = false;
      }
    }
  }
}
