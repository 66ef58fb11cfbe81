package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import skep.core.canary.Trials;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// How far a service is from meeting a condition of `depends_on`, with Compose's meanings.
enum Readiness {
  MET,
  /// On its way.
  PENDING,
  /// Has failed or cannot be placed, and is still tried.
  TROUBLED,
  /// Will not meet the condition until somebody acts.
  FAILED;

  /// @param isDeploy whether only tasks of the service's current template count
  static Readiness of(
      ClusterState state,
      Service service,
      DependencyCondition condition,
      boolean isDeploy,
      Instant now) {
    var mode = service.spec().mode();
    var tasks = state.tasksOfService(service.id()).values().stream().map(Task::asEnded).toList();
    var all =
        (mode.isReplicated() ? Slot.byNumber(tasks).values() : Slot.byNode(tasks).values())
            .stream()
                .map(slot -> slot.in(state, service))
                .filter(slot ->
                    mode.isReplicated() ? slot.newest().isPresent() : GlobalReconciler.isHeld(slot))
                .toList();
    long wanted = mode.isReplicated() ? mode.replicas() : Math.max(1, all.size());
    var slots =
        all.stream()
            .filter(slot -> !isDeploy || !service.isOutdated(newest(slot), state::node))
            .toList();
    boolean isMet =
        switch (condition) {
          case SERVICE_STARTED ->
              wanted == 0 || slots.stream().anyMatch(slot -> hasStarted(state, slot, isDeploy));
          case SERVICE_HEALTHY ->
              count(slots, slot -> NodeFitness.isHealthy(state, newest(slot)))
                  >= wanted - lostMembers(state, service, all);
          case SERVICE_COMPLETED_SUCCESSFULLY ->
              count(slots, slot -> hasEnded(slot, TaskState.COMPLETE)) >= wanted;
        };
    if (isMet && !(isDeploy && Trials.of(state, service).canary().isPresent())) {
      return MET;
    }
    boolean awaitsEnd = condition == DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY;
    var open = slots.stream().filter(slot -> !awaitsEnd || !hasEnded(slot, TaskState.COMPLETE));
    if (service.rollout().isPaused() || open.anyMatch(slot -> hasGivenUp(service, slot, now))) {
      return FAILED;
    }
    return slots.stream().anyMatch(Readiness::isTroubled) ? TROUBLED : PENDING;
  }

  /// A cluster with a healthy majority serves without the members on lost nodes.
  private static long lostMembers(ClusterState state, Service service, List<Slot> slots) {
    return ServiceCluster.of(state, service).filter(ServiceCluster::hasMajority).stream()
        .flatMap(
            cluster -> slots.stream().flatMap(slot -> cluster.member(newest(slot).name()).stream()))
        .filter(Member::isOnLostNode)
        .count();
  }

  private static long count(List<Slot> slots, Predicate<Slot> test) {
    return slots.stream().filter(test).count();
  }

  private static Task newest(Slot slot) {
    return slot.newest().orElseThrow();
  }

  /// In a deployment a container has started even if it has exited since.
  private static boolean hasStarted(ClusterState state, Slot slot, boolean isDeploy) {
    var task = newest(slot);
    boolean isUp =
        task.isLive()
            && task.containerState().compareTo(TaskState.STARTING) >= 0
            && NodeFitness.mayBeRunning(state, task);
    return isUp
        || task.state() == TaskState.COMPLETE
        || (isDeploy && (hasEnded(slot, TaskState.COMPLETE) || hasEnded(slot, TaskState.FAILED)));
  }

  /// Whether a task of the slot's newest version has ended in this way.
  private static boolean hasEnded(Slot slot, TaskState end) {
    var version = newest(slot).specVersion();
    return slot.tasks().stream()
        .anyMatch(task -> task.state() == end && task.specVersion().equals(version));
  }

  private static boolean hasGivenUp(Service service, Slot slot, Instant now) {
    var task = newest(slot);
    return (task.isLive() && (task.staysStopped() || StartTimeout.isExceeded(service, task)))
        || (task.desiredState() == TaskState.SHUTDOWN
            && !Restarts.allows(service, task, slot.tasks(), now));
  }

  /// A reboot is no trouble: the service is about to start again.
  private static boolean isTroubled(Slot slot) {
    var task = newest(slot);
    var cause = task.status().cause().kind();
    return Slot.lacksNode(task)
        || task.unhealthy().isPresent()
        || (cause == CauseKind.NOT_HEALTHY_YET
            && task.status().cause().subjects().contains(TaskCause.RETRIES_USED))
        || (cause == CauseKind.CONTACT_LOST && !task.status().err().isEmpty())
        || slot.tasks().stream()
            .limit(2)
            .filter(each -> each.specVersion().equals(task.specVersion()))
            .filter(each -> Restarts.endedByItself(each) && each.state() != TaskState.COMPLETE)
            .map(each -> each.status().cause().kind())
            .anyMatch(kind -> kind != CauseKind.INTERRUPTED && kind != CauseKind.MAYBE_POWER_CUT);
  }
}
