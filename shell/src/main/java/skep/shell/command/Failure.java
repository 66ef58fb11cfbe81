package skep.shell.command;

import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.VersionCheck;
import skep.shell.terminal.Console;
import skep.spec.template.Template.TemplateException;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Value;

/// A failed command as shown to the user.
///
/// @param text without prefix
/// @param hint empty: nothing to say
/// @param fromDaemon whether the text is the daemon's own
public record Failure(Exit exit, String text, String hint, boolean fromDaemon) {
  private static final String DRY_RUN_LOST = "a dry run changes nothing; try again";

  public static Failure of(UserError error) {
    return new Failure(error.exit(), message(error), error.hint(), false);
  }

  public static Failure of(TemplateException error) {
    return new Failure(Exit.USAGE, message(error), "", false);
  }

  public static Failure of(UnreachableException error) {
    if (error.isOutcomeUnknown()) {
      return new Failure(
          Exit.TIMED_OUT,
          message(error) + "; it is not known whether the request was carried out",
          "check before you repeat it; " + error.hint(),
          false);
    }
    return new Failure(Exit.UNREACHABLE, message(error), error.hint(), false);
  }

  public static Failure of(ApiException error) {
    boolean fromDaemon = !VersionCheck.isTooOld(error);
    return new Failure(Exit.of(error), message(error), error.hint().orElse(""), fromDaemon);
  }

  /// A dry run has changed nothing, even if its response was lost.
  public static Failure ofDryRun(UnreachableException error) {
    return error.isOutcomeUnknown()
        ? new Failure(Exit.TIMED_OUT, message(error), DRY_RUN_LOST, false)
        : of(error);
  }

  public static Failure ofDryRun(ApiException error) {
    return error.kind().filter("OUTCOME_UNKNOWN"::equals).isPresent()
        ? new Failure(Exit.of(error), message(error), DRY_RUN_LOST, true)
        : of(error);
  }

  /// With this hint in place of its own, if something was not found and the hint is not empty.
  public Failure ifNotFound(Supplier<String> better) {
    var other = exit == Exit.NOT_FOUND ? better.get() : "";
    return other.isEmpty() ? this : new Failure(exit, text, other, fromDaemon);
  }

  /// Shows it on stderr.
  public void show(Console console, boolean isJson) {
    console.out().flush();
    console.err().print(isJson ? json() : lines());
  }

  private String lines() {
    var first = (fromDaemon ? "Error response from daemon: " : "error: ") + fullMessage() + "\n";
    return hint.isEmpty() ? first : first + "hint:  " + hint + "\n";
  }

  public String fullMessage() {
    return ApiException.withoutRpcPrefix(text);
  }

  /// The same for a program.
  private String json() {
    var error =
        Value.noFields()
            .with("code", exit.code())
            .with("id", exit.id())
            .with("message", fullMessage());
    var complete = hint.isEmpty() ? error : error.with("hint", hint);
    return JsonText.write(Value.noFields().with("error", complete)) + "\n";
  }

  private static String message(RuntimeException error) {
    return Failures.message(error);
  }
}
