package skep.ingress.linux;

import skep.ingress.http2.Http2Stream;

/// A client that speaks HTTP/2. Each of its requests is an {@link HttpClient}, so they have the
/// same routes, rules and tasks as those of HTTP/1.1. Loop thread only.
final class Http2Client extends Http2Connection {
  private static final long IDLE_NANOS = 75_000_000_000L;

  private final String address;
  private final boolean isTls;

  private Http2Client(HttpClient before, String address, boolean isTls) {
    super(before);
    this.address = address;
    this.isTls = isTls;
  }

  /// Goes on with a connection whose first bytes are those of HTTP/2.
  static void takeOver(HttpClient before, String address, boolean isTls) {
    var client = new Http2Client(before, address, isTls);
    client.goOn();
    if (!client.isClosed() && !client.isWatched() && !client.watch()) {
      client.end(true);
    }
  }

  @Override
  void opened(Http2Stream stream) {
    var exchange = new Http2Exchange(this, stream);
    var request = HttpClient.begin(http, exchange, address, isTls);
    stream.listen(() -> exchange.tell(request));
  }

  @Override
  long idleNanos() {
    return IDLE_NANOS;
  }

  @Override
  String peer() {
    return address;
  }
}
