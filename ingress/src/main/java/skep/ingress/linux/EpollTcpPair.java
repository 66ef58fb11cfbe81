package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.util.Optional;
import skep.ingress.ConnectRetries;
import skep.ingress.ProxyHeader;
import skep.ingress.Repeatable;
import skep.ingress.ServedPort;
import skep.ingress.Target;

/// A client's connection and the task's: forwards data in both directions until both sides have
/// closed. If either breaks, the other is reset, as without a proxy. If a task closes without
/// answering, the client's request is retried on another task, once, if it is {@link Repeatable} or
/// the client has not sent anything yet. If no task accepts during a planned gap, the client waits
/// among the {@link HeldClients}. Loop thread only.
final class EpollTcpPair implements Attempt.Dialing, HeldClients.HeldClient {
  private final EpollLoop loop;
  private final ServedPort port;
  private final int clientFd;
  private final MemoryBudget.Account account;
  private ConnectRetries retries;
  private Optional<ProxyEnd> client = Optional.empty();
  private Optional<Taken> taken = Optional.empty();
  private Optional<HeldClients.Place> place = Optional.empty();
  private byte[] request = Repeatable.none();
  private boolean hasTraffic;
  private boolean isHandedOn;
  private boolean isClosed;

  /// Accepted by a task.
  private record Taken(Target target, ProxyEnd task) {}

  private EpollTcpPair(EpollLoop loop, ServedPort port, int clientFd) {
    this.loop = loop;
    this.port = port;
    this.clientFd = clientFd;
    this.account = loop.memory().open(this::abort);
    this.retries = new ConnectRetries(port.rotation());
  }

  /// @param clientFd counted in the budget together with a second descriptor for the task's
  ///   connection
  static void begin(EpollLoop loop, ServedPort port, int clientFd) {
    loop.addLoad(1);
    port.rotation()
        .dueProbe(loop.nowNanos())
        .ifPresent(target -> loop.dialer().probe(target, port));
    var pair = new EpollTcpPair(loop, port, clientFd);
    pair.recount();
    pair.dialNext();
  }

  @Override
  public void connected(Target target, int fd, long ticket, int events) {
    if (isClosed) {
      loop.forget(ticket);
      loop.sys().close(fd);
      return;
    }
    stopWaiting();
    port.rotation().answered(target);
    target.accepted();
    var task = new ProxyEnd(this, fd, bytes -> port.carriedOut(target, bytes));
    taken = Optional.of(new Taken(target, task));
    loop.handOver(ticket, task);
    if (port.options().isProxyProtocol() && !introduce(fd)) {
      abort();
      return;
    }
    if (client.isPresent()) {
      task.join(client.get(), ticket);
      var again = request;
      request = Repeatable.none();
      client.get().beginAgain(task, again);
    } else {
      var newcomer = new ProxyEnd(this, clientFd, this::carriedIn);
      client = Optional.of(newcomer);
      task.join(newcomer, ticket);
      newcomer.begin(task);
    }
    if (!isClosed && (events & ~Libc.EPOLLOUT) != 0) {
      task.ready(events);
    }
  }

  @Override
  public void failed(Target target, boolean isTimeout) {
    if (retries.failed(target, isTimeout, loop.nowNanos())) {
      loop.schedule(ConnectRetries.PAUSE.toNanos(), this::dialNext);
    } else {
      dialNext();
    }
  }

  /// A client that has closed only its output cannot be told from one that has given up.
  @Override
  public boolean isStillWanted() {
    return client.filter(ProxyEnd::isEndNear).isEmpty();
  }

  @Override
  public void retry() {
    retries = new ConnectRetries(port.rotation());
    dialNext();
  }

  @Override
  public void giveUp() {
    port.refused();
    abort();
  }

  EpollLoop loop() {
    return loop;
  }

  boolean isClosed() {
    return isClosed;
  }

  /// Returns the task if `side` is the task's end of this pair.
  Optional<Target> taskAt(ProxyEnd side) {
    return taken.filter(by -> side == by.task()).map(by -> by.target());
  }

  /// Updates the memory budget.
  void recount() {
    long pending =
        (client.isPresent() ? client.get().heldBytes() : 0L)
            + (taken.isPresent() ? taken.get().task().heldBytes() : 0);
    var kind = pending > 0 ? MemoryBudget.Kind.BLOCKED : MemoryBudget.Kind.STREAM;
    account.set(
        place.isPresent() ? MemoryBudget.Kind.HELD : kind,
        MemoryBudget.CONNECTION_BYTES + request.length + pending);
  }

