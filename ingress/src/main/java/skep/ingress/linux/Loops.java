package skep.ingress.linux;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import skep.ingress.DataPath.DataPathSettings;

/// The loops of a data path, one for each processor up to a limit. A connection stays on one loop,
/// chosen by the number of connections.
final class Loops {
  private static final int MAX_LOOPS = 8;

  /// A loop passes a new connection to another one only if it has this many more, plus a quarter of
  /// its own: that costs a wake-up, and short connections do not matter.
  private static final int SLACK = 8;

  private static final int SETTLE_TIMEOUT_SECONDS = 5;

  private final List<EpollLoop> loops;

  Loops(FileBudget budget, long memoryBytes, DataPathSettings settings) {
    int count = Math.clamp(Runtime.getRuntime().availableProcessors(), 1, MAX_LOOPS);
    var holdLimit = new HoldLimit(budget);
    var opened = new ArrayList<EpollLoop>();
    for (int i = 0; i < count; i++) {
      opened.add(new EpollLoop(i, budget, holdLimit, memoryBytes / count, settings));
    }
    loops = List.copyOf(opened);
    loops.forEach(EpollLoop::start);
  }

  List<EpollLoop> all() {
    return loops;
  }

  /// Always the same loop for a number.
  EpollLoop of(int number) {
    return loops.get(number % loops.size());
  }

  /// The loop for a connection that was accepted on `here`.
  EpollLoop home(EpollLoop here) {
    var lightest = here;
    for (var loop : loops) {
      if (loop.load() < lightest.load()) {
        lightest = loop;
      }
    }
    int own = here.load();
    return lightest.load() + SLACK + own / 4 < own ? lightest : here;
  }

  /// Waits until all loops have finished their earlier tasks.
  void settle() {
    var done = new CountDownLatch(loops.size());
    loops.forEach(loop -> loop.execute(done::countDown));
    try {
      if (!done.await(SETTLE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("an ingress loop does not turn");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void close() {
    loops.forEach(EpollLoop::close);
  }
}
