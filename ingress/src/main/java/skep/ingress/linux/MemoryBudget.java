package skep.ingress.linux;

import java.util.EnumMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// One loop's share of the memory for connections of all protocols. Each connection has an {@link
/// Account} with the bytes that it holds. When the sum is over the limit, the loop closes the
/// slowest connection of the {@link Kind} that holds the most, so a flood of one kind displaces
/// only its own kind, and long pauses. The reasons are in docs/design/ingress-process.md. Loop
/// thread only.
final class MemoryBudget {
  /// The objects of one connection, without buffers.
  static final int CONNECTION_BYTES = 1024;

  /// Data that counts as progress. A byte now and then does not keep a connection.
  static final int PROGRESS_BYTES = 4 * 1024;

  /// What is read at once while memory is tight, and so what a slow reader holds.
  private static final int TIGHT_READ_BYTES = 8 * 1024;

  private static final long STALLED_NANOS = 1_000_000_000;

  /// A connection that is blocked for longer is kept only while nothing is short.
  private static final long PAUSED_NANOS = 60_000_000_000L;

  /// What a connection waits for.
  enum Kind {
    /// The client has to finish a TLS handshake or a request head, or to begin its next request.
    AWAITING_REQUEST,
    /// The other side has to accept data that waits here.
    BLOCKED,
    /// A request is with a task, or its response flows.
    EXCHANGE,
    /// A task has to become ready, see {@link HeldClients}.
    HELD,
    /// Both sides may be quiet for hours: plain TCP, a WebSocket, an event stream, gRPC.
    STREAM,
    UDP
  }

  private final long limit;
  private final LongSupplier clock;
  private final EnumMap<Kind, Queue> queues = new EnumMap<>(Kind.class);
  long used;

  /// The accounts of one kind, from the one whose last progress is the oldest.
  private static final class Queue {
    @Nullable Account first;
    @Nullable Account last;
    long bytes;
  }

  /// @param clock in nanoseconds
  MemoryBudget(long limit, LongSupplier clock) {
    this.limit = limit;
    this.clock = clock;
  }

  private Queue queue(Kind kind) {
    return queues.computeIfAbsent(kind, _ -> new Queue());
  }

  /// The budget of all loops together. The other half of the heap is for tables, certificates and
  /// garbage.
  static long ofProcess() {
    return Runtime.getRuntime().maxMemory() / 2;
  }

  /// @param evict closes the connection
  Account open(Runnable evict) {
    return new Account(evict);
  }

  /// Takes memory for the rest of the loop's life, unless that would make it tight.
  boolean reserve(long bytes) {
    used += bytes;
    boolean fits = !isTight();
    used -= fits ? 0 : bytes;
    return fits;
  }

  boolean isExceeded() {
    return used > limit;
  }

  /// Whether connections should buffer less, so that more of them fit.
  boolean isTight() {
    return used > limit / 4;
  }

  /// Whether new connections should get small socket buffers, which slow readers fill too.
  boolean hasManySlowReaders() {
    return queue(Kind.BLOCKED).bytes > limit / 16;
  }

  /// How much to read at once for a receiver that may not take it.
  int readSize() {
    return isTight() ? TIGHT_READ_BYTES : EpollLoop.BUFFER_BYTES;
  }

  /// Closes the connection with the longest pause, if that is over a minute.
  ///
  /// @return whether there was one
  boolean evictPaused() {
    return evictStalled(Kind.BLOCKED, PAUSED_NANOS);
  }

  /// Closes a paused connection, or else the slowest one of the kind that holds the most.
  void evictSlowest() {
    if (evictPaused()) {
      return;
    }
    var largest = queue(Kind.AWAITING_REQUEST);
    for (var queue : queues.values()) {
      largest = queue.bytes > largest.bytes ? queue : largest;
    }
    if (largest.first != null) {
      largest.first.evict();
    }
  }

  /// Frees a file descriptor, if a connection has kept this node waiting for a second or more.
  void evictStalled() {
    if (!evictPaused() && !evictStalled(Kind.AWAITING_REQUEST, STALLED_NANOS)) {
      evictStalled(Kind.BLOCKED, STALLED_NANOS);
    }
  }

  private boolean evictStalled(Kind kind, long nanos) {
    var slowest = queue(kind).first;
    if (slowest == null || clock.getAsLong() - slowest.sinceNanos < nanos) {
      return false;
    }
    slowest.evict();
    return true;
  }

  /// What one connection holds. Its owner states totals, not differences, so an error in counting
  /// cannot add up.
  final class Account {
    private final Runnable onEviction;
    private @Nullable Queue queue;
    private @Nullable Account before;
    private @Nullable Account after;
    private long bytes;
    private long moved;
    private long sinceNanos;
    private boolean isClosed;

    private Account(Runnable onEviction) {
      this.onEviction = onEviction;
    }

    /// A change of the kind counts as progress. Without effect after {@link #close}.
    void set(Kind kind, long held) {
      if (isClosed) {
        return;
      }
      var wanted = queue(kind);
      if (queue != wanted) {
        unlink();
        append(wanted);
      }
      wanted.bytes += held - bytes;
      used += held - bytes;
      bytes = held;
    }

    /// The connection has received or sent data.
    void moved(long more) {
      moved += more;
      var own = queue;
      if (moved >= PROGRESS_BYTES && own != null) {
        unlink();
        append(own);
      }
    }

    void close() {
      isClosed = true;
      unlink();
      used -= bytes;
      bytes = 0;
    }

    private void evict() {
      close();
      onEviction.run();
    }

    private void append(Queue to) {
      queue = to;
      before = to.last;
      if (before == null) {
        to.first = this;
      } else {
        before.after = this;
      }
      to.last = this;
      to.bytes += bytes;
      moved = 0;
      sinceNanos = clock.getAsLong();
    }

    private void unlink() {
      var from = queue;
      if (from == null) {
        return;
      }
      if (before == null) {
        from.first = after;
      } else {
        before.after = after;
      }
      if (after == null) {
        from.last = before;
      } else {
        after.before = before;
      }
      from.bytes -= bytes;
      queue = null;
      before = null;
      after = null;
    }
  }
}
