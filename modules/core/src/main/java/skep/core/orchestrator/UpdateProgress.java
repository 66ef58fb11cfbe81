package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.revisions.ReturnedSpecs;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Deployment.PriorState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.spec.StartTimeout;

/// Tracks the update of a service's template, and handles failing tasks: pause, rollback or
/// continue. Everything is computed from the tasks and the service's update status, so a new leader
/// continues where the old one stopped.
///
/// Unlike in Swarm, a new task that ends by itself during the update is a failure, however long it
/// ran before: its start time is not stored.
final class UpdateProgress {
  /// After so many consecutive failures, an old version is not expected to run again.
  private static final int CRASH_LOOP = 3;

  private final Inputs inputs;
  private final PlanBuilder plan;

  UpdateProgress(Inputs inputs, PlanBuilder plan) {
    this.inputs = inputs;
    this.plan = plan;
  }

  /// @param slots all needed and none free
  /// @return the service with its update begun, paused or completed, or with its previous template
  Service advance(Service service, List<Slot> slots) {
    var next = next(service, slots);
    if (!next.equals(service)) {
      var status = next.updateStatus().orElseThrow().withRevision(inputs.state().revision() + 1);
      plan.put(
          service.spec().name() + " -> " + status.state() + "   " + status.message(),
          next.withUpdateStatus(Optional.of(status)).withUpdatedAt(inputs.now()));
    }
    return next;
  }

  private Service next(Service service, List<Slot> slots) {
    var rollout = Trials.of(inputs.state(), service);
    var state = rollout.state();
    if (state.isPaused() || ComposeLabels.isCreated(service.labels())) {
      return service;
    }
    var ofCluster = failedWithCluster(service, slots);
    if (ofCluster.isPresent() || state.isHeld()) {
      return ofCluster.orElse(service);
    }
    var cause = causeToTakeBack(service);
    if (cause.isPresent() && rollout.canary().isEmpty()) {
      return failed(service, service.updateStatus().orElseThrow(), ": " + cause.get(), slots, true);
    }
    long outdated = slots.stream().filter(slot -> isOutdated(service, slot)).count();
    var canary = rollout.canary();
    if (!state.isUpdating()) {
      var begun = UpdateStatus.updating(inputs.now(), placed(service, slots));
      return outdated == 0 && canary.isEmpty()
          ? service
          : service.withUpdateStatus(Optional.of(withCanary(canary, begun)));
    }
    var status = service.updateStatus().orElseThrow();
    if (state.canaryText().isPresent()) {
      status = status.withMessage(UpdateStatus.updating(inputs.now(), 0).message());
    }
    var active = withCanary(canary, status);
    if (canary.isPresent() && canary.get().progress().outcome() == CanaryOutcome.FAILED) {
      // The rollout first stops a canary that has lost its old task. In a rollback, that canary
      // would count as its slot's old task, and serve until it is replaced.
      return slots.stream().anyMatch(slot -> restoresOldTask(service, slot))
          ? service
          : failed(service, active, ": " + canary.get().progress().text(), slots, true);
    }
    if (canary.isPresent() && isOldVersionDown(service, slots)) {
      var why =
          ": the canary cannot be judged, because the previous version does not run; --canary 0 deploys without one";
      return failed(service, active, why, slots, true);
    }
    var worse = rollout.comparison().filter(it -> it.takesBack() && it.hasFailed());
    if (worse.isPresent() && hasRunningOldTask(service)) {
      boolean rollsBack =
          rollout.serving().isPresent()
              && (canary.isPresent() || !Trials.hasData(service) || asksForRollback(service));
      return failed(service, active, ": " + worse.get().reason(), slots, rollsBack);
    }
    if (outdated > 0 && GlobalReconciler.fitsNoNode(inputs.state(), service)) {
      var constraints = String.join(", ", service.taskSpec().placement().constraints());
      return failed(
          service, active, ": no node fits " + constraints, slots, asksForRollback(service));
    }
    if (active.slots() == 0 && outdated > 0) {
      return service.withUpdateStatus(Optional.of(active.withSlots(placed(service, slots))));
    }
    var failed = slots.stream().flatMap(slot -> whyFailed(service, slot).stream()).toList();
    // A one-shot that was rolled back by itself would pass for the version that others await.
    if (!failed.isEmpty()
        && !ComposeOrder.of(service.spec()).isOneShot()
        && (canary.isPresent() || isTooMany(failed.size(), active, service.updateRules()))) {
      boolean rollsBack = asksForRollback(service) && !wasNoBetter(service);
      return failed(service, active, failed.getFirst(), slots, rollsBack);
    }
    boolean isDone = outdated == 0 && canary.isEmpty() && areSettled(service, active, slots);
    return service.withUpdateStatus(
        Optional.of(isDone ? active.completed(inputs.now()) : withOrder(service, active, slots)));
  }

