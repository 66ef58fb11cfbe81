package skep.ingress.http;

/// A message that breaks the rules of HTTP, or a limit. Its connection cannot continue: where the
/// next message begins is unknown.
public final class BadMessage extends Exception {
  private static final long serialVersionUID = 1;

  private final int status;

  /// @param status for the client, if it sent the message
  /// @param reason for logs and tests
  public BadMessage(int status, String reason) {
    // A stack trace would make bad messages more expensive than good ones.
    super(reason, null, false, false);
    this.status = status;
  }

  public int status() {
    return status;
  }
}
