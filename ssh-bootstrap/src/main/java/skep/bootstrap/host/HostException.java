package skep.bootstrap.host;

/// An operation on a host failed.
public final class HostException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String hint;

  /// Kind of failure, for code that decides how to continue.
  public enum Reason {
    /// No connection, or the connection broke.
    UNREACHABLE,
    /// The host key differs from the stored or pinned one. Nothing was sent.
    KEY_CHANGED,
    /// The host key is unknown, and the policy refuses new keys. Nothing was sent.
    KEY_UNKNOWN,
    /// The host key is new, and logging in needs a secret. No secret was sent.
    KEY_UNCONFIRMED,
    /// The login was refused.
    AUTHENTICATION,
    /// A command on the host failed.
    FAILED,
    /// No response within the time limit.
    TIMED_OUT
  }

  /// @param message the problem; lower case, no full stop
  /// @param hint what to do; empty if there is no advice
  public HostException(Reason reason, String message, String hint) {
    super(message);
    this.reason = reason;
    this.hint = hint;
  }

  public Reason reason() {
    return reason;
  }

  public String hint() {
    return hint;
  }

  /// Never null, unlike `getMessage`.
  public String text() {
    return String.valueOf(getMessage());
  }
}