  /// Returns the crashes or the failed requests, as text, for which a running deployment rolls the
  /// service back.
  private Optional<String> causeToTakeBack(Service service) {
    if (!asksForRollback(service)
        || service.updateStatus().isEmpty()
        || service.rollout().isRollback()) {
      return Optional.empty();
    }
    return running(service).flatMap(it -> it.causeToTakeBack().stream()).findFirst();
  }

  private Stream<ReleaseCrashes> running(Service service) {
    return ReleaseCrashes.of(inputs.state(), service).filter(it -> it.release().isRunning());
  }

  /// Whether a rollback would start a version that was crashing before the release.
  private boolean wasNoBetter(Service service) {
    return !hasRunningOldTask(service)
        && ReleaseCrashes.of(inputs.state(), service)
            .limit(1)
            .anyMatch(it -> it.rollout().prior().equals(Optional.of(PriorState.CRASHING)));
  }

  /// The service with its update ended, if its [ClusterRelease] has failed on any member.
  private Optional<Service> failedWithCluster(Service service, List<Slot> slots) {
    if (!ServiceCluster.hasOutdatedMember(inputs.state(), service)) {
      return Optional.empty();
    }
    var release = new ClusterRelease(inputs.state(), service);
    var member = release.failedMember(inputs.now());
    if (member.isEmpty()) {
      release
          .overrideEndsAt()
          .filter(inputs.now()::isBefore)
          .ifPresent(at -> plan.wakeAt(service.id(), at));
      return Optional.empty();
    }
    var why =
        slots.stream()
            .flatMap(slot -> whyFailed(service, slot).stream())
            .findFirst()
            .orElse(": the release has failed on " + member.get().name());
    var status =
        service.rollout().isUpdating()
            ? service.updateStatus().orElseThrow()
            : UpdateStatus.updating(inputs.now(), placed(service, slots));
    return Optional.of(failed(service, status, why, slots, asksForRollback(service)));
  }

  private boolean restoresOldTask(Service service, Slot slot) {
    var serving = new ServingVersion(inputs.state(), service, slot);
    return serving.hasLoneCanary() && serving.ofLoneCanary().isPresent();
  }

  private boolean asksForRollback(Service service) {
    return ReleaseCrashes.asksForRollback(
        service, running(service).map(ReleaseCrashes::rollout).findFirst());
  }

  private boolean hasRunningOldTask(Service service) {
    return Trials.oldTasks(inputs.state(), service).stream()
        .anyMatch(task -> NodeFitness.isRunning(inputs.state(), task));
  }

  /// Whether a canary will get no old task to be compared with.
  private boolean isOldVersionDown(Service service, List<Slot> slots) {
    return !slots.isEmpty()
        && !hasRunningOldTask(service)
        && slots.stream().allMatch(slot -> isOldVersionDown(service, slot));
  }

  private boolean isOldVersionDown(Service service, Slot slot) {
    if (!isOutdated(service, slot)) {
      return new ServingVersion(inputs.state(), service, slot).ofLoneCanary().isEmpty();
    }
    var task = slot.newest().orElseThrow();
    return task.attempt() >= CRASH_LOOP
        || (Restarts.endedByItself(task)
            && !Restarts.allows(service, task, slot.tasks(), inputs.now()));
  }

  /// The message tells clients, which cannot read the canary, why the update waits.
  private static UpdateStatus withCanary(Optional<Canary> canary, UpdateStatus status) {
    return canary
        .map(it -> status.withMessage(StatusTexts.canary(it.progress().rule())))
        .orElse(status);
  }

