package skep.shell.node;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import skep.common.Api;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Follows nodes until they have no tasks, and the successors that can be placed run. Not
/// thread-safe.
public final class DrainProgress {
  private final Api api;

  /// Ids of the tasks that were seen on the nodes before they ended, and the names of their slots.
  private final Set<String> moved = new TreeSet<>();

  private final Set<String> slots = new TreeSet<>();
  private final List<String> unplaced = new ArrayList<>();

  public DrainProgress(Api api) {
    this.api = api;
  }

  /// Reads the swarm, and returns what is left to wait for.
  ///
  /// @param nodes ids by the names that the user gave
  public List<String> remaining(Map<String, String> nodes) {
    var open = new ArrayList<String>();
    var stopped = new ArrayList<Task>();
    nodes.forEach((name, id) -> {
      var tasks = api.get(TasksApi.ofNode(id));
      var live = tasks.stream().filter(task -> !task.state().isTerminal()).toList();
      live.forEach(task -> moved.add(task.id()));
      live.forEach(task -> slots.add(task.name()));
      tasks.stream().filter(task -> task.state() == TaskState.SHUTDOWN).forEach(stopped::add);
      if (!live.isEmpty()) {
        open.add("%s still has %d tasks".formatted(name, live.size()));
      }
    });
    return open.isEmpty() && !(slots.isEmpty() && stopped.isEmpty()) ? starting(stopped) : open;
  }

  public int moved() {
    return moved.size();
  }

  /// One warning for each successor that had no node at the last reading.
  public List<String> warnings() {
    return List.copyOf(unplaced);
  }

  /// The replicated services with a successor that is on its way.
  private List<String> starting(List<Task> stopped) {
    var open = new ArrayList<String>();
    unplaced.clear();
    for (var service : api.get(ServicesApi.withStatus())) {
      long running = service.serviceStatus().map(status -> status.runningTasks()).orElse(0L);
      long desired = service.serviceStatus().map(status -> status.desiredTasks()).orElse(0L);
      if (running >= desired
          || service.spec().mode().replicated().isEmpty()
          || ComposeLabels.isCreated(service.labels())) {
        continue;
      }
      boolean isAwaited = false;
      for (var task : successors(api.get(TasksApi.ofService(service.id())), stopped)) {
        if (task.state() == TaskState.PENDING && !task.status().err().isEmpty()) {
          unplaced.add("warning: %s cannot run: %s".formatted(task.name(), task.status().err()));
        } else {
          isAwaited |= task.state() != TaskState.RUNNING;
        }
      }
      if (isAwaited) {
        open.add("%s runs %d of %d tasks".formatted(service.name(), running, desired));
      }
    }
    return open;
  }

  /// The live tasks of the slots that have left the nodes, also before the first reading.
  private List<Task> successors(List<Task> tasks, List<Task> stopped) {
    for (var old : stopped) {
      tasks.stream()
          .filter(task -> task.name().equals(old.name()))
          .filter(task -> task.createdAt().isAfter(old.createdAt()))
          .min(Comparator.comparing(Task::createdAt))
          .filter(Task::isLive)
          .ifPresent(next -> slots.add(next.name()));
    }
    return tasks.stream().filter(task -> task.isLive() && slots.contains(task.name())).toList();
  }
}
