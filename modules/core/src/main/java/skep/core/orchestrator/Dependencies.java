package skep.core.orchestrator;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.store.TaskReason;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ComposeOrder.Dependency;
import skep.model.DeployHold.Awaited;
import skep.model.RolloutState.Held;
import skep.model.Service;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Holds back the first tasks of services until the services that they depend on are ready. A
/// service that was released stays so while any task of its stack runs: a dead database must not
/// keep the web server from being replaced. After the whole stack stood still, it waits again.
/// [DeployHolds] orders the updates of services of `skep up`.
public final class Dependencies implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (ComposeOrder.hasDependencies(service.spec())) {
        release(inputs, service, plan);
      }
    }
    return plan.plan();
  }

  private static void release(Inputs inputs, Service service, PlanBuilder plan) {
    var state = inputs.state();
    boolean isAboutToStart = service.rules().deploysInOrder() && !hasRun(state, service);
    if (service.isReleased() && (isAboutToStart || runs(state, service.stack()))) {
      return;
    }
    var unmet = unmet(inputs, service);
    if (unmet.isEmpty() != service.isReleased()) {
      plan.put(
          service.name() + unmet.map(why -> " -> held   " + why.text()).orElse(" -> released"),
          service.withIsReleased(unmet.isEmpty()).withUpdatedAt(inputs.now()));
    }
  }

  /// What each new task of a service waits for, `waits for shop_db to be healthy`;
  /// [TaskReason#NONE] if it may start.
  public static Function<Task, TaskReason> awaited(Inputs inputs, Service service) {
    if (ComposeLabels.isCreated(service.labels())) {
      return _ -> TaskReason.NONE;
    }
    var start =
        service.isReleased() ? TaskReason.NONE : unmet(inputs, service).orElse(TaskReason.NONE);
    if (!(service.rollout() instanceof Held(var hold, _))) {
      return _ -> start;
    }
    var held = reason(hold.awaited().map(Awaited::service).orElse(""), hold.message());
    return task -> hold.allows(task) ? start : held;
  }

  /// Nothing waits for a service that was removed, or for a job's schedule.
  public static Optional<Service> find(ClusterState state, String name) {
    return Optional.ofNullable(state.serviceIds().get(name))
        .flatMap(state::service)
        .filter(other -> other.schedule().isEmpty());
  }

  /// The dependencies of `service` that apply now, by name. A dependency on another member of its
  /// cluster orders only the first start, because any member may be the primary later. It is also
  /// ignored while a member is outdated, because a new member and that update would wait for each
  /// other.
  public static Map<String, Dependency> of(ClusterState state, Service service) {
    var all = new LinkedHashMap<>(ComposeOrder.of(service.spec()).dependencies());
    var members = ServiceCluster.of(state, service).map(ServiceCluster::members).orElse(List.of());
    if (members.stream()
        .anyMatch(
            it -> it.isOutdated() || (it.service().id().equals(service.id()) && it.hasRun()))) {
      ServiceCluster.services(state, service).forEach(other -> all.remove(other.name()));
    }
    return all;
  }

  /// The services that `service` depends on, directly or through others.
  public static List<Service> allOf(ClusterState state, Service service) {
    var found = new ArrayList<>(List.of(service));
    var names = new TreeSet<>(List.of(service.name()));
    for (int next = 0; next < found.size(); next++) {
      for (var name : of(state, found.get(next)).keySet()) {
        if (names.add(name)) {
          find(state, name).ifPresent(found::add);
        }
      }
    }
    return found.subList(1, found.size());
  }

  /// Whether any of the service's tasks was let go.
  public static boolean hasRun(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream()
        .anyMatch(task -> task.state() != TaskState.NEW);
  }

  private static Optional<TaskReason> unmet(Inputs inputs, Service service) {
    var state = inputs.state();
    if (!ComposeOrder.hasDependencies(service.spec())) {
      return Optional.empty();
    }
    boolean isOrdered = service.rules().deploysInOrder();
    if (isOrdered && service.rollout().keptByHold().isEmpty() && !hasRun(state, service)) {
      return DeployHolds.awaited(state, service, inputs.now())
          .map(first -> reason(first.service(), first.message()));
    }
    for (var dependency : of(state, service).entrySet()) {
      var name = dependency.getKey();
      var condition = dependency.getValue().condition();
      if (find(state, name)
          .filter(other ->
              isOrdered ? isComing(inputs, other, condition) : !isMet(state, other, condition))
          .isPresent()) {
        return Optional.of(reason(name, text(name, condition)));
      }
    }
    return Optional.empty();
  }

  /// Compose restarts a container whatever its dependencies do. So a service of `skep up` that has
  /// run waits only for those that are starting without trouble, as after a reboot.
  private static boolean isComing(Inputs inputs, Service other, DependencyCondition condition) {
    return condition != DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY
        && (!other.rollout().isHeld() || other.rollout().keptByHold().isPresent())
        && Readiness.of(inputs.state(), other, condition, false, inputs.now()) == Readiness.PENDING;
  }

  private static TaskReason reason(String service, String text) {
    return TaskReason.of(CauseKind.DEPENDENCY, text, service);
  }

  static String text(String service, DependencyCondition condition) {
    return "waits for %s to %s".formatted(service, verb(condition));
  }

  private static String verb(DependencyCondition condition) {
    return switch (condition) {
      case SERVICE_STARTED -> "start";
      case SERVICE_HEALTHY -> "be healthy";
      case SERVICE_COMPLETED_SUCCESSFULLY -> "complete successfully";
    };
  }

  /// For `stack deploy`. A task with a health check is RUNNING only once it is healthy.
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
    long completed =
        tasks.stream()
            .filter(task -> task.state() == TaskState.COMPLETE)
            .map(Task::name)
            .distinct()
            .count();
    boolean isJob = other.spec().mode().isJob();
    // A service that starts again has a new task, and that one is waited for.
    boolean hasEnded = tasks.stream().allMatch(task -> task.state().isTerminal());
    return switch (condition) {
      case SERVICE_STARTED -> running > 0 || wanted == 0 || (completed > 0 && (isJob || hasEnded));
      case SERVICE_HEALTHY ->
          tasks.stream().filter(task -> NodeFitness.isHealthy(state, task)).count() >= wanted;
      case SERVICE_COMPLETED_SUCCESSFULLY ->
          isJob
              ? completed >= wanted && (isReplicated || tasks.stream().noneMatch(Task::isLive))
              : completed > 0;
    };
  }

  private static boolean runs(ClusterState state, String stack) {
    return state.services().values().stream()
        .filter(service -> service.stack().equals(stack))
        .flatMap(service -> state.tasksOfService(service.id()).values().stream())
        .anyMatch(task -> NodeFitness.isRunning(state, task));
  }
}
