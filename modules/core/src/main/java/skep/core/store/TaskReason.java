package skep.core.store;

import java.util.Optional;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;

/// Why a task waits or has failed: the cause for decisions, and the text for people.
public record TaskReason(TaskCause cause, String text) {
  public static final TaskReason NONE = of(CauseKind.NONE, "");

  public static TaskReason of(CauseKind kind, String text, String... subjects) {
    return new TaskReason(TaskCause.of(kind, subjects), text);
  }

  /// `status` with this cause, and with this text as its error.
  public TaskStatus in(TaskStatus status) {
    return status
        .withErr(text)
        .withStoredCause(Optional.of(cause).filter(_ -> cause.kind() != CauseKind.NONE));
  }
}