  /// The end of the message about a slot whose update has failed; empty if it has not.
  private Optional<String> whyFailed(Service service, Slot slot) {
    var failure = failure(inputs.state(), service, slot);
    if (failure
        .filter(task -> task.state() == TaskState.COMPLETE && !hasFailed(task))
        .isPresent()) {
      return Optional.of(": %s exited with 0 instead of serving".formatted(failure.get().name()));
    }
    if (failure.flatMap(Task::unhealthy).isPresent()) {
      // Unlike a task, this message is also shown to users who may not read the check's output.
      return Optional.of(": %s turned unhealthy".formatted(failure.get().name()));
    }
    if (failure.isPresent()) {
      return Optional.of(" due to failure or early termination of task " + failure.get().id());
    }
    var overdue = SharedVolumes.overdueSuccessor(inputs.state(), service, slot);
    if (overdue.isPresent()) {
      return Optional.of(
          ": %s was not ready within its start timeout".formatted(overdue.get().name()));
    }
    if (Handover.isLostBeforePlacement(inputs.state(), service, slot)) {
      var successor = slot.newest().orElseThrow();
      return Optional.of(
          ": %s finds no node, and its old task has to be replaced: %s"
              .formatted(successor.name(), successor.status().err()));
    }
    var handover = Handover.of(inputs.state(), service, slot);
    if (Trials.of(inputs.state(), service).canary().isPresent()) {
      var order = handover.filter(Handover::isPrepared).map(Handover::order);
      if (order.filter(it -> !it.isStartFirst()).isPresent()) {
        return Optional.of(": the canary cannot run beside its old task: " + order.get().reason());
      }
    }
    var limit = handover.flatMap(each -> each.givesUpAt(inputs.now()));
    if (limit.filter(inputs.now()::isBefore).isPresent()) {
      plan.wakeAt(service.id(), limit.get());
      return Optional.empty();
    }
    return handover
        .filter(_ -> limit.isPresent())
        .map(Handover::successor)
        .map(task -> ": %s cannot be prepared: %s".formatted(task.name(), task.status().err()));
  }

  /// Says when a task stops first against the plan. An automatic rollback keeps its cause.
  private UpdateStatus withOrder(Service service, UpdateStatus status, List<Slot> slots) {
    var waiting = Wave.of(inputs.state(), service, slots, inputs.now(), _ -> false).waiting();
    return slots.stream()
        .filter(_ -> service.rollout().automaticRollbackText().isEmpty())
        .flatMap(slot -> Handover.of(inputs.state(), service, slot).stream())
        .filter(each -> each.isPrepared() && !waiting.contains(each.successor().id()))
        .flatMap(each ->
            each
                .lackOfRoom(each.successor())
                .map(why -> StatusTexts.stopsFirst(each.old().name(), why))
                .stream())
        .findFirst()
        .map(status::withMessage)
        .orElse(status);
  }

  /// The number of outdated slots that have a node, and at least one: so many must have one after
  /// the update.
  private long placed(Service service, List<Slot> slots) {
    return Math.max(
        1,
        slots.stream()
            .filter(slot -> isOutdated(service, slot) && !slot.isUnplaced() && !isStranded(slot))
            .count());
  }

  private boolean isStranded(Slot slot) {
    return slot.isRunning()
        && slot.newest().filter(task -> NodeFitness.isRunning(inputs.state(), task)).isEmpty();
  }

  private static boolean isTooMany(int failed, UpdateStatus status, UpdateConfig rules) {
    return !rules.failureAction().equals("continue")
        && (double) failed / Math.max(1, status.slots()) > rules.maxFailureRatio();
  }

