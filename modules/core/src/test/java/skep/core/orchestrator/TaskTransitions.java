package skep.core.orchestrator;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Rules for changing a task. The user's spec is copied into the task; the orchestrator creates
/// tasks and sets their desired state; the scheduler chooses the node, once; from then on the agent
/// reports the observed state. No state ever moves back.
///
/// Unlike in Swarm, a manager never marks a task REJECTED or SHUTDOWN. A task that must leave its
/// node gets desired state SHUTDOWN, and its agent reports the result. Only ORPHANED is set by the
/// manager, when there is no agent any more. {@link LostContact} is the exception, for a task whose
/// node was Down.
public final class TaskTransitions {

  /// Components that write tasks.
  public enum Owner {
    ORCHESTRATOR,
    ALLOCATOR,
    SCHEDULER,
    AGENT
  }

  private TaskTransitions() {}

  /// The observed states to which `owner` may move a task from `from`.
  public static Set<TaskState> next(Owner owner, TaskState from) {
    boolean isOnNode = from.compareTo(TaskState.ASSIGNED) >= 0 && !from.isTerminal();
    return switch (owner) {
      case ALLOCATOR -> from == TaskState.NEW ? EnumSet.of(TaskState.PENDING) : none();
      case SCHEDULER -> from == TaskState.PENDING ? EnumSet.of(TaskState.ASSIGNED) : none();
      case ORCHESTRATOR -> isOnNode ? EnumSet.of(TaskState.ORPHANED) : none();
      case AGENT -> {
        var states = none();
        if (isOnNode) {
          states.addAll(EnumSet.range(from, TaskState.REJECTED));
          states.remove(from);
        }
        yield states;
      }
    };
  }

  /// Whether `owner` alone may change `before` to `after`.
  public static boolean allowed(Owner owner, Task before, Task after) {
    boolean isStateAllowed =
        before.state() == after.state()
            ? before.status().equals(after.status()) || mayRewriteStatus(owner, before.state())
            : next(owner, before.state()).contains(after.state());
    boolean isNodeAllowed =
        before.nodeId().equals(after.nodeId())
            || (owner == Owner.SCHEDULER && after.state() == TaskState.ASSIGNED);
    boolean isDesiredAllowed =
        before.desiredState() == after.desiredState() || owner == Owner.ORCHESTRATOR;
    return isStateAllowed
        && isNodeAllowed
        && isDesiredAllowed
        && violations(before, after).isEmpty();
  }

  /// Rule violations of a commit that changed `before` to `after`, by any owners; empty if there
  /// are none. Simulations check every commit.
  public static List<String> violations(Task before, Task after) {
    var found = new ArrayList<String>();
    if (!isReachable(before.state(), after.state())) {
      found.add("state " + before.state() + " -> " + after.state());
    }
    if (before.desiredState().compareTo(after.desiredState()) > 0) {
      found.add("desired " + before.desiredState() + " -> " + after.desiredState());
    }
    if (before.nodeId().isPresent() && !before.nodeId().equals(after.nodeId())) {
      found.add("node " + before.nodeId().get() + " -> " + after.nodeId().orElse("none"));
    }
    if (!birthOf(withKeptData(before, after)).equals(birthOf(after))) {
      found.add("a field that never changes");
    }
    found.addAll(violations(after));
    return found;
  }

  /// Rule violations of a single task, including a new one.
  public static List<String> violations(Task task) {
    var found = new ArrayList<String>();
    if (task.state().compareTo(TaskState.ASSIGNED) >= 0 && task.nodeId().isEmpty()) {
      found.add("state " + task.state() + " without a node");
    }
    switch (task.desiredState()) {
      case READY, RUNNING, COMPLETE, SHUTDOWN, REMOVE -> {}
      case NEW, PENDING, ASSIGNED, ACCEPTED, PREPARING, STARTING, FAILED, REJECTED, ORPHANED ->
          found.add("desired " + task.desiredState());
    }
    return found;
  }

  /// Whether all owners together may move a task from `from` to `to` in one commit. An agent cannot
  /// report before the commit that assigned the task.
  private static boolean isReachable(TaskState from, TaskState to) {
    if (from == to) {
      return true;
    }
    if (from.compareTo(TaskState.ASSIGNED) < 0) {
      return to.compareTo(from) > 0 && to.compareTo(TaskState.ASSIGNED) <= 0;
    }
    return next(Owner.AGENT, from).contains(to) || next(Owner.ORCHESTRATOR, from).contains(to);
  }

  /// The owner that may change a status's texts without changing the state.
  private static boolean mayRewriteStatus(Owner owner, TaskState state) {
    return switch (owner) {
      case ALLOCATOR -> state == TaskState.NEW;
      case SCHEDULER -> state == TaskState.PENDING;
      case AGENT -> state.compareTo(TaskState.ASSIGNED) >= 0 && state != TaskState.ORPHANED;
      case ORCHESTRATOR -> state == TaskState.RUNNING;
    };
  }

  /// A task that has no container yet may get volumes for the data that its node has reported.
  private static Task withKeptData(Task before, Task after) {
    if (before.state().compareTo(TaskState.PREPARING) > 0 || before.nodeId().isEmpty()) {
      return before;
    }
    var mounts = after.spec().containerSpec().mounts();
    return before.withSpec(
        before.spec().withContainerSpec(before.spec().containerSpec().withMounts(mounts)));
  }

  /// The fields of a task that never change after its creation. Not the endpoint: the allocator
  /// fills in its ports.
  private static List<Object> birthOf(Task task) {
    return List.of(
        task.id(),
        task.createdAt(),
        task.serviceId(),
        task.serviceName(),
        task.slot(),
        task.spec(),
        task.specVersion(),
        task.startAfter(),
        task.attempt());
  }

  private static Set<TaskState> none() {
    return EnumSet.noneOf(TaskState.class);
  }
}
