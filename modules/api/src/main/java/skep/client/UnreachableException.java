package skep.client;

/// No daemon answered, or the connection broke.
public final class UnreachableException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String hint;
  private final boolean outcomeUnknown;
  private final boolean isSlow;

  UnreachableException(
      String message, String hint, boolean outcomeUnknown, boolean isSlow, Throwable cause) {
    super(message, cause);
    this.hint = hint;
    this.isSlow = isSlow;
    this.outcomeUnknown = outcomeUnknown;
  }

  /// What to do next. A command that can be pasted is in backquotes.
  public String hint() {
    return hint;
  }

  /// Whether the daemon may have carried out the request: it was already sent. Retrying with the
  /// same request id is safe.
  public boolean isOutcomeUnknown() {
    return outcomeUnknown;
  }

  /// Whether this user may not open the daemon's socket.
  public boolean isDenied() {
    return getCause() instanceof SocketDenied;
  }

  /// Whether a daemon is there, and has not answered in time.
  public boolean isSlow() {
    return isSlow;
  }
}
