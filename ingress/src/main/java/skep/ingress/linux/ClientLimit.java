package skep.ingress.linux;

import java.lang.System.Logger.Level;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Limit of the connections that one client address may have to the ports of HTTP routes, so that a
/// single host cannot take all files of a node. Any thread may call it.
final class ClientLimit {
  private static final System.Logger LOG = System.getLogger(ClientLimit.class.getName());

  /// A flood must not fill the log as well.
  private static final long SILENT_NANOS = 60_000_000_000L;

  private final int max;
  private final ConcurrentHashMap<String, Integer> open = new ConcurrentHashMap<>();
  private final AtomicLong loggedNanos = new AtomicLong(System.nanoTime() - SILENT_NANOS);

  ClientLimit(int max) {
    this.max = max;
  }

  /// Whether `address` may have one more connection, which {@link #closed} ends.
  boolean admits(String address) {
    if (open.merge(address, 1, Integer::sum) <= max) {
      return true;
    }
    closed(address);
    long now = System.nanoTime();
    long logged = loggedNanos.get();
    if (now - logged >= SILENT_NANOS && loggedNanos.compareAndSet(logged, now)) {
      LOG.log(
          Level.WARNING,
          () ->
              "closed a connection of %s to the HTTP routes: an address may have %d at once; for more, raise LimitNOFILE of the daemon"
                  .formatted(address, max));
    }
    return false;
  }

  boolean isReachedBy(String address) {
    return open.getOrDefault(address, 0) >= max;
  }

  void closed(String address) {
    if (open.merge(address, -1, Integer::sum) == 0) {
      open.remove(address, 0); // unless another connection has come meanwhile
    }
  }
}
