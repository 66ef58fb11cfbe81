package skep.text;

import java.io.EOFException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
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

  /// Its message, without names of classes and never "null". Many exceptions of the JDK and of
  /// libraries have none; then the cause or the kind of the exception stands in.
  public static String message(Throwable failure) {
    var message = failure.getMessage();
    var direct = failure.getCause();
    if (message == null || message.isBlank()) {
      return direct == null ? meaning(failure) : message(direct);
    }
    if (failure instanceof FileSystemException file && file.getReason() == null) {
      return message + ": " + meaning(failure);
    }
    // Wrappers such as ExecutionException, and some libraries, quote a cause with its class.
    for (var cause = direct; cause != null; cause = cause.getCause()) {
      if (message.contains(cause.toString())) {
        return message.replace(cause.toString(), message(cause));
      }
    }
    return message;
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
      case NoSuchFileException _ -> "no such file or directory";
      case AccessDeniedException _ -> "permission denied";
      case FileAlreadyExistsException _ -> "it exists already";
      // "IllegalStateException" becomes "illegal state".
      default ->
          failure
              .getClass()
              .getSimpleName()
              .replaceAll("(?<=.)Exception$", "")
              .replaceAll("(?<=.)(?=[A-Z][a-z])", " ")
              .toLowerCase(Locale.ROOT)
              .replaceFirst("^(io)?$", "I/O error");
    };
  }

  /// Replaces a caught [InterruptedException], and sets the thread's interrupt flag again.
  public static InterruptedIOException interrupted(String message) {
    Thread.currentThread().interrupt();
    return new InterruptedIOException(message);
  }
}
