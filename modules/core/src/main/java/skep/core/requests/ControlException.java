package skep.core.requests;

import java.util.Optional;

/// The leader refused a request, with Docker's message. Nothing was changed.
public final class ControlException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final String NO_LEADER_TEXT =
      "The swarm does not have a leader. It's possible that too few managers are online. Make sure"
          + " more than half of the managers are online.";

  /// Kind of refusal; each has one HTTP status and one exit code.
  public enum Kind {
    INVALID("InvalidArgument"),
    NOT_FOUND("NotFound"),
    EXISTS("AlreadyExists"),
    PRECONDITION("FailedPrecondition"),
    /// The request does harm, and is carried out only if it is repeated with consent.
    NEEDS_CONSENT("FailedPrecondition"),
    OUT_OF_SEQUENCE("Unknown"),
    UNIMPLEMENTED("Unimplemented"),
    UNAUTHENTICATED("Unauthenticated"),
    FORBIDDEN("PermissionDenied"),
    /// Nothing was done; an election is in progress. A retry will soon work.
    NO_LEADER("Unknown"),
    /// Nothing was done, and nothing can be until more managers answer.
    NO_QUORUM("Unknown"),
    /// No manager could be reached.
    NO_MANAGER("Unavailable"),
    OUTCOME_UNKNOWN("DeadlineExceeded"),
    NOT_IN_SWARM("Unavailable"),
    /// Workers may not send this request.
    NOT_A_MANAGER("Unavailable");

    private final String code;

    Kind(String code) {
      this.code = code;
    }
  }

  private final Kind kind;
  private final String hint;

  public ControlException(Kind kind, String message) {
    this(kind, message, "");
  }

  /// @param hint what to do next, with commands that can be pasted in backquotes; empty if there is
  ///   nothing to say
  public ControlException(Kind kind, String message, String hint) {
    super(message);
    this.kind = kind;
    this.hint = hint;
  }

  /// A refusal with the prefix that Docker's users know: `rpc error: code = NotFound desc = service
  /// web not found`.
  public static ControlException rpc(Kind kind, String description) {
    return new ControlException(kind, "rpc error: code = " + kind.code + " desc = " + description);
  }

  /// An {@link #rpc} refusal of an invalid argument.
  public static ControlException invalid(String description) {
    return rpc(Kind.INVALID, description);
  }

  /// The refusal of every request while the group has no leader.
  public static ControlException noLeader() {
    return rpc(Kind.NO_LEADER, NO_LEADER_TEXT);
  }

  /// The refusal of every request with a key that no user has.
  public static ControlException unknownKey() {
    return new ControlException(
        Kind.UNAUTHENTICATED,
        "this SSH key was removed from the swarm, or has expired",
        "an administrator sees the keys with `skep user ls`, and renews one with `skep user add`");
  }

  /// The refusal without a quorum: Docker's text, which scripts search for, and then the reason.
  public static ControlException noQuorum(String reason, String hint) {
    return new ControlException(
        Kind.NO_QUORUM,
        "rpc error: code = %s desc = %s %s".formatted(Kind.NO_QUORUM.code, NO_LEADER_TEXT, reason),
        hint);
  }

  /// The same refusal with an explanation or advice on a line of its own.
  public ControlException withHint(String text) {
    return new ControlException(kind, String.valueOf(getMessage()), text);
  }

  public Kind kind() {
    return kind;
  }

  /// What to do next, if there is advice.
  public Optional<String> hint() {
    return Optional.of(hint).filter(given -> !given.isEmpty());
  }
}
