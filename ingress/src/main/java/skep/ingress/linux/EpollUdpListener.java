package skep.ingress.linux;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.linux.EpollDataPath.EpollListener;
import skep.ingress.linux.EpollLoop.ReadyHandler;
import skep.ingress.linux.Syscalls.Errno;

/// A published UDP port. A client keeps its task as long as either sends something now and then,
/// the task is in the table, and its socket reports no error. Uses one loop.
final class EpollUdpListener implements EpollListener, ReadyHandler {
  private static final int DATAGRAMS_PER_TURN = 64;

  private final EpollLoop loop;
  private final ServedPort port;
  private final int fd;
  private final ListeningSockets listening;
  private final long idleNanos;
  private final Map<Datagrams.Client, Session> sessions = new HashMap<>();
  private long ticket = -1;
  private boolean isClosed;
  private boolean isSweeping;

  /// @param fd a bound socket that reports the local address of each datagram
  EpollUdpListener(
      EpollLoop loop, ServedPort port, int fd, ListeningSockets listening, long idleNanos) {
    this.listening = listening;
    this.loop = loop;
    this.port = port;
    this.fd = fd;
    this.idleNanos = idleNanos;
  }

  @Override
  public void open() {
    loop.enqueue(() -> ticket = loop.watch(fd, Libc.EPOLLIN, this));
  }

  @Override
  public void close() {
    loop.enqueue(this::cut);
  }

  @Override
  public void cut() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    List.copyOf(sessions.values()).forEach(Session::cut);
    if (ticket >= 0) {
      loop.unwatch(fd, ticket); // another proxy may keep the socket open
    }
    listening.close(fd, loop.sys());
    loop.budget().give(1);
  }

  @Override
  public void ready(int events) {
    for (int i = 0; i < DATAGRAMS_PER_TURN; i++) {
      long bytes = loop.datagrams().receive(fd);
      if (bytes < 0) {
        return;
      }
      pass(loop.datagrams().sender(), bytes);
    }
  }

  /// A datagram that a socket refused is sent once more, to the next task.
  private void pass(Datagrams.Client client, long bytes) {
    for (int attempt = 0; attempt < 2; attempt++) {
      var session = session(client);
      if (session.isEmpty()) {
        port.refused();
        return;
      }
      if (session.get().send(bytes)) {
        return;
      }
    }
  }

  private Optional<Session> session(Datagrams.Client client) {
    var known = sessions.get(client);
    if (known != null && !known.target.isLeaving()) {
      return Optional.of(known);
    }
    if (known != null) {
      known.cut();
    }
    // A silent UDP task cannot be distinguished from a dead one, so it is tried again after its
    // time.
    port.rotation().dueProbe(loop.nowNanos()).ifPresent(port.rotation()::answered);
    var session = port.rotation().next().map(target -> opened(client, target));
    session.ifPresent(opened -> sessions.put(client, opened));
    sweepLater();
    return session;
  }

  private @Nullable Session opened(Datagrams.Client client, Target target) {
    if (!loop.budget().take(1)) {
      return null;
    }
    var shown =
        Optional.of(client)
            .filter(_ -> TaskSockets.showsClients(target, port))
            .map(Datagrams.Client::end);
    int upstream = loop.dialer().sockets().connect(target, Libc.SOCK_DGRAM, shown);
    var session = new Session(client, target, upstream);
    if (upstream >= 0 && session.begin()) {
      return session;
    }
    if (upstream >= 0) {
      loop.sys().close(upstream);
    }
    loop.budget().give(1);
    return null;
  }

  private void sweepLater() {
    if (!isSweeping && !sessions.isEmpty()) {
      isSweeping = true;
      loop.schedule(idleNanos / 4, this::sweep);
    }
  }

  private void sweep() {
    isSweeping = false;
    var idle = new ArrayList<Session>();
    for (var session : sessions.values()) {
      if (loop.nowNanos() - session.usedNanos >= idleNanos) {
        idle.add(session);
      }
    }
    idle.forEach(Session::cut);
    sweepLater();
  }

  /// A client with its task.
  private final class Session implements ReadyHandler {
    private final Datagrams.Client client;
    private final Target target;
    private final int upstream;
    private final MemoryBudget.Account account = loop.memory().open(this::cut);
    private long sessionTicket = -1;
    private long usedNanos = loop.nowNanos();

    Session(Datagrams.Client client, Target target, int upstream) {
      this.client = client;
      this.target = target;
      this.upstream = upstream;
    }

    boolean begin() {
      sessionTicket = loop.watch(upstream, Libc.EPOLLIN, this);
      if (sessionTicket < 0) {
        return false;
      }
      account.set(MemoryBudget.Kind.UDP, MemoryBudget.CONNECTION_BYTES);
      port.accepted();
      target.accepted();
      return true;
    }

    /// Sends the loop's buffer; false if the task's socket reported an error.
    boolean send(long bytes) {
      used();
      long sent = loop.sys().send(upstream, loop.buffer().address(), bytes);
      if (sent < 0 && sent != Errno.EAGAIN) {
        fail();
        return false;
      }
      port.carriedIn(target, Math.max(sent, 0));
      return true;
    }

    @Override
    public void ready(int events) {
      for (int i = 0; i < DATAGRAMS_PER_TURN; i++) {
        long bytes = loop.sys().receive(upstream, loop.buffer().address(), EpollLoop.BUFFER_BYTES);
        if (bytes == Errno.EAGAIN) {
          return;
        }
        if (bytes < 0) {
          fail();
          return;
        }
        used();
        loop.datagrams().reply(fd, client, bytes);
        port.carriedOut(target, bytes);
      }
    }

    /// Any datagram is progress: games and voice send small ones.
    private void used() {
      usedNanos = loop.nowNanos();
      account.moved(MemoryBudget.PROGRESS_BYTES);
    }

    private void fail() {
      port.rotation().failed(target, loop.nowNanos());
      cut();
    }

    @Override
    public void cut() {
      sessions.remove(client, this);
      account.close();
      loop.forget(sessionTicket);
      loop.sys().close(upstream);
      loop.budget().give(1);
      target.closed();
      port.closed();
    }
  }
}
