package skep.ingress.linux;

import java.util.concurrent.atomic.AtomicInteger;
import skep.ingress.HoldWindow;

/// Limits the clients that wait for tasks on this node, so that they leave files to other routes.
/// One port or route may have a quarter of them. Any thread may call it.
final class HoldLimit {
  private static final int NODE_MAX = 4096;

  private final int nodeMax;
  private final AtomicInteger waiting = new AtomicInteger();

  HoldLimit(FileBudget files) {
    // A TCP connection has reserved two files.
    this.nodeMax = Math.min(NODE_MAX, files.quarter() / 2);
  }

  /// Takes a place, which {@link #give} frees; false if there is none.
  boolean take(HoldWindow window) {
    int ofRoute = window.waiting().incrementAndGet();
    if (waiting.incrementAndGet() <= nodeMax && ofRoute <= nodeMax / 4) {
      return true;
    }
    give(window);
    return false;
  }

  void give(HoldWindow window) {
    window.waiting().decrementAndGet();
    waiting.decrementAndGet();
  }
}
