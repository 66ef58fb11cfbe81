package skep.bootstrap.ssh;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;

/// Closes a stream after a timeout, unless the deadline itself is closed first.
final class Deadline implements AutoCloseable {
  private final Thread thread;
  private volatile boolean hasPassed;

  Deadline(Closeable stream, Duration timeout) {
    thread =
        Thread.startVirtualThread(() -> {
          try {
            Thread.sleep(timeout);
            hasPassed = true;
            stream.close();
          } catch (InterruptedException | IOException _) {
            // It ended in time, or is broken already.
          }
        });
  }

  boolean hasPassed() {
    return hasPassed;
  }

  @Override
  public void close() {
    if (!hasPassed) {
      thread.interrupt();
    }
  }
}
