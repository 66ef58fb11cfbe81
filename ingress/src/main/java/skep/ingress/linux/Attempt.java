package skep.ingress.linux;

import org.jspecify.annotations.Nullable;
import skep.ingress.Target;
import skep.ingress.linux.EpollLoop.ReadyHandler;

/// A connection attempt to a task. Loop thread only.
final class Attempt implements ReadyHandler {
  @Nullable Attempt before;
  @Nullable Attempt after;
  long deadlineNanos;
  boolean isPostponed;

  private final EpollLoop loop;
  private final Target target;
  private final int fd;
  private final Dialing dialing;
  private long ticket;

  /// Receives the result of an attempt. Exactly one method is called, once.
  interface Dialing {
    /// @param ticket of the descriptor, for {@link EpollLoop#handOver}
    /// @param events that were reported for it
    void connected(Target target, int fd, long ticket, int events);

    void failed(Target target, boolean isTimeout);
  }

  Attempt(EpollLoop loop, Target target, int fd, Dialing dialing) {
    this.loop = loop;
    this.target = target;
    this.fd = fd;
    this.dialing = dialing;
  }

  /// False if the loop cannot watch it.
  boolean begin(int interest) {
    ticket = loop.watch(fd, interest, this);
    if (ticket < 0) {
      return false;
    }
    loop.attempts().add(this);
    return true;
  }

  void expire() {
    cut();
    dialing.failed(target, true);
  }

  @Override
  public void ready(int events) {
    if ((events & (Libc.EPOLLERR | Libc.EPOLLHUP)) != 0 && loop.sys().pendingError(fd) < 0) {
      cut();
      dialing.failed(target, false);
      return;
    }
    loop.attempts().remove(this);
    dialing.connected(target, fd, ticket, events);
  }

  @Override
  public void cut() {
    loop.attempts().remove(this);
    loop.forget(ticket);
    loop.sys().close(fd);
  }
}
