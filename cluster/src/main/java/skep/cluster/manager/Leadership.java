package skep.cluster.manager;

import java.time.Duration;
import java.util.function.Consumer;
import skep.cluster.loop.EventLoop;
import skep.core.store.ClusterState;

/// State of this manager's leadership: whether it leads and is up to date. A new leader first gets
/// every change acknowledged before its election, by a read barrier that it requests until one
/// succeeds. Only on the loop, except for {@link #isReady}.
final class Leadership {
  private static final Duration BARRIER_RETRY = Duration.ofMillis(200);

  private final EventLoop loop;
  private final Store store;
  private final Consumer<ClusterState> onReady;

  /// Number of lost leaderships. A response from an earlier term of leadership is ignored.
  private int reign;

  private boolean isHeld;
  private volatile boolean isReady;

  /// @param onReady receives the state after each read barrier, once {@link #isReady} is true
  Leadership(EventLoop loop, Store store, Consumer<ClusterState> onReady) {
    this.loop = loop;
    this.store = store;
    this.onReady = onReady;
  }

  boolean isHeld() {
    return isHeld;
  }

  /// Whether this manager leads and has every change acknowledged before it did.
  boolean isReady() {
    return isReady;
  }

  void begin() {
    isHeld = true;
    catchUp();
  }

  void end() {
    isHeld = false;
    isReady = false;
    reign++;
  }

  /// Requests a new read barrier, because it is unclear what the log contains.
  void catchUpAgain() {
    isReady = false;
    if (isHeld) {
      catchUpLater();
    }
  }

  private void catchUp() {
    int asked = reign;
    var _ =
        store
            .readBarrier()
            .whenComplete((state, failure) ->
                loop.execute(() -> {
                  if (!isHeld || isReady || asked != reign) {
                    return;
                  }
                  if (failure != null) {
                    catchUpLater();
                    return;
                  }
                  isReady = true;
                  onReady.accept(state);
                }));
  }

  private void catchUpLater() {
    int asked = reign;
    loop.schedule(
        BARRIER_RETRY,
        () -> {
          if (isHeld && asked == reign) {
            catchUp();
          }
        });
  }
}
