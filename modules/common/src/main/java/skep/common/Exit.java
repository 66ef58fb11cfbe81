package skep.common;

import java.util.Locale;
import skep.client.ApiException;

/// Exit codes of commands.
public enum Exit {
  OK(0, "ok"),
  FAILED(1, "failed"),
  USAGE(2, "usage"),
  NOT_FOUND(3, "not-found"),
  /// Changed since it was read, name taken, or a precondition does not hold.
  CONFLICT(4, "conflict"),
  /// Gave up waiting; the work continues in the background.
  TIMED_OUT(5, "timed-out"),
  NO_LEADER(6, "no-quorum"),
  UNREACHABLE(7, "unreachable"),
  PARTLY_FAILED(8, "partly-failed"),
  NEEDS_CONFIRMATION(9, "needs-confirmation"),
  /// Asked for by `--exit-code`: something would be changed.
  CHANGES_PENDING(10, "changes-pending"),
  INTERRUPTED(130, "interrupted");

  private final int code;
  private final String id;

  Exit(int code, String id) {
    this.code = code;
    this.id = id;
  }

  public int code() {
    return code;
  }

  /// The name in `--format json` errors.
  public String id() {
    return id;
  }

  /// For people, a sentence without its full stop.
  public String meaning() {
    return switch (this) {
      case OK -> "All went well";
      case FAILED -> "Failed";
      case USAGE -> "The command line is wrong, or a flag is not supported yet";
      case NOT_FOUND -> "No such project, service, node or other object";
      case CONFLICT -> "Changed since it was read, name taken, or a precondition does not hold";
      case TIMED_OUT -> "Timed out, and the work continues; or the response was lost";
      case NO_LEADER -> "No quorum: too few managers reach each other; nothing was changed";
      case UNREACHABLE -> "No daemon answers";
      case PARTLY_FAILED -> "Done for some of the objects named, not for all";
      case NEEDS_CONFIRMATION -> "Not done without a confirmation";
      case CHANGES_PENDING -> "Something would be changed (--exit-code), or status found a gap";
      case INTERRUPTED -> "Interrupted";
    };
  }

  /// By skep's kind when the daemon gives one, else by Docker's status and words.
  public static Exit of(ApiException error) {
    return switch (error.kind().orElse("").toUpperCase(Locale.ROOT)) {
      case "NOT_FOUND" -> Exit.NOT_FOUND;
      case "EXISTS", "PRECONDITION", "OUT_OF_SEQUENCE" -> Exit.CONFLICT;
      case "NEEDS_CONSENT" -> Exit.NEEDS_CONFIRMATION;
      case "NO_LEADER", "NO_QUORUM" -> Exit.NO_LEADER;
      case "NO_MANAGER" -> Exit.UNREACHABLE;
      case "OUTCOME_UNKNOWN" -> Exit.TIMED_OUT;
      default -> byStatus(error.status(), String.valueOf(error.getMessage()));
    };
  }

  private static Exit byStatus(int status, String message) {
    if (message.contains("does not have a leader")) {
      return Exit.NO_LEADER;
    }
    if (message.contains("Timeout was reached before node joined")) {
      return Exit.TIMED_OUT;
    }
    if (status == 409
        || message.contains("update out of sequence")
        || message.contains("code = FailedPrecondition")) {
      return Exit.CONFLICT;
    }
    return status == 404 ? Exit.NOT_FOUND : Exit.FAILED;
  }
}