  void moved(int bytes) {
    account.moved(bytes);
  }

  /// Called when `bytes` were read from one side into the loop's buffer and will be forwarded.
  void onRead(ProxyEnd from, int bytes) {
    boolean isRequest = !hasTraffic && client.isPresent() && from == client.get();
    hasTraffic = true;
    request = isRequest ? repeatable(bytes) : Repeatable.none();
  }

  /// Tries another task if `side` is a task that closed without answering. False if it is not, or
  /// if the client's request must not be sent twice.
  boolean askElsewhere(ProxyEnd side) {
    if (taken.isEmpty() || side != taken.get().task() || !isRepeatable()) {
      return false;
    }
    isHandedOn = true;
    leaveTask(true);
    client.ifPresent(ProxyEnd::hold);
    retry();
    return true;
  }

  /// `side` cannot be read or written any more.
  void broke(ProxyEnd side) {
    if (!askElsewhere(side)) {
      abort();
    }
  }

  /// Both sides have closed their output.
  void close() {
    release(false);
  }

  /// Resets both connections.
  void abort() {
    release(true);
  }

  private void dialNext() {
    if (isClosed) {
      return;
    }
    while (retries.take()) {
      var next = port.rotation().next();
      if (next.isEmpty()) {
        break;
      }
      switch (loop.dialer().dial(next.get(), port, clientFd, this)) {
        case WAITING -> {
          return;
        }
        case UNREACHABLE -> port.rotation().failed(next.get(), loop.nowNanos());
        case FAILED_HERE -> {}
      }
    }
    if (retries.nextRound(loop.nowNanos())) {
      loop.schedule(ConnectRetries.PAUSE.toNanos(), this::dialNext);
    } else if (place.isPresent()) {
      place.get().waitAgain();
    } else {
      holdOrGiveUp();
    }
  }

  private void holdOrGiveUp() {
    place = loop.held().hold(this, port);
    if (place.isEmpty()) {
      giveUp();
    } else if (client.isEmpty()) {
      var newcomer = new ProxyEnd(this, clientFd, this::carriedIn);
      client = Optional.of(newcomer);
      newcomer.watch();
    }
    recount();
  }

  private void stopWaiting() {
    place.ifPresent(HeldClients.Place::free);
    place = Optional.empty();
  }

  /// Sends the PROXY header to the task. A new socket accepts it completely.
  private boolean introduce(int fd) {
    var sys = loop.sys();
    var address = loop.dialer().scratchAddress();
    if (sys.peerAddress(clientFd, address) < 0) {
      return false;
    }
    var client = new ProxyHeader.End(address.ip(), address.port());
    sys.localAddress(clientFd, address);
    var header = ProxyHeader.of(client, new ProxyHeader.End(address.ip(), address.port()));
    MemorySegment.copy(header, 0, loop.buffer(), JAVA_BYTE, 0, header.length);
    return sys.send(fd, loop.buffer().address(), header.length) == header.length;
  }

  private boolean isRepeatable() {
    return hasTraffic
        ? request.length > 0
        : !isHandedOn && client.isPresent() && !client.get().isEnded();
  }

  /// The client's first bytes, if they may be sent twice.
  private byte[] repeatable(int bytes) {
    var piece = loop.buffer().asSlice(0, bytes).toArray(JAVA_BYTE);
    return Repeatable.beginsWith(piece) ? piece : Repeatable.none();
  }

  private void carriedIn(long bytes) {
    taken.ifPresent(by -> port.carriedIn(by.target(), bytes));
  }

  private void leaveTask(boolean isReset) {
    taken.ifPresent(by -> {
      by.task().release(isReset);
      by.target().closed();
    });
    taken = Optional.empty();
  }

  private void release(boolean isReset) {
    if (isClosed) {
      return;
    }
    isClosed = true;
    stopWaiting();
    account.close();
    if (client.isPresent()) {
      client.get().release(isReset);
    } else {
      loop.sys().resetOnClose(clientFd);
      loop.sys().close(clientFd);
    }
    leaveTask(isReset);
    port.closed();
    loop.budget().give(2);
    loop.addLoad(-1);
  }
}
