package skep.history;

import java.util.Comparator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.model.ContainerSpec;
import skep.model.Limits;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;

/// Why a task failed, for the history. An Engine's error may quote the task's command, a variable
/// or the options of a mount, and an entry outlives the task.
final class FailureCause {
  /// Shorter values are part of too many words.
  private static final int VALUE_CHARS_MIN = 6;

  private static final int CHARS_MAX = 300;
  private static final Pattern CREDENTIAL =
      Pattern.compile("(?i)((?:pass|secret|token|key)\\w{0,20}=)[^\\s,&]+|(//)[^\\s/@]+(?=@)");

  private FailureCause() {}

  static String of(Task task) {
    var cause = task.reason();
    var values =
        values(task.spec().containerSpec())
            .filter(value -> value.length() >= VALUE_CHARS_MIN)
            .sorted(Comparator.comparingInt(String::length).reversed());
    for (var value : values.toList()) {
      cause = cause.replace(value, "***");
    }
    if (task.status().cause().kind() == CauseKind.MAYBE_POWER_CUT && task.attempt() == 0) {
      cause += ", probably from a power cut";
    }
    cause = CREDENTIAL.matcher(cause).replaceAll("$1$2***");
    return Limits.shortened(
        cause.replaceFirst("^task: ", "").strip().replaceAll("\\s+", " "), CHARS_MAX);
  }

  private static Stream<String> values(ContainerSpec spec) {
    return Stream.of(
            spec.env().stream().map(variable -> variable.substring(variable.indexOf('=') + 1)),
            spec.command().stream(),
            spec.args().stream())
        .flatMap(values -> values);
  }
}
