package skep.shell.service;

import java.util.List;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Tells a process that has run from one that could not be started.
public final class TaskStart {
  private static final List<CauseKind> AFTER_START =
      List.of(
          CauseKind.EXITED,
          CauseKind.MAYBE_POWER_CUT,
          CauseKind.INTERRUPTED,
          CauseKind.UNHEALTHY,
          CauseKind.START_TIMEOUT);

  private TaskStart() {}

  /// Whether the task's process runs, healthy or not.
  public static boolean isUp(Task task) {
    return task.state() == TaskState.RUNNING
        || (task.state() == TaskState.STARTING
            && task.status()
                .containerStatus()
                .filter(container -> container.pid() > 0)
                .isPresent());
  }

  /// Whether the task's process runs, or has ended without being told to.
  public static boolean hasStarted(Task task) {
    return isUp(task)
        || task.state() == TaskState.COMPLETE
        || (task.state() == TaskState.FAILED && AFTER_START.contains(task.status().cause().kind()));
  }
}
