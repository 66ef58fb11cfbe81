package skep.cluster.agent;

import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.OomKills;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.RestartCondition;

/// Counts what happens to a node's tasks between two readings, which sampling would miss. Owned by
/// the agent's loop.
public final class TaskTally {
  private TreeMap<String, Long> restarts = new TreeMap<>();
  private TreeMap<String, Long> memoryKills = new TreeMap<>();

  /// @param memoryLimit in bytes; 0: none
  public record TalliedTask(String service, long memoryLimit) {}

  /// @param tasks those that may have a container, by id
  /// @param restarts since the last reading, by the service's name
  /// @param memoryKills likewise
  public record TallyReading(
      SortedMap<String, TalliedTask> tasks,
      SortedMap<String, Long> restarts,
      SortedMap<String, Long> memoryKills) {}

  void reported(Task task, TaskStatus before, TaskStatus after) {
    if ((!before.state().isTerminal() && isRestart(task, after))
        || after.restarts().count() > before.restarts().count()) {
      restarts.merge(task.serviceName(), 1L, Long::sum);
    }
    long kills = (long) OomKills.count(after.oomKills()) - OomKills.count(before.oomKills());
    if (kills > 0) {
      memoryKills.merge(task.serviceName(), kills, Long::sum);
    }
  }

  /// A task that ends with its host says nothing about its service.
  private static boolean isRestart(Task task, TaskStatus status) {
    return task.desiredState().compareTo(TaskState.RUNNING) <= 0
        && switch (status.state()) {
          case FAILED, REJECTED -> status.cause().kind() != CauseKind.INTERRUPTED;
          case COMPLETE -> task.spec().restartPolicy().condition() == RestartCondition.ANY;
          default -> false;
        };
  }

  TallyReading take(Collection<AssignedTask> assigned) {
    var tasks = new TreeMap<String, TalliedTask>();
    for (var task : assigned) {
      if (!task.serviceName().isEmpty() && !task.seen().status().state().isTerminal()) {
        Optional<Long> limit =
            task.assigned().map(known -> known.spec().resources().limits().memoryBytes());
        tasks.put(task.id(), new TalliedTask(task.serviceName(), limit.orElse(0L)));
      }
    }
    var reading = new TallyReading(tasks, restarts, memoryKills);
    restarts = new TreeMap<>();
    memoryKills = new TreeMap<>();
    return reading;
  }
}
