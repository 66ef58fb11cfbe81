package skep.ingress.linux;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import skep.ingress.AccessLine;
import skep.ingress.RequestLog.OpenRequest;
import skep.ingress.ServedRoute;
import skep.ingress.http.BadMessage;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.MessageBody;
import skep.ingress.http.OwnResponse;
import skep.ingress.http.ProxyProtocol;
import skep.ingress.http.RequestOrigin;
import skep.ingress.http.Routing;
import skep.ingress.http2.Http2Session;
import skep.model.RouteSpec;

/// The server side of a client's HTTP/1 connection, or of one HTTP/2 stream. It reads one request
/// head after the other, asks {@link Routing} what to do with it, and either responds itself or
/// starts an {@link Exchange}. It owns the timeouts and the end of the connection. Loop thread
/// only.
final class ServerConnection extends HttpEnd {
  private static final long HEAD_NANOS = 10_000_000_000L;

  /// For a client that is still sending when its response is complete. Closing at once would reset
  /// the connection and take the response from it.
  private static final long LINGER_NANOS = 2_000_000_000L;

  /// Bytes moved before other connections get their turn.
  private static final int TURN_BYTES = 1024 * 1024;

  /// Pipelined bytes that are read during an exchange, to find a `close_notify` behind them.
  private static final int READ_AHEAD_BYTES = 4 * 1024;

  private enum State {
    /// The peer is a load balancer, which may first send a PROXY protocol header.
    PROXY_HEADER,
    /// Waits for a request, or for the rest of its head.
    HEAD,
    /// A request is with a task, or on its way.
    EXCHANGE,
    /// The last response is being sent.
    LAST,
    /// The response was sent, and the client may still be sending or reading.
    LINGERING
  }

  /// The log entry and the body of the current request.
  final OpenRequest logged;

  final MessageBody requestBody = new MessageBody();

  /// The other end of the socket, or the client that a PROXY protocol header has named.
  private RequestOrigin peer;

  /// The route of the current request, and whether its client uses HTTPS.
  private @Nullable RouteSpec route;

  private boolean isSecure;
  private State state = State.HEAD;
  private @Nullable Exchange exchange;
  private long deadlineNanos;
  private int seen;
  private boolean isResumeQueued;
  private boolean isHeadRequest;
  private boolean isLast;

  private ServerConnection(HttpLoop http, ClientStream stream, RequestOrigin peer) {
    super(http, stream);
    this.peer = peer;
    this.logged = http.routes().requests().open();
    logged.from(peer.address());
  }

  /// Serves a socket that was just accepted.
  ///
  /// @param stream counted in the budget with one descriptor
  static void accept(HttpLoop http, ClientStream stream, boolean isTls) {
    var loop = http.loop();
    var scratch = loop.dialer().scratchAddress();
    var address = loop.sys().peerAddress(stream.fd(), scratch) < 0 ? "" : scratch.host();
    var connection = new ServerConnection(http, stream, new RequestOrigin(address, isTls));
    if (http.routes().routing().clients().maySendProxyProtocol(address)) {
      connection.state = State.PROXY_HEADER;
    } else if (!connection.count()) {
      connection.release(true);
      return;
    }
    connection.start();
    if (!connection.isClosed() && !connection.watch()) {
      connection.abort();
    }
  }

  /// For a stream whose owner reports its events.
  static ServerConnection begin(HttpLoop http, ClientStream stream, RequestOrigin peer) {
    var connection = new ServerConnection(http, stream, peer);
    connection.start();
    return connection;
  }

  private void start() {
    deadlineNanos = loop.nowNanos() + HEAD_NANOS;
    http.add(this);
    // Usually the client sends first. Epoll reports whatever arrived in between.
    expectMore();
    resume();
  }

  /// Counts the connection for its address; false if that has too many. A trusted proxy brings
  /// those of all clients.
  private boolean count() {
    var address = peer.address();
    if (address.isEmpty() || http.routes().routing().clients().isTrusted(address)) {
      return true;
    }
    counted = http.limit().admits(address) ? address : "";
    return !counted.isEmpty();
  }

  @Override
  void checkTimeouts(long now) {
    boolean isDue = deadlineNanos != 0 && now - deadlineNanos > 0;
    if (exchange != null) {
      var limit = idleLimit(exchange);
      if (isDue || (limit != null && isIdleFor(limit))) {
        abort();
      } else if (limit == null) {
        restartIdleTime();
      }
    } else if (isDue) {
      timeOut(now);
    }
  }

  /// How long an exchange may move no data; null while only the task is waited for. The end of the
  /// client's input may be a half-close, so it starts a limit and does not end the exchange.
  private @Nullable Duration idleLimit(Exchange running) {
    if (!isDrained() || running.isPaused()) {
      return http.pauseLimit(peer.address());
    }
    if (!isEndNear()) {
      return null;
    }
    return running.isResponding() && !running.isTunnel()
        ? http.timeouts.halfClosedStream()
        : http.timeouts.halfClosedWait();
  }

