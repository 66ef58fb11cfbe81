package skep.ingress.linux;

import java.util.HashSet;
import java.util.Set;
import skep.ingress.Target;
import skep.ingress.linux.EpollLoop.ReadyHandler;

/// Resets the connections to tasks whose host has died, so that their requests are repeated or
/// fail. TCP alone would retransmit for 15 minutes. Loop thread only.
///
/// A connection is reset if [Target#isGivenUp] is true for its task and its packets are not
/// acknowledged. A task that only drains keeps it, because the kernel acknowledges however slowly
/// the task reads. TCP_USER_TIMEOUT would also end an upload that such a task does not read for a
/// while.
final class DeadTaskCheck {
  private static final long INTERVAL_NANOS = 1_000_000_000L;

  /// Retransmissions or keep-alive probes in a row, which take at least 3 s.
  private static final int MAX_UNACKNOWLEDGED = 4;

  private final EpollLoop loop;
  private Set<ReadyHandler> probed = Set.of();
  private boolean isScheduled;

  record TaskConnection(Target target, int fd) {}

  DeadTaskCheck(EpollLoop loop) {
    this.loop = loop;
  }

  /// After a new table. Repeats while a task that has left has connections.
  void start() {
    if (!isScheduled) {
      checkAll();
    }
  }

  private void checkAll() {
    var probedBefore = probed;
    probed = new HashSet<>();
    isScheduled = false;
    for (var handler : loop.handlers()) {
      var socket = handler.toTask().filter(it -> it.target().isLeaving());
      isScheduled |= socket.isPresent();
      if (socket.isPresent() && socket.get().target().isGivenUp(System.nanoTime())) {
        check(handler, socket.get().fd(), probedBefore.contains(handler));
      }
    }
    if (isScheduled) {
      loop.schedule(INTERVAL_NANOS, this::checkAll);
    }
  }

  private void check(ReadyHandler handler, int fd, boolean wasProbed) {
    var sys = loop.sys();
    if (sys.isReadable(fd)) {
      // A slow client may still be reading the response of a task that has exited.
      if (wasProbed) {
        TaskDialer.keepAlive(sys, fd);
      }
    } else if (sys.unacknowledged(fd) >= MAX_UNACKNOWLEDGED) {
      // The handler then gets the same event as for a reset by the task.
      sys.disconnect(fd);
    } else {
      // A connection that waits for a response has nothing to retransmit. Linux sends a probe
      // whenever the idle time is set to one that has already passed.
      TaskDialer.keepAlive(sys, fd, 1);
      probed.add(handler);
    }
  }
}
