package skep.ingress.linux;

import skep.ingress.http.RequestOrigin;
import skep.ingress.http2.Http2Stream;

/// The server side of an HTTP/2 connection. Each of its requests is a {@link ServerConnection}, so
/// they have the same routes, rules and tasks as those of HTTP/1.1. Loop thread only.
final class Http2ServerConnection extends Http2Connection {
  private final RequestOrigin peer;
  private boolean hasRequest;

  private Http2ServerConnection(ServerConnection before, RequestOrigin peer) {
    super(before);
    this.peer = peer;
  }

  /// Takes over a connection whose first bytes are those of HTTP/2.
  static void takeOver(ServerConnection before, RequestOrigin peer) {
    var client = new Http2ServerConnection(before, peer);
    client.resume();
    if (!client.isClosed() && !client.isWatched() && !client.watch()) {
      client.end(true);
    }
  }

  @Override
  void opened(Http2Stream stream) {
    var bytes = new Http2ByteStream(this, stream);
    var request = ServerConnection.begin(http, bytes, peer);
    stream.listen(() -> bytes.tell(request));
    hasRequest = true;
    if (http.isLeaving()) {
      leave();
    }
  }

  /// Waits for the first request. curl repeats one that was refused or sent on a reused connection,
  /// but fails if a new connection ends before it could send any.
  @Override
  void leave() {
    if (hasRequest) {
      super.leave();
    }
  }

  @Override
  MemoryBudget.Kind kind() {
    if (session.isIdle()) {
      return MemoryBudget.Kind.AWAITING_REQUEST;
    }
    return session.isBlocked() ? MemoryBudget.Kind.BLOCKED : MemoryBudget.Kind.EXCHANGE;
  }

  @Override
  boolean isPaused() {
    return hasUndelivered() && !isIdleFor(http.pauseLimit(peer.address()));
  }

  @Override
  long idleNanos() {
    return http.timeouts.keepAlive().toNanos();
  }

  @Override
  String peer() {
    return peer.address();
  }
}
