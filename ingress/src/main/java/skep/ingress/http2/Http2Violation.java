package skep.ingress.http2;

/// The other side broke a rule of HTTP/2, or a limit.
public final class Http2Violation extends Exception {
  private static final long serialVersionUID = 1;

  private final Http2Error error;

  Http2Violation(Http2Error error, String reason) {
    // A stack trace would make bad connections more expensive than good ones.
    super(reason, null, false, false);
    this.error = error;
  }

  Http2Error error() {
    return error;
  }
}
