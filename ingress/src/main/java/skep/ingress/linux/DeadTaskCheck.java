package skep.ingress.linux;

/// Resets the connections to tasks whose host has died, so that their requests are repeated or
/// fail. TCP alone would retransmit for 15 minutes. Loop thread only.
///
/// A connection is reset if its task has left the table and its packets are not acknowledged. A
/// task that only drains is safe, because its host's kernel acknowledges however slow the task is.
/// TCP_USER_TIMEOUT would also end an upload that such a task does not read for a while.
final class DeadTaskCheck {
  private static final int INTERVAL_SECONDS = 1;
  private static final long INTERVAL_NANOS = INTERVAL_SECONDS * 1_000_000_000L;

  /// Retransmissions or keep-alive probes in a row, which take at least 3 s.
  private static final int MAX_UNACKNOWLEDGED = 4;

  private final EpollLoop loop;
  private boolean isScheduled;

  DeadTaskCheck(EpollLoop loop) {
    this.loop = loop;
  }

  /// After a new table. Checks again and again while a task that has left has connections.
  void start() {
    if (!isScheduled) {
      checkAll();
    }
  }

  private void checkAll() {
    var sockets =
        loop.handlers().stream()
            .flatMapToInt(handler -> handler.socketToLeavingTask().stream())
            .toArray();
    isScheduled = sockets.length > 0;
    if (isScheduled) {
      loop.schedule(INTERVAL_NANOS, this::checkAll);
    }
    for (int fd : sockets) {
      check(fd);
    }
  }

  private void check(int fd) {
    var sys = loop.sys();
    if (sys.isReadable(fd)) {
      // A slow client may still be reading the response of a task that has exited.
      TaskDialer.keepAlive(sys, fd);
    } else if (sys.unacknowledged(fd) >= MAX_UNACKNOWLEDGED) {
      // The connection's handler then gets the same event as for a reset by the task.
      sys.disconnect(fd);
    } else {
      // A connection that waits for a response has nothing to retransmit.
      TaskDialer.keepAlive(sys, fd, INTERVAL_SECONDS, INTERVAL_SECONDS);
    }
  }
}
