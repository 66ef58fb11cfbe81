package skep.cluster.raft;

/// A call to the group failed. Futures of {@link RaftGroup} fail with one of these, unwrapped.
public abstract sealed class RaftGroupException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private RaftGroupException(String message) {
    super(message);
  }

  /// Nothing was written: this manager does not lead.
  public static final class NotLeader extends RaftGroupException {
    private static final long serialVersionUID = 1L;

    NotLeader(String leaderId) {
      super(leaderId.isEmpty() ? "no leader is known" : "the leader is " + leaderId);
    }
  }

  /// The write may have happened, or may still happen: the leader was replaced, stopped or lost its
  /// majority while it was pending. Check before a retry; a command that must not be applied twice
  /// needs an id.
  public static final class OutcomeUnknown extends RaftGroupException {
    private static final long serialVersionUID = 1L;

    OutcomeUnknown(String message) {
      super(message);
    }
  }

  /// Nothing was written, and a retry will soon work: too many calls are pending, the new leader
  /// has no majority yet, or a change of members or leader is in progress.
  public static final class Busy extends RaftGroupException {
    private static final long serialVersionUID = 1L;

    Busy(String message) {
      super(message);
    }
  }

  /// Nothing was done, and a retry will not help; the message gives the reason.
  public static final class Refused extends RaftGroupException {
    private static final long serialVersionUID = 1L;

    Refused(String message) {
      super(message);
    }
  }
}