  /// The deadline has passed outside an exchange. The client may have paused near the end of its
  /// last response.
  private void timeOut(long now) {
    if (hasUndelivered()) {
      deadlineNanos = now + http.timeouts.keepAlive().toNanos();
      if (isIdleFor(http.pauseLimit(peer.address()))) {
        abort();
      }
    } else if (state == State.HEAD && unused() > 0) {
      isLast = true;
      respond(OwnResponse.refusal(408, "the request did not arrive in time"));
      resume();
    } else {
      end(false);
    }
  }

  @Override
  void leave() {
    isLast = true;
  }

  @Override
  public void cut() {
    end(state == State.EXCHANGE);
  }

  /// Nothing can be sent to the client any more.
  @Override
  void broken(boolean isReadToEnd) {
    end(state == State.EXCHANGE);
  }

  /// An idle connection gets a proper end: its last response may still be on its way.
  @Override
  void evict() {
    end(state == State.EXCHANGE || unused() > 0 || !isDrained());
  }

  @Override
  MemoryBudget.Kind kind() {
    return exchange == null ? MemoryBudget.Kind.AWAITING_REQUEST : exchange.kind();
  }

  @Override
  long heldBytes() {
    return logged.heldBytes() + (exchange == null ? 0 : exchange.heldBytes());
  }

  /// Resets the connection, so that half a response does not look like a whole one.
  void abort() {
    end(true);
  }

  private void end(boolean isReset) {
    if (!isClosed()) {
      logged.end(true);
      dropExchange();
      release(isReset);
      http.remove(this);
    }
  }

  @Override
  void resume() {
    if (!isClosed()) {
      advance();
      recount();
      if (exchange != null) {
        exchange.recount();
      }
    }
  }

  private void advance() {
    if (!flush()) {
      abort();
      return;
    }
    try {
      int moved = 0;
      boolean isMoving = true;
      while (isMoving && !isClosed()) {
        if (moved > TURN_BYTES) {
          resumeLater();
          return;
        }
        // Each step returns how much it has done; 0: it has to wait.
        int step =
            switch (state) {
              case PROXY_HEADER -> readProxyHeader();
              case HEAD -> readHead();
              case EXCHANGE -> exchange == null ? 0 : step(exchange);
              case LAST -> finish();
              case LINGERING -> discard();
            };
        isMoving = step > 0;
        moved += step;
      }
    } catch (BadMessage bad) {
      if (exchange != null && exchange.isResponding()) {
        abort();
        return;
      }
      isLast = true;
      respond(OwnResponse.refusal(bad.status(), String.valueOf(bad.getMessage())));
      resume();
    }
  }

  private int step(Exchange running) throws BadMessage {
    int moved = running.step();
    return moved > 0 || running.isClosed() ? moved : readAhead();
  }

  /// Epoll reports a FIN or a reset, but a TLS client may end its input with only a `close_notify`,
  /// which has to be read. Bytes before it are kept for the next request.
  private int readAhead() {
    boolean isTls = stream.isSocket() && !stream.isPlain();
    if (!isTls || !requestBody.isComplete() || !isDrained() || unused() >= READ_AHEAD_BYTES) {
      return 0;
    }
    int bytes = receive(READ_AHEAD_BYTES);
    if (bytes < 0) {
      abort();
      return 0;
    }
    loop.bytes().get(0, http.scratch, 0, bytes);
    keep(http.scratch, 0, bytes);
    return bytes;
  }

  /// Continues after the other ready connections.
  void resumeLater() {
    if (!isResumeQueued) {
      isResumeQueued = true;
      loop.again(() -> {
        isResumeQueued = false;
        resume();
      });
    }
  }

  /// Whether the connection ends after the current response.
  boolean isLast() {
    return isLast;
  }

  /// Ends the connection unless the client sends data soon.
  void startSilenceTimeout() {
    if (deadlineNanos == 0) {
      deadlineNanos = loop.nowNanos() + http.timeouts.silentSender().toNanos();
    }
  }

  void cancelTimeout() {
    deadlineNanos = 0;
  }

  /// Responds without a task, in place of the exchange if there is one.
  void respond(OwnResponse response) {
    respond(response, true);
  }

  /// Responds to a client that has probably left. The log shows its request as cut off.
  void respondToDeparted(OwnResponse response) {
    logged.end(true);
    respond(response, false);
  }

  private void respond(OwnResponse response, boolean isLogged) {
    isLast |= !requestBody.isComplete();
    var writer = http.writer.clear();
    var whole = route == null ? response : response.withHeaders(route.responseHeaders(), isSecure);
    whole.write(writer, isHeadRequest, isLast);
    logged.answered(response.status(), "");
    logged.sent(writer.length());
    if (!isLogged) {
      logged.discard();
    }
    responseComplete();
    sendOrAbort(writer);
  }

  /// The whole response was sent, or waits to be.
  void responseComplete() {
    logged.end(false);
    route = null;
    dropExchange();
    state = isLast ? State.LAST : State.HEAD;
    deadlineNanos = loop.nowNanos() + http.timeouts.keepAlive().toNanos();
  }

  void sendOrAbort(HeadWriter writer) {
    if (!send(writer.buffer(), 0, writer.length())) {
      abort();
    }
  }

