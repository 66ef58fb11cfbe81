package skep.base;

import java.io.InterruptedIOException;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/// Unwraps, describes and converts exceptions.
public final class Failures {
  private Failures() {}

  /// The exception that a future failed with, without the wrapper that dependent stages add.
  public static Throwable unwrap(Throwable failure) {
    var cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
  }

  /// Its message, or its class if it has none.
  public static String message(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  /// Replaces a caught [InterruptedException], and sets the thread's interrupt flag again.
  public static InterruptedIOException interrupted(String message) {
    Thread.currentThread().interrupt();
    return new InterruptedIOException(message);
  }
}
