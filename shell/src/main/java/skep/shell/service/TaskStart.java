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
          CauseKind.OUT_OF_MEMORY,
          CauseKind.MAYBE_POWER_CUT,
          CauseKind.INTERRUPTED,
          CauseKind.UNHEALTHY,
          CauseKind.START_TIMEOUT);

  private TaskStart() {}

  /// Whether the task's process runs, healthy or not, or is about to.
  public static boolean isUp(Task task) {
    return task.state() == TaskState.RUNNING
        || task.state() == TaskState.STARTING
        || task.isStartedByHand();
  }

  /// Whether the task's process is known to run, or has ended without being told to.
  public static boolean hasStarted(Task task) {
    return switch (task.state()) {
      case RUNNING, COMPLETE -> true;
      case STARTING -> task.status().containerStatus().filter(its -> its.pid() > 0).isPresent();
      case FAILED -> AFTER_START.contains(task.status().cause().kind());
      default -> false;
    };
  }
}
