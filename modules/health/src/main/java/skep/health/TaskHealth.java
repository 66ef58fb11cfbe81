package skep.health;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.RunState;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Health of a task, with the names that people see.
///
/// @param name `web.3`, or `log.node2` for a global service
/// @param node name of its node; empty if it has none yet
/// @param isCurrent whether the task represents its slot; false if another task has replaced it
/// @param isLost whether its node is Down or removed: its container may still run, but nobody can
///   tell
public record TaskHealth(Task task, String name, String node, boolean isCurrent, boolean isLost) {

  /// The error of a task that was stopped from outside, or ended with its host or its Engine.
  public static final String INTERRUPTED =
      "container was stopped from outside, for example by a restart of Docker or the host";

  /// The number of nodes on which the leader tries a task that cannot start.
  private static final int NODES_TRIED = 3;

  /// How a node's message about an image begins.
  private static final String DOWNLOADING = "preparing: downloading";

  /// Groups the tasks of a slot, the current one first.
  private static final Comparator<TaskHealth> BY_SLOT =
      Comparator.comparingInt((TaskHealth row) -> row.task().number())
          .thenComparing((one, other) ->
              one.task().number() > 0 ? 0 : NaturalOrder.ORDER.compare(one.node(), other.node()))
          .thenComparingInt(row -> row.task().isLive() ? 0 : 1)
          .thenComparing(row -> row.task().createdAt(), Comparator.reverseOrder())
          .thenComparing(row -> row.task().id());

  public static final Comparator<TaskHealth> BY_NAME =
      Comparator.comparing((TaskHealth row) -> row.task().serviceName(), NaturalOrder.ORDER)
          .thenComparing(BY_SLOT);

  /// The tasks of one service by slot, the current one first in each.
  ///
  /// @param nodes finds a node by its id
  public static List<TaskHealth> of(
      Collection<Task> tasks, Function<String, Optional<Node>> nodes) {
    var rows = new ArrayList<TaskHealth>(tasks.size());
    for (var task : tasks) {
      rows.add(of(task.asEnded(), nodes));
    }
    rows.sort(BY_SLOT);
    for (int i = 1; i < rows.size(); i++) {
      var row = rows.get(i);
      if (row.isInSlotOf(rows.get(i - 1).task())) {
        rows.set(i, new TaskHealth(row.task(), row.name(), row.node(), false, row.isLost()));
      }
    }
    return rows;
  }

  private static TaskHealth of(Task task, Function<String, Optional<Node>> nodes) {
    var node = task.nodeId().flatMap(nodes);
    var nodeName = node.map(Node::name).or(task::nodeId).orElse("");
    boolean isLost =
        task.nodeId().isPresent()
            && !task.state().isTerminal()
            && node.filter(known -> known.status().state() != NodeState.DOWN).isEmpty();
    return new TaskHealth(
        task,
        task.serviceName() + "." + (task.number() > 0 ? String.valueOf(task.number()) : nodeName),
        nodeName,
        true,
        isLost);
  }

  public boolean isInSlotOf(Task other) {
    return task.serviceId().equals(other.serviceId())
        && task.number() == other.number()
        && (task.number() > 0 || task.nodeId().equals(other.nodeId()));
  }

  /// Whether the task runs, should run, has not turned unhealthy, and its node answers.
  public boolean isRunning() {
    return hasRunningContainer() && task.unhealthy().isEmpty();
  }

  /// Whether the task is left running although it has turned unhealthy.
  public boolean isUnhealthy() {
    return hasRunningContainer() && task.unhealthy().isPresent();
  }

  /// Whether it [#isRunning] or [#isUnhealthy].
  public boolean hasRunningContainer() {
    return task.containerState() == TaskState.RUNNING && task.isLive() && !isLost;
  }

  /// Whether its container was stopped on purpose, and nobody has asked for its start.
  public boolean isStoppedByHand() {
    return task.staysStopped() && task.isLive() && !isLost;
  }

  /// Whether skep has stopped the task, and no other task has taken its slot.
  public boolean isAbandoned() {
    return isCurrent
        && task.desiredState() == TaskState.SHUTDOWN
        && (isLost || task.state() == TaskState.SHUTDOWN);
  }

  public boolean isFailed() {
    return tone() == Tone.BAD && task.state().isTerminal();
  }

  /// Whether the task seems to have ended with its host or its Docker Engine. Programs exit with
  /// 255 too, so that counts only if the task before did not fail.
  public boolean isInterrupted() {
    return cause() == CauseKind.INTERRUPTED
        || (cause() == CauseKind.MAYBE_POWER_CUT && task.attempt() == 0);
  }

