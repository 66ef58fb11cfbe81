package skep.orchestrator;

import java.util.Optional;
import skep.model.Service;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.orchestrator.Plan.PlanBuilder;
import skep.orchestrator.Reconciler.Inputs;
import skep.store.ClusterState;
import skep.store.TaskReason;

/// Holds back the first tasks of services until the services that they depend on are ready. A
/// service that was released stays so while any task of its stack runs: a dead database must not
/// keep the web server from being replaced. After the whole stack stood still, it waits again.
public final class Dependencies implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (!service.spec().dependsOn().isEmpty()) {
        release(inputs, service, plan);
      }
    }
    return plan.plan();
  }

  private static void release(Inputs inputs, Service service, PlanBuilder plan) {
    var state = inputs.state();
    var unmet = unmet(state, service);
    boolean isReleased = unmet.isEmpty() || (service.isReleased() && runs(state, service.stack()));
    if (isReleased != service.isReleased()) {
      plan.put(
          service.name()
              + (isReleased
                  ? " -> released"
                  : " -> held   " + unmet.map(TaskReason::text).orElse("")),
          service.withIsReleased(isReleased).withUpdatedAt(inputs.now()));
    }
  }

  /// What the new tasks of a service wait for, `waits for shop_db to be healthy`; empty: nothing.
  public static Optional<TaskReason> awaited(ClusterState state, Service service) {
    return service.isReleased() ? Optional.empty() : unmet(state, service);
  }

  private static Optional<TaskReason> unmet(ClusterState state, Service service) {
    for (var dependency : service.spec().dependsOn().entrySet()) {
      var name = dependency.getKey();
      var condition = dependency.getValue();
      var other = Optional.ofNullable(state.serviceIds().get(name)).flatMap(state::service);
      // Nothing waits for a service that was removed, or for a job's schedule.
      if (other.isPresent()
          && other.get().schedule().isEmpty()
          && !isMet(state, other.get(), condition)) {
        return Optional.of(
            TaskReason.of(
                CauseKind.DEPENDENCY, "waits for %s to %s".formatted(name, verb(condition)), name));
      }
    }
    return Optional.empty();
  }

  private static String verb(DependencyCondition condition) {
    return switch (condition) {
      case SERVICE_STARTED -> "start";
      case SERVICE_HEALTHY -> "be healthy";
      case SERVICE_COMPLETED_SUCCESSFULLY -> "complete successfully";
    };
  }

  /// A task with a health check is RUNNING only once it is healthy.
  private static boolean isMet(ClusterState state, Service other, DependencyCondition condition) {
    var tasks = state.tasksOfService(other.id()).values();
    long running = tasks.stream().filter(task -> NodeFitness.isRunning(state, task)).count();
    boolean isReplicated = other.spec().mode().isReplicated();
    long wanted =
        isReplicated
            ? other.spec().mode().replicas()
            : Math.max(
                1,
                running
                    + tasks.stream()
                        .filter(task -> task.isLive() && task.state() != TaskState.RUNNING)
                        .count());
    long completed = tasks.stream().filter(task -> task.state() == TaskState.COMPLETE).count();
    boolean isJob = other.spec().mode().isJob();
    // A service that starts again has a new task, and that one is waited for.
    boolean hasEnded = tasks.stream().allMatch(task -> task.state().isTerminal());
    return switch (condition) {
      case SERVICE_STARTED -> running > 0 || wanted == 0 || (completed > 0 && (isJob || hasEnded));
      case SERVICE_HEALTHY -> running >= wanted;
      case SERVICE_COMPLETED_SUCCESSFULLY -> completed >= (isJob ? wanted : 1);
    };
  }

  private static boolean runs(ClusterState state, String stack) {
    return state.services().values().stream()
        .filter(service -> service.stack().equals(stack))
        .flatMap(service -> state.tasksOfService(service.id()).values().stream())
        .anyMatch(task -> NodeFitness.isRunning(state, task));
  }
}
