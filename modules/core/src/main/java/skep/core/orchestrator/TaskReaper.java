package skep.core.orchestrator;

import java.util.Collection;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.model.Cluster;
import skep.model.ClusterSpec.OrchestrationConfig;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Deletes old tasks: those marked for removal that have stopped, those that were never assigned,
/// and all but the newest few of each slot's history. A task on a Down node counts as stopped; when
/// the node returns, the task is no longer assigned and its container is stopped.
public final class TaskReaper implements Reconciler {
  /// Ended tasks that a restart policy can keep in a slot of a swarm beyond its capacity.
  private static final int ATTEMPTS_WHEN_FULL = 10;

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    boolean isFull =
        !inputs.dirty().services().isEmpty() && Capacity.of(inputs.state()).isExceeded();
    for (var id : inputs.dirty().services()) {
      var tasks = inputs.state().tasksOfService(id).values();
      boolean isGlobal =
          inputs.state().service(id).filter(s -> !s.spec().mode().isReplicated()).isPresent();
      var slots = isGlobal ? Slot.byNode(tasks).values() : Slot.byNumber(tasks).values();
      for (var slot : slots) {
        if (plan.isFull(id, inputs.now())) {
          break;
        }
        reap(inputs, slot.tasks(), isFull, plan);
      }
    }
    return plan.plan();
  }

  /// @param slot newest first
  private static void reap(Inputs inputs, Collection<Task> slot, boolean isFull, PlanBuilder plan) {
    long dead = 0;
    boolean isNewest = true;
    boolean arePortsNeeded = !isFull;
    for (var task : slot) {
      if (isUseless(inputs, task, isNewest && !isCancelled(task, slot))) {
        remove(task, "stopped", plan);
        continue;
      }
      boolean isHistory =
          task.state().isTerminal() && task.desiredState().compareTo(TaskState.RUNNING) > 0;
      long limit = historyLimit(inputs, task, isFull);
      // The newest task represents its slot, so it stays even without a history. Until another
      // one runs, so does the last with known ports, which the early checks of its successors need.
      boolean hasPorts = EarlyChecks.hasKnownPorts(task);
      boolean stays = isNewest || (arePortsNeeded && hasPorts);
      if (isHistory && limit >= 0 && ++dead > limit && !stays) {
        remove(task, "history limit " + limit, plan);
      }
      arePortsNeeded &= !hasPorts && task.state() != TaskState.RUNNING;
      isNewest = false;
    }
  }

  /// Returns whether `task` was to succeed a task of its own version, which has kept the slot.
  private static boolean isCancelled(Task task, Collection<Task> slot) {
    return !task.isLive()
        && slot.stream()
            .anyMatch(old -> old.isLive() && old.specVersion().equals(task.specVersion()));
  }

  /// Whether `task` contains no information for anybody and cannot be running.
  private static boolean isUseless(Inputs inputs, Task task, boolean isNewest) {
    if (task.desiredState() == TaskState.REMOVE) {
      return !NodeFitness.mayBeRunning(inputs.state(), task);
    }
    return task.desiredState() == TaskState.SHUTDOWN
        && task.state().compareTo(TaskState.ASSIGNED) < 0
        && !isNewest;
  }

  /// Number of ended tasks kept per slot; negative: all. A restart policy with a limit of attempts
  /// needs them, so it can override the cluster's limit.
  ///
  /// A swarm beyond its capacity still restarts tasks, so it keeps fewer: each earlier version of a
  /// service has a spec of its own, and a policy may allow any number of attempts.
  private static long historyLimit(Inputs inputs, Task task, boolean isFull) {
    if (isFull && isOfEarlierVersion(inputs, task)) {
      return 0;
    }
    long attempts = task.spec().restartPolicy().maxAttempts();
    if (attempts > 0) {
      return Math.min(attempts, isFull ? ATTEMPTS_WHEN_FULL : Integer.MAX_VALUE) + 1;
    }
    return inputs
        .state()
        .cluster()
        .map((Cluster cluster) -> cluster.spec().orchestration().historyLimit())
        .orElse(OrchestrationConfig.DEFAULT_HISTORY);
  }

  private static boolean isOfEarlierVersion(Inputs inputs, Task task) {
    return inputs
        .state()
        .service(task.serviceId())
        .filter(service -> task.specVersion().index() < service.specVersion().index())
        .isPresent();
  }

  private static void remove(Task task, String cause, PlanBuilder plan) {
    plan.remove(task.name() + " -> forgotten   " + cause, Task.KIND, task.id());
  }
}
