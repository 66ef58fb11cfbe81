package skep.ingress.linux;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Limit of the data path's open files, a share of RLIMIT_NOFILE. Even with too many connections,
/// the node must be able to reach its engine and its manager. Any thread may call it.
final class FileBudget {
  private static final int MIN_RESERVE = 64;
  private static final int MAX_RESERVE = 1024;

  private final long limit;
  private final int total;
  private final AtomicInteger free;
  private final AtomicLong refusals = new AtomicLong();

  /// @param limit RLIMIT_NOFILE of the process
  FileBudget(long limit) {
    this.limit = limit;
    long reserve = Math.clamp(limit / 4, MIN_RESERVE, MAX_RESERVE);
    this.total = Math.clamp(limit - reserve, 0, 1 << 24);
    this.free = new AtomicInteger(total);
  }

  /// Reserves `count` files if possible.
  boolean take(int count) {
    if (free.addAndGet(-count) >= 0) {
      return true;
    }
    free.addAndGet(count);
    refusals.incrementAndGet();
    return false;
  }

  /// The same for optional files, which may not use the last eighth.
  boolean takeSpare(int count) {
    return free.get() > total / 8 && take(count);
  }

  /// Whether stalled connections should make room for new ones.
  boolean isShort() {
    return free.get() < total / 16;
  }

  /// The most connections that one client address may have if nothing else is set.
  int quarter() {
    return Math.max(1, total / 4);
  }

  void give(int count) {
    free.addAndGet(count);
  }

  /// Number of refusals so far.
  long refusals() {
    return refusals.get();
  }

  @Override
  public String toString() {
    return "RLIMIT_NOFILE is %d, which is enough for %d connections; raise LimitNOFILE of the daemon"
        .formatted(limit, total / 2);
  }
}
