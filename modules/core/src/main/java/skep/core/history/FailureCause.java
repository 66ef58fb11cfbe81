package skep.core.history;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.base.SecretText;
import skep.model.ContainerHooks;
import skep.model.Limits;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;

/// Why a task failed, for the history. An Engine's error may quote the task's command, a variable
/// or the options of a mount, and an entry outlives the task.
public final class FailureCause {
  /// Shorter values are part of too many words.
  private static final int VALUE_CHARS_MIN = 6;

  private static final int CHARS_MAX = 300;
  private static final Pattern CHECK_OUTPUT =
      Pattern.compile(
          "(?s)(health check (?:failed|exited with \\d+)|post_start hook [^:]+): .*?((?:%s)?)$"
              .formatted(Pattern.quote(StatusTexts.NO_RETRIES_LEFT)));

  private FailureCause() {}

  /// `text` without what a health check or a hook has printed, for those who may not read the
  /// task's log.
  public static String withoutCheckOutput(String text) {
    return CHECK_OUTPUT.matcher(text).replaceFirst("$1$2");
  }

  static String of(Task task) {
    var spec = task.spec().containerSpec();
    var cause = masked(task.reason(), spec.env(), spec.command(), spec.args());
    for (var hook : spec.hooks().stream().flatMap(ContainerHooks::all).toList()) {
      cause = masked(cause, hook.env(), hook.command(), List.of());
    }
    if (task.status().cause().kind() == CauseKind.MAYBE_POWER_CUT && task.attempt() == 0) {
      cause += ", probably from a power cut";
    }
    return Limits.shortened(
        cause.replaceFirst("^task: ", "").strip().replaceAll("\\s+", " "), CHARS_MAX);
  }

  /// `text` without a container's values, and without what looks like a credential.
  public static String masked(
      String text, List<String> env, List<String> command, List<String> args) {
    var values =
        Stream.of(
                env.stream().map(variable -> variable.substring(variable.indexOf('=') + 1)),
                command.stream(),
                args.stream())
            .flatMap(some -> some)
            .filter(value -> value.length() >= VALUE_CHARS_MIN)
            .sorted(Comparator.comparingInt(String::length).reversed());
    var masked = text;
    for (var value : values.toList()) {
      masked = masked.replace(value, "***");
    }
    return SecretText.message(masked);
  }
}
