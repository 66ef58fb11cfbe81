package skep.core.orchestrator;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ComposeOrder;
import skep.model.JobSchedule;
import skep.model.Node;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Lets a one-shot or job of `skep up` finish its run before a new version starts. A migration that
/// is killed may leave its work half done.
///
/// The orchestrator does this for every client. A wait in the client would end with the laptop, and
/// leave a gap between its check and its write.
public final class EarlierRuns {
  private EarlierRuns() {}

  /// Whether `task` is such a run. The report that its container has started may still be on its
  /// way, so one that is created and told to start counts too.
  ///
  /// @param nodes finds a node by its id
  public static boolean isLeftToEnd(
      Service service, Task task, Function<String, Optional<Node>> nodes) {
    return task.isLive()
        && task.desiredState() == TaskState.RUNNING
        && task.state().compareTo(TaskState.READY) >= 0
        && service.isOutdated(task, nodes)
        // The task was made from the previous spec, which may have been that of a server.
        && runsToEnd(service.previousSpec().orElse(service.spec()));
  }

  /// The same, unless the task has to leave its node anyway.
  static boolean isKept(ClusterState state, Service service, Task task) {
    return isLeftToEnd(service, task, state::node)
        && NodeFitness.evictionReason(state, task).isEmpty();
  }

  /// Stops the runs for which the service's current version would wait.
  public static void interrupt(Draft draft, Service service, Instant now) {
    var state = draft.state();
    for (var task : state.tasksOfService(service.id()).values()) {
      if (isLeftToEnd(service, task, state::node)) {
        draft.put(task.withDesiredState(TaskState.SHUTDOWN).withUpdatedAt(now));
      }
    }
  }

  private static boolean runsToEnd(ServiceSpec spec) {
    return spec.mode().isJob()
        ? spec.rules().deploysInOrder() && JobSchedule.of(spec.labels()).isEmpty()
        : ComposeOrder.of(spec).isOneShot();
  }
}
