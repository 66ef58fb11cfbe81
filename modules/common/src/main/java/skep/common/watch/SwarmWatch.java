package skep.common.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.common.ApiStream;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.SwarmNews;

/// Watcher that keeps a [SwarmView] up to date, also through a recovery or a restore of the swarm.
/// Without a response it retries after growing pauses. One thread sends the requests, another one
/// calls the listener.
public final class SwarmWatch implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /// Changes within this time are reported together.
  private static final Duration PACE = Duration.ofMillis(95);

  private static final int AT_ONCE = 1000;

  private final SwarmFollower follower;
  private final Consumer<SwarmView> listener;
  private final LinkedBlockingQueue<SwarmNews> news = new LinkedBlockingQueue<>(10_000);
  private final Semaphore wakes = new Semaphore(0);
  private final Thread asking;
  private final Thread telling;

  private SwarmWatch(ApiClient client, boolean isDetailed, Consumer<SwarmView> listener) {
    var timed = client.withTimeout(REQUEST_TIMEOUT);
    this.follower = new SwarmFollower(timed, isDetailed, new Threads(timed));
    this.listener = listener;
    this.asking = Thread.ofPlatform().daemon(true).name("skep-watch").unstarted(this::ask);
    this.telling = Thread.ofPlatform().daemon(true).name("skep-view").unstarted(this::tell);
  }

  /// A watcher that is not started yet.
  ///
  /// @param isDetailed whether to include usage, sizes of volumes and events before the start
  /// @param listener called with each new view, and each second while the daemon is silent; always
  ///   on one thread; may block
  public static SwarmWatch of(ApiClient client, boolean isDetailed, Consumer<SwarmView> listener) {
    return new SwarmWatch(client, isDetailed, listener);
  }

  public void start() {
    asking.start();
    telling.start();
  }

  /// Reads everything again, at once.
  public void refresh() {
    follower.refresh();
  }

  @Override
  public void close() {
    asking.interrupt();
    telling.interrupt();
  }

  /// All objects that users may see, with the revision of the oldest response: changes in between
  /// arrive again, which does no harm.
  public static SwarmObjects objects(ApiClient client) {
    return SwarmFollower.beginObjects(client).apply(Long.MAX_VALUE);
  }

  private void tell() {
    var view = SwarmView.UNKNOWN;
    try {
      while (true) {
        var batch = new ArrayList<SwarmNews>();
        var first = news.poll(SwarmFollower.HEARTBEAT.toMillis(), TimeUnit.MILLISECONDS);
        if (first == null) {
          if (view.isSilent(Instant.now())) {
            listener.accept(view);
          }
          continue;
        }
        batch.add(first);
        news.drainTo(batch, AT_ONCE);
        view = view.after(batch, Instant.now());
        listener.accept(view);
        // The first status follows the first objects at once, and completes the first screen.
        Thread.sleep(view.status().isPresent() ? PACE : Duration.ZERO);
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  private void ask() {
    try (follower) {
      while (true) {
        var _ = wakes.tryAcquire(follower.beat().toMillis(), TimeUnit.MILLISECONDS);
        wakes.drainPermits();
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  private final class Threads implements SwarmFollower.Driver {
    private final ApiClient client;

    Threads(ApiClient client) {
      this.client = client;
    }

    /// Gives up when the watch is closed, because nobody empties the queue then.
    @Override
    public void report(SwarmNews one) throws InterruptedException {
      while (!news.offer(one, 1, TimeUnit.SECONDS) && telling.isAlive()) {
        // The listener is slow.
      }
    }

    @Override
    public void wake() {
      wakes.release();
    }

    @Override
    public Runnable stream(ApiStream request, LineHandler handler) {
      return request.open(client, handler)::close;
    }

    @Override
    public Instant now() {
      return Instant.now();
    }
  }
}
