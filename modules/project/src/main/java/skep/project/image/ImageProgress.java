package skep.project.image;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import skep.text.ByteSize;

/// Reports the bytes and the rate of a long step periodically, until it is closed. A step without
/// bytes reports its duration. Thread-safe.
final class ImageProgress implements AutoCloseable {
  private final long startNanos = System.nanoTime();
  private final AtomicLong added = new AtomicLong();
  private final List<Path> files = new CopyOnWriteArrayList<>();
  private boolean isClosed;

  private ImageProgress() {}

  static ImageProgress start(Duration period, Consumer<String> listener) {
    var progress = new ImageProgress();
    Thread.ofPlatform().daemon().start(() -> progress.report(period, listener));
    return progress;
  }

  void add(long bytes) {
    added.addAndGet(bytes);
  }

  /// Counts the size of a file while it grows, and returns the file.
  Path watch(Path file) {
    files.add(file);
    return file;
  }

  long bytes() {
    return added.get() + files.stream().mapToLong(file -> file.toFile().length()).sum();
  }

  static String text(long bytes, Duration elapsed) {
    long rate = bytes * 1000 / Math.max(1, elapsed.toMillis());
    return bytes == 0
        ? elapsed.toSeconds() + " s"
        : "%s at %s/s".formatted(ByteSize.format(bytes), ByteSize.format(rate));
  }

  private synchronized void report(Duration period, Consumer<String> listener) {
    try {
      while (!isClosed) {
        wait(period.toMillis());
        if (!isClosed) {
          listener.accept(text(bytes(), Duration.ofNanos(System.nanoTime() - startNanos)));
        }
      }
    } catch (InterruptedException _) {
      // The step goes on without reports.
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
