package skep.backup;

/// A backup file cannot be opened. The message says why in one line.
///
/// @deprecated This type is internal to skep.
@Deprecated(since = "0.6.0")
public final class BackupException extends Exception {
  private static final long serialVersionUID = 1;

  BackupException(String message) {
    super(message);
  }

  BackupException(String message, Throwable cause) {
    super(message, cause);
  }
}
