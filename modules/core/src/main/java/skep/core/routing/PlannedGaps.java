package skep.core.routing;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable.Backend;
import skep.model.ComposeLabels;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Decides whether the clients of a service should wait for a task: when it has none because skep
/// itself replaces, restarts or moves it. After a crash, a stop or a failed new task they are told
/// at once. Nothing is stored: it follows from the tasks of each slot.
final class PlannedGaps {
  /// An older task may have outlasted newer ones, so their age does not tell which ran last.
  private static final Comparator<Task> LAST_CHANGE =
      Comparator.comparing(Task::updatedAt).thenComparing(Task::createdAt);

  private PlannedGaps() {}

  /// The hold time of a route or TCP port of `service` that leads to `backends`.
  static int holdMillis(ClusterState state, Service service, List<Backend> backends) {
    boolean isPlanned =
        backends.isEmpty() ? awaitsSuccessor(state, service) : areAllNew(state, service, backends);
    return isPlanned ? (int) HoldTime.of(service.labels()).toMillis() : 0;
  }

  /// A task without a health check runs before it listens. So an update can leave a gap although
  /// the table always has a task.
  private static boolean areAllNew(ClusterState state, Service service, List<Backend> backends) {
    return service.rollout().isUpdating()
        && backends.stream()
            .flatMap(backend -> state.task(backend.taskId()).stream())
            .allMatch(task -> task.specVersion().equals(service.specVersion()));
  }

  private static boolean awaitsSuccessor(ClusterState state, Service service) {
    if (service.spec().mode().isJob() || ComposeLabels.isCreated(service.labels())) {
      return false;
    }
    return slots(state, service).stream().anyMatch(slot -> awaitsSuccessor(state, service, slot));
  }

  private static boolean awaitsSuccessor(ClusterState state, Service service, List<Task> slot) {
    var successor =
        slot.stream()
            .filter(Task::isLive)
            .max(Comparator.comparing(Task::createdAt))
            .filter(task -> task.state() != TaskState.RUNNING && task.startAfter().isEmpty());
    if (successor.isEmpty()) {
      return false;
    }
    var predecessor =
        slot.stream()
            .filter(
                task -> !task.isLive() || task.status().cause().kind() == CauseKind.CONTACT_LOST)
            .max(LAST_CHANGE);
    // A task that is still stopping may hold the port or the memory that its successor needs.
    boolean isStopping = predecessor.filter(task -> !task.state().isTerminal()).isPresent();
    if (isStuck(successor.get()) && !isStopping) {
      return false;
    }
    return predecessor.filter(task -> wasStoppedBySkep(state, task)).isPresent()
        || (service.rollout().isUpdating() && successor.get().attempt() == 0);
  }

  /// Without the tasks that are being removed.
  private static Collection<List<Task>> slots(ClusterState state, Service service) {
    var slots = new TreeMap<String, List<Task>>();
    for (var task : state.tasksOfService(service.id()).values()) {
      if (task.desiredState() != TaskState.REMOVE) {
        slots.computeIfAbsent(task.name(), _ -> new ArrayList<>()).add(task);
      }
    }
    return slots.values();
  }

  /// Whether the task will not run until somebody acts.
  private static boolean isStuck(Task task) {
    return switch (task.status().cause().kind()) {
      case CONSTRAINTS,
          NO_NODE,
          VOLUME_BLOCKED,
          CONTACT_LOST,
          START_TIMEOUT,
          FOREIGN_CONTAINER,
          REPLACED_IMAGE_MISSING ->
          true;
      default -> false;
    };
  }

  /// Not one that has ended by itself, or was given up with its node.
  private static boolean wasStoppedBySkep(ClusterState state, Task task) {
    if (task.state() == TaskState.SHUTDOWN) {
      return task.status().cause().kind() != CauseKind.ENDED_WITH_NODE;
    }
    return !task.state().isTerminal()
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN)
            .isPresent();
  }
}
