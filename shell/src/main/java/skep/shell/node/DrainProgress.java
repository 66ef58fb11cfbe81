package skep.shell.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.core.members.ServiceCluster;
import skep.health.CauseText;
import skep.health.SafeText;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.shell.command.CommandContext;

/// Follows nodes until they have no tasks, and each replica that has left them runs elsewhere or is
/// known not to. Tasks of global services, jobs and one-shots are no replicas. Not thread-safe.
public final class DrainProgress {
  /// A successor is given up after this many failures in a row.
  private static final int FAILURES_MAX = 3;

  private final CommandContext context;

  /// The tasks that have left the nodes or are leaving them, by id.
  private final SortedMap<String, Task> leaving = new TreeMap<>();

  private final List<String> failures = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private int moved;

  public DrainProgress(CommandContext context) {
    this.context = context;
  }

  /// Adds the tasks of a node.
  ///
  /// @param wasDrained whether the node's drain began earlier, so that its stopped tasks count too
  public void follow(List<Task> tasks, boolean wasDrained) {
    tasks.stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE && !task.staysStopped())
        .filter(task -> !task.state().isTerminal() || (wasDrained && isShutDown(task)))
        .forEach(task -> leaving.putIfAbsent(task.id(), task));
  }

  private static boolean isShutDown(Task task) {
    return task.state() == TaskState.SHUTDOWN;
  }

  /// Reads the swarm, and returns what is left to wait for.
  ///
  /// @param nodes ids by the names that the user gave
  public List<String> remaining(Map<String, String> nodes) {
    var open = new ArrayList<String>();
    nodes.forEach((name, id) -> {
      var tasks = context.get(TasksApi.ofNode(id));
      follow(tasks, false);
      long live = tasks.stream().filter(task -> !task.state().isTerminal()).count();
      if (live > 0) {
        open.add("%s still has %d tasks".formatted(name, live));
      }
    });
    if (open.isEmpty() && !leaving.isEmpty()) {
      moved = 0;
      failures.clear();
      warnings.clear();
      context.get(ServicesApi.withStatus()).stream()
          .filter(service -> service.spec().mode().isReplicated() && !service.spec().runsToEnd())
          .filter(service -> !ComposeLabels.isCreated(service.labels()))
          .forEach(service -> judge(service, open));
    }
    return open;
  }

  /// Returns the number of replicas that were seen on the nodes, and ran elsewhere at the last
  /// reading.
  public int moved() {
    return moved;
  }

  /// Returns the name and cause of each replica that was given up at the last reading.
  public List<String> failures() {
    return List.copyOf(failures);
  }

  /// Returns the same for the members of clusters that wait for their node. They are no failures,
  /// because a cluster does without such a member.
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /// Counts the service's replicas that have left, and adds those on their way to `open`.
  private void judge(Service service, List<String> open) {
    var own = leaving.values().stream().filter(it -> it.serviceId().equals(service.id())).toList();
    var seen = new TreeSet<Integer>();
    own.stream().filter(task -> !isShutDown(task)).forEach(task -> seen.add(task.number()));
    var status = service.serviceStatus();
    if (own.isEmpty() || status.filter(it -> it.runningTasks() >= it.desiredTasks()).isPresent()) {
      moved += (int) Math.min(seen.size(), service.spec().mode().replicas());
      return;
    }
    var tasks = context.get(TasksApi.ofService(service.id()));
    var health =
        ServiceHealth.of(service, tasks, context.get(NodesApi.list()), context.pacer().now());
    for (var slot : health.slots()) {
      var current = slot.getFirst();
      int number = current.task().number();
      if (current.isRunning()) {
        moved += seen.contains(number) ? 1 : 0;
      } else if (current.task().desiredState() != TaskState.REMOVE
          && !current.isStoppedByHand()
          && (seen.contains(number) || hasLeftLast(slot))) {
        var lines = ServiceCluster.isMember(service) && current.isWaiting() ? warnings : failures;
        obstacle(slot)
            .map(row -> current.name() + " does not run elsewhere: " + CauseText.of(health, row))
            .map(SafeText::line)
            .ifPresentOrElse(lines::add, () -> open.add(current.name() + " does not run yet"));
      }
    }
  }

  /// Whether the slot's last task that was shut down has left one of the nodes.
  private boolean hasLeftLast(List<TaskHealth> slot) {
    var last = slot.stream().map(TaskHealth::task).filter(DrainProgress::isShutDown).findFirst();
    return last.filter(task -> leaving.containsKey(task.id())).isPresent();
  }

  /// Returns the task that shows why the slot is not going to run; empty if waiting may help.
  private static Optional<TaskHealth> obstacle(List<TaskHealth> slot) {
    var current = slot.getFirst();
    var cause = current.task().status().cause().kind();
    boolean endsByItself = cause == CauseKind.DEPENDENCY || cause == CauseKind.DATA_PENDING;
    boolean lacksNode = current.isWaiting() && !current.error().isEmpty() && !endsByItself;
    if (lacksNode || !current.task().isLive() || current.isUnhealthy()) {
      return Optional.of(current);
    }
    return current.task().attempt() >= FAILURES_MAX
        ? slot.stream().filter(TaskHealth::isFailed).findFirst()
        : Optional.empty();
  }
}