  CauseKind cause() {
    return task.status().cause().kind();
  }

  /// The state for people, in capitals if it needs attention.
  public String word() {
    if (isLost) {
      return "LOST";
    }
    if (isWaiting()) {
      return "PENDING";
    }
    if (isUnhealthy()) {
      return "UNHEALTHY";
    }
    if (isStopping()) {
      return "stopping";
    }
    if (task.isStopped() || task.isPaused()) {
      return RunState.of(task.status()).phase().wire();
    }
    return tone() == Tone.BAD ? task.state().name() : task.containerState().wire();
  }

  public Tone tone() {
    if (isLost || isUnhealthy()) {
      return Tone.BAD;
    }
    if (isStoppedByHand()) {
      return Tone.FAINT;
    }
    return switch (task.containerState()) {
      case RUNNING -> isStopping() || task.isPaused() ? Tone.WARNING : Tone.GOOD;
      case NEW, PENDING, ASSIGNED, ACCEPTED, PREPARING, READY, STARTING -> Tone.WARNING;
      case COMPLETE, SHUTDOWN, REMOVE -> Tone.FAINT;
      case FAILED, REJECTED, ORPHANED -> Tone.BAD;
    };
  }

  public String mark() {
    return isWaiting() ? "◌" : tone().mark();
  }

  /// Why the task failed or waits, on one line; empty if all is well.
  public String error() {
    var text = isUnhealthy() ? "unhealthy: " + task.unhealthy().orElseThrow() : task.status().err();
    if (text.isEmpty() && task.isStopped()) {
      text = task.status().manual().problem();
    }
    return text.strip().replace('\n', ' ');
  }

  /// Returns the [#error]. For a task that could not start, the result has the errors of the last
  /// nodes that were tried, each with its nodes, because the last node may have a fault of its own.
  ///
  /// @param all the tasks of the service
  public String errorWithNodes(List<TaskHealth> all) {
    if (!task.failedToStart()) {
      return error();
    }
    var tried =
        all.stream()
            .filter(
                row -> row.isInSlotOf(task) && row.task.specVersion().equals(task.specVersion()))
            .filter(
                row -> row.task.failedToStart() && !row.task.createdAt().isAfter(task.createdAt()))
            .sorted(Comparator.comparing((TaskHealth row) -> row.task.createdAt()).reversed())
            .limit(NODES_TRIED)
            .toList();
    var nodes = new LinkedHashMap<String, Set<String>>();
    for (var row : tried.reversed()) {
      nodes.computeIfAbsent(row.error(), _ -> new TreeSet<>(NaturalOrder.ORDER)).add(row.node);
    }
    return nodes.entrySet().stream()
        .map(it -> "%s (on %s)".formatted(it.getKey(), String.join(", ", it.getValue())))
        .collect(Collectors.joining("; "));
  }

  /// Returns the [#errorWithNodes] of `task`, which is one of `all`.
  public static String errorWithNodes(
      Task task, Collection<Task> all, Function<String, Optional<Node>> nodes) {
    return of(task, nodes).errorWithNodes(of(all, nodes));
  }

  /// Returns whether this task could not start, and `next` follows it on another node.
  public boolean isRetriedElsewhereBy(Task next) {
    return task.failedToStart() && !task.nodeId().equals(next.nodeId());
  }

  /// Whether the task's node is Down and no other task replaces it, because it cannot move.
  public boolean isStranded() {
    return isLost && task.isLive() && !error().isEmpty();
  }

  /// Whether the task waits for a volume, or for the only node that can run it.
  public boolean isHeld() {
    return isStranded() || (isWaiting() && task.isLive() && cause() == CauseKind.VOLUME_BLOCKED);
  }

  /// How far its node is with the image: `downloading 12 MB of 45 MB, 4.1 MB/s`; empty when it
  /// downloads nothing.
  public String download() {
    var message = task.status().message();
    return task.state() == TaskState.PREPARING && message.startsWith(DOWNLOADING)
        ? message.substring(message.indexOf(' ') + 1)
        : "";
  }

  /// Whether the task runs and its status says that it has never been healthy.
  public boolean awaitsHealth() {
    return task.state() == TaskState.STARTING
        && task.isLive()
        && !isLost
        && (cause() == CauseKind.NOT_HEALTHY_YET || cause() == CauseKind.START_TIMEOUT);
  }

  public boolean isWaiting() {
    return task.state().compareTo(TaskState.PENDING) <= 0;
  }

  private boolean isStopping() {
    return !task.state().isTerminal() && task.desiredState().isTerminal();
  }
}
