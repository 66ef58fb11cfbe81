package skep.base;

import java.io.IOException;

/// How a [Subprocess] ended. If it did not exit by itself, `code` is 127 and `stderr` has the
/// reason.
public record ProcessResult(Ending ending, int code, String stdout, String stderr) {
  public enum Ending {
    EXITED,
    /// It could not be started, or its pipes failed.
    NOT_RUN,
    TIMED_OUT,
    INTERRUPTED
  }

  static ProcessResult failed(Ending ending, String reason) {
    return new ProcessResult(ending, 127, "", reason);
  }

  public boolean isOk() {
    return code == 0;
  }

  /// The reason for a failure, in one line.
  public String why() {
    return (stderr + "\n" + stdout).strip().lines().findFirst().orElse("exit code " + code);
  }

  /// For callers that treat anything but an exit as an exception.
  public ProcessResult requireExit() throws IOException, InterruptedException {
    return switch (ending) {
      case EXITED -> this;
      case NOT_RUN, TIMED_OUT -> throw new IOException(stderr);
      case INTERRUPTED -> {
        var _ = Thread.interrupted();
        throw new InterruptedException(stderr);
      }
    };
  }
}
