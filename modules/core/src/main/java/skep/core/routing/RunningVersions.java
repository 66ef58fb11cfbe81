package skep.core.routing;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Groups a service's tasks by version, so that the proxy can request a file from another version
/// if the first version lacks it.
///
/// The groups contain all healthy tasks that should run. A task is included before it is admitted
/// to traffic, because one node may serve the task's pages a moment before another node gets the
/// table that admits the task.
///
/// A task that should stop *lingers* if its version has no serving task left, and another version
/// serves in its slot. Nothing waits for the end of such a task, unlike in a stop-first update, a
/// scale-down or a removal. The dispatcher decides how long it lingers.
final class RunningVersions {
  private RunningVersions() {}

  /// Returns one list of tasks for each version, the oldest version first.
  static List<List<Task>> of(ClusterState state, Service service) {
    var versions = new ArrayList<List<Task>>();
    for (var task : state.tasksOfService(service.id()).values()) {
      if (task.desiredState() != TaskState.REMOVE
          && task.unhealthy().isEmpty()
          && IngressRouter.isRunning(state, task)) {
        versions.stream()
            .filter(tasks -> isSameVersion(state, service, tasks.getFirst(), task))
            .findFirst()
            .ifPresentOrElse(
                tasks -> tasks.add(task), () -> versions.add(new ArrayList<>(List.of(task))));
      }
    }
    if (versions.size() < 2) {
      return List.of();
    }
    versions.sort(Comparator.comparing(tasks -> tasks.getFirst().createdAt()));
    var servedSlots =
        versions.stream().flatMap(List::stream).filter(Task::isLive).map(Task::name).toList();
    return versions.stream().map(tasks -> liveOrLingering(tasks, servedSlots)).toList();
  }

  private static List<Task> liveOrLingering(List<Task> ofVersion, List<String> servedSlots) {
    var live = ofVersion.stream().filter(Task::isLive).toList();
    return live.isEmpty()
        ? ofVersion.stream().filter(task -> servedSlots.contains(task.name())).toList()
        : live;
  }

  /// A rollback or a change of labels gives the same template another spec version.
  private static boolean isSameVersion(ClusterState state, Service service, Task one, Task other) {
    if (one.specVersion().equals(other.specVersion())) {
      return true;
    }
    boolean isOutdated = service.isOutdated(one, state::node);
    return isOutdated == service.isOutdated(other, state::node)
        && (!isOutdated || one.spec().isEquivalent(other.spec()));
  }
}
