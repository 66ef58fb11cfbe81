package skep.base;

import java.io.EOFException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/// Unwraps, describes and converts exceptions.
public final class Failures {
  private Failures() {}

  /// The exception that a future failed with, without the wrapper that dependent stages add.
  public static Throwable unwrap(Throwable failure) {
    var cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
  }

  /// Its message, and never "null": many exceptions of the JDK and of libraries have none. Then its
  /// cause or its class stands in.
  public static String message(Throwable failure) {
    var message = failure.getMessage();
    var cause = failure.getCause();
    // A wrapper such as ExecutionException repeats the class of a cause without a message.
    if (cause != null && (message == null || message.equals(cause.getClass().getName()))) {
      return message(cause);
    }
    return message == null ? meaning(failure) : message;
  }

  private static String meaning(Throwable failure) {
    return switch (failure) {
      case TimeoutException _, SocketTimeoutException _ -> "timed out";
      case InterruptedException _, InterruptedIOException _, ClosedByInterruptException _ ->
          "interrupted";
      case CancellationException _ -> "cancelled";
      case ConnectException _ -> "cannot connect";
      case UnresolvedAddressException _ -> "unknown host";
      case ClosedChannelException _ -> "the connection or file was closed";
      case EOFException _ -> "unexpected end of data";
      default -> failure.toString();
    };
  }

  /// Replaces a caught [InterruptedException], and sets the thread's interrupt flag again.
  public static InterruptedIOException interrupted(String message) {
    Thread.currentThread().interrupt();
    return new InterruptedIOException(message);
  }
}
