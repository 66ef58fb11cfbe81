package skep.common;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import skep.text.Failures;

/// Something the user can fix: shown as two lines, never with a stack trace.
public final class UserError extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Exit exit;
  private final String hint;

  /// @param message what is wrong and with which value; lower case, no full stop
  /// @param hint what to do next; empty: nothing to say
  public UserError(Exit exit, String message, String hint) {
    super(message);
    this.exit = exit;
    this.hint = hint;
  }

  public static UserError usage(String message, String hint) {
    return new UserError(Exit.USAGE, message, hint);
  }

  /// @param what a path, or a name for people
  public static UserError unreadable(Object what, IOException e, String hint) {
    return new UserError(Exit.FAILED, "cannot read " + what + ": " + FileTrouble.reason(e), hint);
  }

  /// For an interrupted thread, which stays marked as interrupted.
  public static UserError interrupted(String message, String hint) {
    Thread.currentThread().interrupt();
    return new UserError(Exit.INTERRUPTED, message, hint);
  }

  public Exit exit() {
    return exit;
  }

  /// For a path that the JVM rejects.
  public static UserError invalidPath(String path) {
    return path.indexOf('\0') >= 0
        ? usage("a path cannot contain NUL: " + path, "")
        : usage("this locale cannot name " + path, "set LC_ALL=C.UTF-8, or another UTF-8 locale");
  }

  public String hint() {
    return hint;
  }

  /// Why a file cannot be read or written, in a shell's words: Java's own name only the file.
  public static final class FileTrouble {
    private FileTrouble() {}

    public static String reason(IOException e) {
      return switch (e) {
        case NoSuchFileException _ -> "no such file or directory";
        case AccessDeniedException _ -> "permission denied";
        case FileAlreadyExistsException _ -> "it exists already";
        case CharacterCodingException _ -> "it is not UTF-8 text";
        case FileSystemException at ->
            Optional.ofNullable(at.getReason()).orElse(Failures.message(at));
        default -> Failures.message(e);
      };
    }
  }

  /// Ends a command with the exit code of another program that it ran, which means whatever that
  /// program means by it.
  public static final class PassedOnExit extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int code;

    public PassedOnExit(int code) {
      super("exit code " + code, null, false, false);
      this.code = code;
    }

    public int code() {
      return code;
    }
  }
}
