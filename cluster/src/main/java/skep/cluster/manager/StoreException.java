package skep.cluster.manager;

/// A failed operation of the store.
public abstract sealed class StoreException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private StoreException(String message) {
    super(message);
  }

  /// This manager does not lead; nothing was written.
  public static final class NotLeader extends StoreException {
    private static final long serialVersionUID = 1;

    public NotLeader(String message) {
      super(message);
    }
  }

  /// The batch is based on an older state; nothing was written.
  public static final class Conflict extends StoreException {
    private static final long serialVersionUID = 1;

    public Conflict(String message) {
      super(message);
    }
  }

  /// Leadership or quorum was lost while the batch was being written. It may or may not be
  /// committed.
  public static final class OutcomeUnknown extends StoreException {
    private static final long serialVersionUID = 1;

    public OutcomeUnknown(String message) {
      super(message);
    }
  }

  /// The batch does not fit into one log entry; nothing was written.
  public static final class TooLarge extends StoreException {
    private static final long serialVersionUID = 1;

    public TooLarge(String message) {
      super(message);
    }
  }
}
