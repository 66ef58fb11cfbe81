package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ContainerOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec.RestartCondition;

/// Owns [Task#order], and tells nodes which containers outlive their stop. As a reconciler, it
/// releases an order that waits for dependencies, or drops it if one of them fails.
public final class ContainerOrders implements Reconciler {
  /// The detail of a deployment's change that starts stopped containers.
  public static final String START_DETAIL = "starts its stopped container";

  /// Whether the service's tasks live on when their containers are stopped. Whoever waits for a job
  /// or a one-shot needs its end.
  public static boolean appliesTo(Service service) {
    return service.rules().keepsContainer() && !service.spec().runsToEnd();
  }

  /// Whether the task can take an order: it was let go or has lost its container, and is to stay.
  public static boolean takesOrders(Task task) {
    return task.isLive() && (task.state().compareTo(TaskState.STARTING) >= 0 || task.isStopped());
  }

  /// Gives the order to each of `tasks`, in place of an earlier one.
  public static void give(
      Draft draft,
      List<Task> tasks,
      ContainerAction action,
      Optional<Duration> timeout,
      boolean isHeld,
      Instant now) {
    var order = new ContainerOrder(draft.nextVersion().index(), action, timeout, isHeld);
    tasks.forEach(task -> draft.put(task.withOrder(Optional.of(order)).withUpdatedAt(now)));
  }

  /// `task` with the status that its agent reports, and without an order that is done.
  public static Task reported(ClusterState state, Task task, TaskStatus status) {
    var manual = status.manual();
    var stored =
        endsWithExit(state, task, status)
            ? status.asEnded().withManual(manual.withExit(Optional.empty()))
            : status;
    return LostContact.reported(state, task, stored)
        .withOrder(task.order().filter(it -> it.number() > manual.order()));
  }

  /// Whether the task ends although its node would keep it for its exited container. An update has
  /// to see the end of a task that fails or has another beside it, and `on-failure` must not take a
  /// reboot for a success.
  private static boolean endsWithExit(ClusterState state, Task task, TaskStatus status) {
    var exit = RunState.of(status).exit();
    if (exit.isEmpty() || RunState.of(task.status()).exit().isPresent()) {
      return false;
    } else if (LostContact.isNoted(task)
        && task.spec().restartPolicy().condition() == RestartCondition.ON_FAILURE) {
      return true;
    }
    return state.service(task.serviceId()).filter(it -> it.rollout().isUpdating()).isPresent()
        && (!exit.get().isEmpty()
            || state.tasksOfService(task.serviceId()).values().stream()
                .anyMatch(it -> it.isLive() && it.slot() == task.slot() && !it.equals(task)));
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (appliesTo(service)) {
        inputs.state().tasksOfService(service.id()).values().stream()
            .filter(task -> task.order().filter(ContainerOrder::isHeld).isPresent())
            .forEach(task -> check(inputs, service, task, plan));
      }
    }
    return plan.plan();
  }

  private static void check(Inputs inputs, Service service, Task task, PlanBuilder plan) {
    var awaited = DeployHolds.awaited(inputs.state(), service, inputs.now());
    var changed = task.withUpdatedAt(inputs.now());
    if (awaited.isEmpty()) {
      var due =
          task.order().map(it -> new ContainerOrder(it.number(), it.action(), it.timeout(), false));
      plan.put(task.name() + " -> start   its dependencies are ready", changed.withOrder(due));
    } else if (awaited.get().hasFailed()) {
      plan.put(
          task.name() + " -> stays stopped   " + awaited.get().message(),
          changed.withOrder(Optional.empty()));
    }
  }
}
