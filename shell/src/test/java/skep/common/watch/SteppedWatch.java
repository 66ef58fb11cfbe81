package skep.common.watch;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.common.ApiStream;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.SwarmNews;

/// A [SwarmWatch] without threads, whose heartbeats the caller makes.
public final class SteppedWatch implements AutoCloseable {
  private final List<SwarmNews> news = new ArrayList<>();
  private final InstantSource clock;
  private final SwarmFollower follower;
  private SwarmView view = SwarmView.UNKNOWN;

  /// @param streams opens the stream of a path, and returns what closes it
  public SteppedWatch(
      ApiClient client, InstantSource clock, BiFunction<String, LineHandler, Runnable> streams) {
    this.clock = clock;
    this.follower =
        new SwarmFollower(
            client,
            false,
            new SwarmFollower.Driver() {
              @Override
              public void report(SwarmNews one) {
                news.add(one);
              }

              @Override
              public void wake() {}

              @Override
              public Runnable stream(ApiStream request, LineHandler handler) {
                return streams.apply(request.toString(), handler);
              }

              @Override
              public Instant now() {
                return clock.instant();
              }
            });
  }

  /// Returns the view after one more heartbeat.
  public SwarmView beat() {
    try {
      var _ = follower.beat();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    view = view.after(news, clock.instant());
    news.clear();
    return view;
  }

  @Override
  public void close() {
    follower.close();
  }
}