  private Service failed(
      Service service, UpdateStatus status, String why, List<Slot> slots, boolean rollsBack) {
    var previous =
        service
            .previousSpec()
            .map(spec -> ReturnedSpecs.takenBack(service, spec))
            .filter(spec -> !spec.equals(service.spec()));
    boolean isTakenBack =
        rollsBack
            && !status.isRollback()
            && previous.isPresent()
            && slots.stream()
                .flatMap(slot -> slot.newest().stream())
                .noneMatch(newest -> StartTimeout.protects(service, newest));
    if (!isTakenBack) {
      var what = status.isRollback() ? "rollback" : "update";
      return service.withUpdateStatus(Optional.of(status.paused(what + " paused" + why)));
    }
    var restored =
        service
            .withSpec(ServiceCluster.following(service, previous.orElseThrow()))
            .withPreviousSpec(Optional.empty())
            .withSpecVersion(new Version(inputs.state().revision() + 1))
            .withUpdateStatus(
                Optional.of(UpdateStatus.rollingBack(inputs.now(), StatusTexts.ROLLED_BACK + why)));
    new ClusterRelease(inputs.state(), restored)
        .begun(Optional.empty(), inputs.now())
        .ifPresent(trial -> plan.put(service.name() + " -> its cluster goes back", trial));
    return restored;
  }

  private boolean isOutdated(Service service, Slot slot) {
    return slot.newest().filter(task -> service.isOutdated(task, inputs.state()::node)).isPresent();
  }

  /// A failed or unhealthy task of the new template; empty if the slot has none.
  static Optional<Task> failure(ClusterState state, Service service, Slot slot) {
    for (var task : slot.tasks()) {
      boolean isBad =
          (hasFailed(task)
                  && !isRetried(task)
                  && !isAwaitingOthers(state, service, slot, task)
                  && !Relocation.isTurnedAway(state, service, slot, task))
              || (task.state() == TaskState.COMPLETE && ServiceCluster.isMember(service))
              || (task.unhealthy().isPresent()
                  && !new ClusterRelease(state, service).hasPassed(task));
      if (task.specVersion().equals(service.specVersion()) && isBad) {
        return Optional.of(task);
      }
    }
    return Handover.of(state, service, slot)
        .filter(Handover::hasServerExited)
        .map(Handover::successor)
        .filter(task -> task.specVersion().equals(service.specVersion()));
  }

  /// A task that ended with its host says nothing about the update. Its successor will.
  private static boolean isRetried(Task task) {
    return Restarts.isInterrupted(task)
        && task.spec().restartPolicy().condition() == RestartCondition.ANY;
  }

  /// Whether the task has crashed while its release was starting another service, and its restart
  /// policy allows another attempt.
  private static boolean isAwaitingOthers(
      ClusterState state, Service service, Slot slot, Task task) {
    return ReleaseCrashes.of(state, service).anyMatch(it -> it.excuses(task))
        && Restarts.allows(service, task, slot.tasks(), task.updatedAt());
  }

  static boolean hasFailed(Task task) {
    boolean isMeantToLast = task.spec().restartPolicy().condition() == RestartCondition.ANY;
    return Restarts.endedByItself(task) && (task.state() != TaskState.COMPLETE || isMeantToLast);
  }

  /// Whether every slot has run for the monitor time, or has a tolerated failure. Slots without a
  /// node do not count, unless fewer have one than before the update.
  private boolean areSettled(Service service, UpdateStatus status, List<Slot> slots) {
    long replaced =
        slots.stream()
            .filter(slot ->
                slot.newest()
                    .filter(task ->
                        task.specVersion().equals(service.specVersion()) && !Slot.lacksNode(task))
                    .isPresent())
            .count();
    boolean hasLostNone = replaced >= Math.max(1, status.slots());
    var monitor = service.updateRules().monitorOrDefault();
    // A rollback that keeps all tasks would end before a waiting client has seen its cause.
    var latest =
        status
            .startedAt()
            .filter(start ->
                service.rollout().automaticRollbackText().isPresent()
                    && !start.isAfter(inputs.now()))
            .map(start -> start.plus(monitor))
            .orElse(Instant.EPOCH);
    for (var slot : slots) {
      var task = slot.newest().orElseThrow();
      if (task.desiredState().compareTo(TaskState.RUNNING) > 0
          || failure(inputs.state(), service, slot).isPresent()
          || (hasLostNone && slot.isUnplaced())) {
        continue;
      }
      if (!slot.isRunning() || Handover.of(inputs.state(), service, slot).isPresent()) {
        return false;
      }
      var settledAt = task.status().timestamp().plus(monitor);
      latest = settledAt.isAfter(latest) ? settledAt : latest;
    }
    if (latest.isAfter(inputs.now())) {
      plan.wakeAt(service.id(), latest);
      return false;
    }
    return true;
  }
}