  private void dropExchange() {
    var ended = exchange;
    exchange = null;
    if (ended != null) {
      ended.close();
    }
  }

  /// Takes exactly the header from the socket, since TLS may follow it.
  private int readProxyHeader() {
    long buffer = loop.buffer().address();
    int bytes = (int) loop.sys().peek(stream.fd(), buffer, ProxyProtocol.BYTES_MAX);
    if (bytes <= 0) {
      if (bytes != Syscalls.Errno.EAGAIN) {
        end(bytes < 0);
      }
      return 0;
    }
    loop.bytes().get(0, http.scratch, 0, bytes);
    var start = ProxyProtocol.read(http.scratch, bytes);
    if (start instanceof ProxyProtocol.Incomplete) {
      return 0;
    }
    if (start instanceof ProxyProtocol.Header(int length, String client)
        && (length == 0 || loop.sys().receive(stream.fd(), buffer, length) == length)) {
      peer = client.isEmpty() ? peer : new RequestOrigin(client, peer.isTls());
      logged.from(peer.address());
      if (count()) {
        state = State.HEAD;
        return 1;
      }
    }
    abort();
    return 0;
  }

  private int readHead() throws BadMessage {
    if (!isDrained()) {
      return 0;
    }
    skipEmptyLines();
    if (unused() == 0 || seen == unused()) {
      int bytes = receive(loop.memory().readSize());
      if (bytes < 0 || (bytes == 0 && isEnded())) {
        end(bytes < 0);
        return 0;
      }
      if (bytes == 0) {
        return 0;
      }
      if (unused() == 0) {
        deadlineNanos = loop.nowNanos() + HEAD_NANOS;
      }
      loop.bytes().get(0, http.scratch, 0, bytes);
      keep(http.scratch, 0, bytes);
      skipEmptyLines();
      if (unused() == 0) {
        return bytes;
      }
    }
    boolean isPossible = stream.isSocket() && in[inFrom] == 'P';
    int isHttp2 = isPossible ? Http2Session.isBegin(in, inFrom, inTo) : -1;
    if (isHttp2 > 0) {
      http.remove(this);
      Http2ServerConnection.takeOver(this, peer);
      return 0;
    }
    isHeadRequest = false;
    int length = isHttp2 == 0 ? 0 : http.request.read(in, inFrom, inFrom + seen, inTo);
    if (length == 0) {
      seen = unused();
      return 1;
    }
    seen = 0;
    dispatch(http.routes().routing().clients().origin(http.request, peer));
    used(length);
    return length;
  }

  /// Some clients send an empty line behind a body (RFC 9112, 2.2).
  private void skipEmptyLines() {
    while (seen == 0 && unused() >= 2 && in[inFrom] == '\r' && in[inFrom + 1] == '\n') {
      used(2);
    }
  }

  /// Acts on the head that was just read.
  private void dispatch(RequestOrigin origin) throws BadMessage {
    var request = http.request;
    logged.from(origin.address());
    logged.begin(request.method(), request.host(), request.path());
    isHeadRequest = request.isHead();
    isLast = !request.isKeptAlive() || !request.isVersion11() || http.isLeaving();
    requestBody.begin(request.length(), false);
    deadlineNanos = 0;
    if (request.isHealthCheck()) {
      http.routes().healthCheckers().asked(origin.peer(), System.nanoTime());
      respond(http.routes().readiness().response(loop.dialer()::probe), false);
      return;
    }
    var routing = http.routes().routing();
    var decision = routing.decide(request, origin);
    route = decision.spec();
    isSecure = origin.isTls();
    if (route != null && route.isLogged()) {
      int port = peer.isTls() ? routing.ports().tls() : routing.ports().plain();
      logged.keep(AccessLine.begin(request, origin.address(), port, !stream.isSocket()));
    }
    switch (decision) {
      case Routing.Respond<ServedRoute> own -> respond(own.response());
      case Routing.Forward<ServedRoute> forward -> {
        if (forward.spec().bodyMax() > 0) {
          requestBody.limit(forward.spec().bodyMax());
        }
        var begun = new Exchange(this, forward, request, origin.address());
        exchange = begun;
        state = State.EXCHANGE;
        begun.start(request, origin);
      }
    }
  }

  private int finish() {
    if (!isDrained()) {
      return 0;
    }
    if (!stream.isPlain()) {
      stream.shutdownOutput();
    }
    boolean isMorePossible = stream.isSocket() && mayHaveMore();
    boolean isAllRead = requestBody.isComplete() && unused() == 0 && !isMorePossible;
    if (isEnded() || (isAllRead && !hasUndelivered())) {
      end(false);
      return 0;
    }
    if (stream.isPlain()) {
      stream.shutdownOutput();
    }
    state = State.LINGERING;
    deadlineNanos = loop.nowNanos() + LINGER_NANOS;
    return 1;
  }

  private int discard() {
    int bytes = receive(EpollLoop.BUFFER_BYTES);
    if (bytes < 0 || isEnded()) {
      end(false);
    }
    return Math.max(bytes, 0);
  }
}
