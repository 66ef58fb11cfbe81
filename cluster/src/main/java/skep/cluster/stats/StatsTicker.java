package skep.cluster.stats;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ThreadFactory;
import skep.cluster.loop.BackgroundJob;

/// Runs a job on a thread of its own: at once, and then at each quarter of a minute. A run that is
/// missed is not made up.
public final class StatsTicker implements AutoCloseable {
  public static final Duration PERIOD = Duration.ofSeconds(15);

  private final Thread thread;
  private volatile boolean isClosed;

  public StatsTicker(ThreadFactory threads, InstantSource clock, BackgroundJob job) {
    thread = threads.newThread(() -> repeat(clock, job));
  }

  public void start() {
    thread.start();
  }

  private void repeat(InstantSource clock, BackgroundJob job) {
    try {
      while (!isClosed) {
        job.run();
        // A little longer, so that the clock has passed the boundary.
        Thread.sleep(PERIOD.toMillis() - Math.floorMod(clock.millis(), PERIOD.toMillis()) + 5);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
  }
}
