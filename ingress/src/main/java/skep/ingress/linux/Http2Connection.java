package skep.ingress.linux;

import java.lang.System.Logger.Level;
import skep.ingress.http2.Http2Session;
import skep.ingress.http2.Http2Stream;
import skep.ingress.http2.Http2Violation;

/// A connection that speaks HTTP/2, to a client or a task. Each of its streams is an {@link
/// Http2ByteStream}. Loop thread only.
abstract class Http2Connection extends HttpEnd {
  private static final System.Logger LOG = System.getLogger(Http2Connection.class.getName());

  /// For the other side, which may still send when it is told why the connection ends. Closing at
  /// once would reset the connection and take the reason from it.
  private static final long LAST_BYTES_NANOS = 2_000_000_000L;

  /// How often all streams may run before other connections get their turn.
  private static final int TURNS = 16;

  final Http2Session session;
  private long deadlineNanos;
  private boolean isBegun;
  private boolean isServing;
  private boolean isWaitingAgain;
  private boolean isOver;
  private boolean isOutputEnded;

  /// Takes over a connection whose first bytes were read already.
  Http2Connection(HttpEnd before) {
    super(before);
    this.session = Http2Session.server(http.heads());
    http.add(this);
  }

  /// For a new connection to a task.
  Http2Connection(HttpLoop http, ClientStream stream) {
    super(http, stream);
    this.session = Http2Session.client(http.heads());
    http.add(this);
  }

  /// The other side has begun a stream.
  abstract void opened(Http2Stream stream);

  /// How long the connection is kept without streams.
  abstract long idleNanos();

  /// Whether the connection is kept beyond that, because the other side has paused reading.
  boolean isPaused() {
    return false;
  }

  /// Who is on the other side, for the log.
  abstract String peer();

  /// A stream has read or written something, so the idle time starts again.
  void soon() {
    if (!isOver) {
      deadlineNanos = 0;
    }
    if (!isServing && !isWaitingAgain && !isClosed()) {
      isWaitingAgain = true;
      loop.again(this::nextTurn);
    }
  }

  private void nextTurn() {
    isWaitingAgain = false;
    if (!isClosed()) {
      resume();
    }
  }

  @Override
  void resume() {
    if (!flush()) {
      broken(false);
      return;
    }
    session.setMemoryTight(loop.memory().isTight());
    try {
      for (int turn = 0; !isOver && !isClosed(); turn++) {
        boolean isMore = read();
        if (!serve() && !isMore) {
          break;
        }
        // One read can bring many large heads, and the loop evicts only after this call.
        if (turn == TURNS || loop.memory().isExceeded()) {
          soon();
          break;
        }
      }
    } catch (Http2Violation violation) {
      LOG.log(
          Level.WARNING,
          () -> "closed the HTTP/2 connection of " + peer() + ": " + violation.getMessage());
      session.fail(violation);
      serve();
      isOver = true;
      deadlineNanos = 0;
    }
    recount();
    if (isOver && !isClosed()) {
      finish();
    } else if (session.isLeaving() && session.isIdle() && isDrained()) {
      end(false);
    }
  }

  /// @return whether something was received
  private boolean read() throws Http2Violation {
    if (!isBegun) {
      isBegun = true;
      used(session.receive(in, inFrom, inTo, loop.nowNanos()));
      return true;
    }
    int bytes = receive(EpollLoop.BUFFER_BYTES);
    if (bytes < 0 || isEnded()) {
      end(bytes < 0);
      return false;
    }
    if (bytes == 0) {
      return false;
    }
    loop.bytes().get(0, http.scratch, 0, bytes);
    if (unused() == 0) {
      int used = session.receive(http.scratch, 0, bytes, loop.nowNanos());
      keep(http.scratch, used, bytes);
    } else {
      keep(http.scratch, 0, bytes);
      used(session.receive(in, inFrom, inTo, loop.nowNanos()));
    }
    return true;
  }

  /// Resumes the streams, and sends what they have written.
  ///
  /// @return whether one of them can make more progress
  private boolean serve() {
    tellStreams();
    int length = session.unsentLength();
    if (length == 0 || isClosed() || !isDrained()) {
      return false;
    }
    if (!send(session.unsent(), 0, length)) {
      broken(false);
      return false;
    }
    session.sent();
    return isDrained();
  }

  /// Passes on what was received before the connection broke.
  final void readRest() {
    expectMore();
    try {
      while (!isOver && !isClosed() && read()) {
        tellStreams();
      }
    } catch (Http2Violation violation) {
      session.fail(violation);
    }
  }

  private void tellStreams() {
    isServing = true;
    for (var next = session.next(); next.isPresent(); next = session.next()) {
      tell(next.get());
    }
    isServing = false;
  }

  private void tell(Http2Stream changed) {
    var listener = changed.listener();
    if (listener != null) {
      listener.run();
    } else if (changed.isBroken()) {
      changed.close();
    } else {
      opened(changed);
    }
  }

  @Override
  long heldBytes() {
    return session.ownBytes();
  }

  @Override
  void evict() {
    if (session.isIdle() && isDrained()) {
      leaveNow();
    } else {
      end(true);
    }
  }

  /// Waits for the client to read why its connection ends.
  private void finish() {
    if (deadlineNanos == 0) {
      deadlineNanos = loop.nowNanos() + LAST_BYTES_NANOS;
    }
    if (isDrained() && !isOutputEnded) {
      isOutputEnded = true;
      stream.shutdownOutput();
    }
    int bytes = 1;
    while (bytes > 0) {
      bytes = receive(EpollLoop.BUFFER_BYTES);
    }
    if (bytes < 0 || isEnded()) {
      end(false);
    }
  }

  @Override
  void checkTimeouts(long now) {
    if (isOver || session.isIdle()) {
      session.trim();
      recount();
      boolean isDue = now - deadlineNanos > 0;
      if (deadlineNanos == 0 || (isDue && !isOver && isPaused())) {
        deadlineNanos = now + idleNanos();
      } else if (isDue) {
        leaveNow();
      }
    } else {
      deadlineNanos = 0;
    }
  }

  @Override
  void leave() {
    session.leave();
    soon();
  }

  /// Tells the other side to open a new connection for its next requests, and ends this one.
  private void leaveNow() {
    session.leave();
    serve();
    end(false);
  }

  @Override
  void broken(boolean isReadToEnd) {
    end(true);
  }

  /// The node stops.
  @Override
  public void cut() {
    leaveNow();
  }

  void end(boolean isReset) {
    if (isClosed()) {
      return;
    }
    release(isReset);
    http.remove(this);
    session.broken();
    tellStreams();
  }
}
