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
    return task.containerState() == TaskState.RUNNING
        || task.containerState() == TaskState.STARTING
        || task.isStartedByHand();
  }

  /// False before the task has got a container, and after `docker rm` of a stopped one.
  public static boolean hasContainer(Task task) {
    return task.status().containerStatus().filter(its -> !its.containerId().isEmpty()).isPresent();
  }

  /// Whether the task's process is known to run, or has ended without being told to.
  public static boolean hasStarted(Task task) {
    if (task.isStopped()) {
      return task.staysStopped();
    }
    return switch (task.state()) {
      case RUNNING, COMPLETE -> true;
      case STARTING -> task.status().containerStatus().filter(its -> its.pid() > 0).isPresent();
      case FAILED -> AFTER_START.contains(task.status().cause().kind());
      default -> false;
    };
  }
}
