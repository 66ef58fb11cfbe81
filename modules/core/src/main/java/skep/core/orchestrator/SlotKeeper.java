package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.volumes.CopyFacts;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskCause.CauseKind;

/// Decides, slot by slot, which tasks of one service are created, started and stopped.
///
/// A *slot* is a service's place for one replica. A task never changes its node, so restarting or
/// moving a task means creating a *successor* in the same slot. The reconcilers for replicated
/// services, global services and jobs choose the slots, mostly through [Rollout], and call [#keep],
/// [#replace], [#fill] or [#remove]. This class adds its decisions to the plan, and the scheduler
/// assigns the new tasks to nodes later in the same pass.
///
/// - A task that ended by itself is replaced after a delay, if its restart policy allows
///   ([Restarts]).
/// - A task that must leave its node ([NodeFitness]) is replaced without a new delay, whatever its
///   restart policy says. Only jobs and one-shots need their policy's permission.
/// - A task without data on a silent node stays until its successor serves ([LostContact]).
/// - By default, a successor waits at desired state READY until its predecessor has stopped or is
///   overdue. The successor does not wait for a predecessor on a Down node.
/// - In a start-first update, the predecessor runs until its successor is running. Services of
///   `skep up` replace a running task by the steps of a [Handover], both in updates and in drains.
/// - A member of a database cluster ([ServiceCluster]) is not stopped while its cluster needs it.
/// - An instance serves one service in one pass. It reads only its inputs, and changes only the
///   plan.
final class SlotKeeper {
  /// How long a successor waits for its predecessor to stop, in addition to the time for the
  /// predecessor's stop hooks and grace period.
  static final Duration STOP_MARGIN = Duration.ofMinutes(1);

  private final Inputs inputs;
  private final Service service;
  private final PlanBuilder plan;
  private final StopOrder stopOrder;
  private final Wave wave;
  private OptionalInt eligibleNodes = OptionalInt.empty();
  private Optional<Blueprint> blueprint = Optional.empty();

  SlotKeeper(Inputs inputs, Service service, PlanBuilder plan) {
    this(inputs, service, plan, Wave.NONE);
  }

  SlotKeeper(Inputs inputs, Service service, PlanBuilder plan, Wave wave) {
    this.wave = wave;
    this.inputs = inputs;
    this.service = service;
    this.plan = plan;
    this.stopOrder = new StopOrder(inputs.state(), inputs.now());
  }

  /// Restarts, moves or starts the task of an occupied slot, as needed. Updating a running task to
  /// a new spec is the job of [#replace].
  ///
  /// @return the task that now represents the slot
  Task keep(Slot slot) {
    var task = slot.newest().orElseThrow();
    if (isPassFull()) {
      return task;
    }
    stopOlder(slot, task);
    if (task.ignoresCluster().isPresent()
        && task.isLive()
        && !MemberStops.isDue(inputs.state(), task)) {
      // The operator's `--ignore-clusters` applied to a stop that is no longer planned.
      put(task.withIgnoresCluster(Optional.empty()), "protected", "nothing is to stop it any more");
      return task;
    }
    if (task.desiredState().compareTo(TaskState.RUNNING) > 0) {
      return lacksSuccessor(slot, task) ? createSuccessor(slot, task) : task;
    }
    if (task.state() == TaskState.ORPHANED) {
      return move(slot, task, "its node was removed");
    }
    if (task.state().isTerminal()) {
      return restart(slot, task);
    }
    var reason = NodeFitness.evictionReason(inputs.state(), task);
    if (reason.isEmpty()) {
      return startIfDue(slot, task);
    }
    if (mayOutlast(slot, task) && getsSuccessor(slot, task)) {
      return hasLostSuccessor(slot, task) ? task : createElsewhere(slot, task, reason.get());
    }
    return stopOrder.holds(task, plan) ? task : move(slot, task, reason.get());
  }

  /// Returns whether `silent` has had a successor in this outage of its node, which has ended and
  /// was not restarted.
  private boolean hasLostSuccessor(Slot slot, Task silent) {
    return LostContact.isNoted(silent)
        && slot.tasks().stream()
            .filter(other -> !other.createdAt().isBefore(silent.updatedAt()))
            .filter(other -> Handover.isSameVersion(inputs.state(), service, silent, other))
            .max(Comparator.comparing(Task::createdAt))
            .filter(Restarts::endedByItself)
            .isPresent();
  }

  /// Replaces the slot's task with a task of the service's current spec. The old task is stopped
  /// now, unless it may run beside its successor, as in a start-first update.
  ///
  /// @return the new task, or the old task if it cannot be replaced in this pass
  Task replace(Slot slot, String cause) {
    if (isPassFull()) {
      return slot.newest().orElseThrow();
    }
    var old = slot.newest().filter(task -> !mayOutlast(slot, task));
    if (old.isPresent() && !stop(old.get(), cause)) {
      return old.get();
    }
    return create(slot, Optional.empty(), new Start(Optional.empty(), 0), cause);
  }

  /// Creates a task of the service's current spec, and leaves the slot's task running until the new
  /// task has a node.
  void replaceOncePlaced(Slot slot, String cause) {
    if (!isPassFull()) {
      create(slot, Optional.empty(), new Start(Optional.empty(), 0), cause);
    }
  }

  /// Stops a canary whose slot has lost its task of the old version, and starts the old version
  /// again. Without an old task, the canary could not be compared with anything, and would have to
  /// take all requests.
  void restore(Slot slot, Blueprint old) {
    if (isPassFull()) {
      return;
    }
    int failures =
        slot.tasks().stream()
            .filter(
                task -> task.desiredState() == TaskState.RUNNING && Restarts.endedByItself(task))
            .mapToInt(task -> Restarts.failures(task, inputs.now()))
            .max()
            .orElse(0);
    var cause = "the canary has lost its old task";
    slot.tasks().stream()
        .filter(task -> !(mayOutlast(slot, task) && service.isOutdated(task, inputs.state()::node)))
        .forEach(task -> stop(task, cause));
    create(slot, Optional.of(old), new Start(Optional.empty(), failures), cause);
  }

  /// Returns whether the old version's tasks must keep running, because the comparison of the old
  /// and the new version may still lead to a rollback.
  boolean keepsOldTasks() {
    return Trials.keepsOldTasks(Trials.of(inputs.state(), service).comparison(), inputs.now());
  }

  /// Creates a task in a free slot.
  void fill(Slot slot, String cause) {
    if (!isPassFull()) {
      var earlierVersion = new ServingVersion(inputs.state(), service, slot).ofFreeSlot();
      create(slot, earlierVersion, new Start(Optional.empty(), 0), cause);
    }
  }

  /// Returns whether the plan has reached its size limit. If so, the rest of the service is
  /// scheduled for the next pass.
  boolean isPassFull() {
    return plan.isFull(service.id(), inputs.now());
  }

  /// Marks all tasks of the slot for removal, including the tasks that have ended.
  void remove(Slot slot, String cause) {
    for (var task : slot.tasks()) {
      if (task.desiredState() != TaskState.REMOVE && !isPassFull()) {
        put(task.withDesiredState(TaskState.REMOVE), "remove", cause);
      }
    }
  }

  /// Removes the slot like [#remove], for a service that is scaled to zero. A task is left running
  /// while the services that depend on it have yet to stop; see [StopOrder].
  void removeInOrder(Slot slot, String cause) {
    var removable = slot.tasks().stream().filter(task -> !stopOrder.holds(task, plan)).toList();
    remove(new Slot(slot.number(), slot.nodeId(), removable), cause);
  }

  /// Tells `task` to shut down, without creating a successor. Every stop for an update, a drain or
  /// a move goes through this method, so the members of database clusters are protected here.
  ///
  /// @return false if the task must keep running because its cluster needs it
  boolean stop(Task task, String cause) {
    if (isNeededByCluster(task)) {
      return false;
    }
    if (task.desiredState().compareTo(TaskState.SHUTDOWN) < 0) {
      put(task.withDesiredState(TaskState.SHUTDOWN), "shutdown", cause);
    }
    return true;
  }

  /// Returns the database cluster to which the service belongs, if any. The result reflects the
  /// stops that this pass has already decided.
  Optional<ServiceCluster> cluster() {
    return ServiceCluster.of(inputs.state(), service, plan::latest);
  }

  boolean isNeededByCluster(Task task) {
    return cluster()
        .flatMap(cluster -> MemberStops.obstacle(inputs.state(), cluster, plan.latest(task)))
        .isPresent();
  }

  /// Returns whether the slot belongs to a database cluster and another of its tasks still runs.
  /// Starting `task` would then give one member of the cluster two containers.
  private boolean followsRunningMember(Slot slot, Task task) {
    return ServiceCluster.isMember(service)
        && slot.tasks().stream()
            .anyMatch(other -> !other.id().equals(task.id()) && Member.runs(plan.latest(other)));
  }

  /// Returns whether `task` has no node yet, and follows a silent task that has to stop first. That
  /// task's node may be back by the time that `task` can start.
  private boolean mayMeetOldVersion(Slot slot, Task task) {
    var state = inputs.state();
    return task.nodeId().isEmpty()
        && slot.tasks().stream()
            .filter(old -> LostContact.outlastsSilence(state, service, old))
            .filter(old -> !Handover.isSameVersion(state, service, old, task))
            .anyMatch(old -> !UpdateOrder.startsFirst(state, service, old));
  }

  /// Shuts down the slot's tasks other than `newest`, except those that must serve until their
  /// successor is ready.
  void stopOlder(Slot slot, Task newest) {
    for (var task : slot.tasks()) {
      if (task.id().equals(newest.id()) || task.desiredState().compareTo(TaskState.SHUTDOWN) >= 0) {
        continue;
      }
      if (task.createdAt().isBefore(newest.createdAt())
          && LostContact.outlastsSilence(inputs.state(), service, task)) {
        if (isServing(newest) && !NodeFitness.mayBeRunning(inputs.state(), task)) {
          stop(task, "its node is down, and its successor is ready");
        }
      } else if (Handover.mayMove(inputs.state(), service, task)) {
        if (!awaitsMove(slot, task)
            && !failedBecauseOfNode(slot, newest)
            && !stopOrder.holds(task, plan)) {
          stop(task, NodeFitness.evictionReason(inputs.state(), task).orElseThrow());
        }
      } else if (!Handover.awaitsNode(inputs.state(), service, task, newest)
          && !(mayOutlast(slot, task) && needsOldTask(slot, newest))) {
        stop(
            task,
            task.createdAt().isAfter(newest.createdAt())
                ? "the slot keeps its old task"
                : "the slot has a newer task");
      }
    }
  }

  private boolean isServing(Task task) {
    return NodeFitness.isHealthy(inputs.state(), task)
        && task.status().cause().kind() != CauseKind.NOT_LISTENING;
  }

  /// Returns whether `task`, which has to leave its node, should keep serving while its successor
  /// starts elsewhere. If so, schedules a check for the end of that wait.
  private boolean awaitsMove(Slot slot, Task task) {
    var end =
        Handover.of(inputs.state(), service, slot)
            .filter(handover -> handover.old().id().equals(task.id()))
            .map(handover -> handover.moveEndsAt(inputs.now()))
            .filter(inputs.now()::isBefore);
    end.ifPresent(at -> plan.wakeAt(service.id(), at));
    return end.isPresent();
  }

  /// Returns whether the slot's old task must keep running beside its successor `newest`.
  private boolean needsOldTask(Slot slot, Task newest) {
    var handover = Handover.of(inputs.state(), service, slot);
    if (handover.isEmpty()) {
      return newest.state() != TaskState.RUNNING;
    }
    // Keep the old task while a canary is undecided. Also keep it if the successor is outdated,
    // because that successor is about to be replaced as well.
    if (hasCanary() || service.isOutdated(newest, inputs.state()::node)) {
      return true;
    }
    if (handover.get().hasSkippedStop()) {
      return false;
    }
    if (keepsOldTasks() && !newest.state().isTerminal()) {
      return true;
    }
    var end = handover.get().endsAt(inputs.now());
    end.filter(inputs.now()::isBefore).ifPresent(at -> plan.wakeAt(service.id(), at));
    return end.map(inputs.now()::isBefore).orElse(true)
        || (wave.keepsOldTasks() && !newest.state().isTerminal());
  }

  private boolean hasCanary() {
    return Trials.of(inputs.state(), service).canary().isPresent();
  }

  /// Returns whether `task` may keep running after its successor is created, as in a start-first
  /// update, in a [Handover], or on a silent node.
  private boolean mayOutlast(Slot slot, Task task) {
    if (LostContact.outlastsSilence(inputs.state(), service, task)) {
      return true;
    }
    if (Handover.appliesTo(service)) {
      return tasksHandingOver(slot).anyMatch(old -> old.id().equals(task.id()));
    }
    return task.isLive()
        && task.state() == TaskState.RUNNING
        && task.desiredState() == TaskState.RUNNING
        && UpdateOrder.startsFirst(inputs.state(), service, task)
        && NodeFitness.evictionReason(inputs.state(), task).isEmpty();
  }

  /// Returns the slot's tasks that serve until a successor takes over, in an update or in a drain.
  private Stream<Task> tasksHandingOver(Slot slot) {
    return Stream.concat(
        Handover.serving(inputs.state(), service, slot).stream(),
        Handover.moving(inputs.state(), service, slot).stream());
  }

  /// Handles a task that has ended, and creates its successor if the restart policy allows one or
  /// the node was at fault.
  private Task restart(Slot slot, Task ended) {
    var notBefore = Restarts.startAfter(ended, inputs.now());
    if (notBefore.isAfter(inputs.now())) {
      // The task failed during its own restart delay, for example while pulling its image. Its
      // successor would fail just as quickly, so wait: each delay allows only one attempt.
      plan.wakeAt(service.id(), notBefore);
      return ended;
    }
    var cause = ended.status().err().isEmpty() ? ended.state().wire() : ended.status().err();
    stop(ended, cause);
    if (!Restarts.allows(service, ended, slot.tasks(), inputs.now())
        && !failedBecauseOfNode(slot, ended)) {
      return ended.withDesiredState(TaskState.SHUTDOWN);
    }
    return createSuccessor(slot, ended);
  }

  /// Returns whether a task that was told to shut down still needs a successor, as when the leader
  /// was lost between writing the stop and writing the new task.
  ///
  /// A task that ended by itself is excluded if its restart policy limits the attempts. The earlier
  /// attempts may have left the policy's time window by now, and a refused restart must stay
  /// refused. The same holds for a successor that was cancelled in favour of such a task.
  private boolean lacksSuccessor(Slot slot, Task task) {
    var survivor =
        slot.tasks().stream()
            .filter(
                old -> Restarts.endedByItself(old) && old.createdAt().isBefore(task.createdAt()))
            .filter(old -> old.updatedAt().isAfter(task.updatedAt()))
            .findFirst();
    if (survivor.isPresent() && !getsSuccessor(slot, survivor.get())) {
      return false;
    }
    boolean countsAsAttempt =
        Restarts.endedByItself(task) && task.spec().restartPolicy().maxAttempts() > 0;
    boolean isOpen =
        slot.nodeId().isEmpty()
            || slot.nodeId().flatMap(inputs.state()::node).filter(NodeFitness::isOpen).isPresent();
    return (isOpen && !countsAsAttempt && getsSuccessor(slot, task))
        || (!Relocation.isRunOnce(service) && failedBecauseOfNode(slot, task));
  }

  /// Returns whether `task` is entitled to a successor. The restart policy decides if the container
  /// has ended without skep's doing, or if the service runs once.
  private boolean getsSuccessor(Slot slot, Task task) {
    return (!Relocation.isRunOnce(service) && isEvicted(task))
        || Restarts.allows(service, task, slot.tasks(), inputs.now())
        || task.nodeId()
            .flatMap(inputs.state()::node)
            .filter(node -> NodeReboots.replaces(task, node))
            .isPresent();
  }

  /// Returns whether skep takes `task` off its node. That is not so if the task has ended with a
  /// host that was shut down, and could only run there. The successor of a cluster's member is
  /// created only after the member has stopped.
  private boolean isEvicted(Task task) {
    var state = inputs.state();
    boolean isStoppedMember =
        ServiceCluster.isMember(service) && task.state() == TaskState.SHUTDOWN;
    return (!task.state().isTerminal() || task.state() == TaskState.ORPHANED || isStoppedMember)
        && NodeFitness.evictionReason(state, task).isPresent()
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> StatusTexts.hasNodeLeft(node.status().message()))
            .filter(node -> LostContact.isBound(state, service, task, node, _ -> true))
            .isEmpty();
  }

  private boolean failedBecauseOfNode(Slot slot, Task task) {
    return Relocation.isTurnedAway(inputs.state(), service, slot, task);
  }

  /// Creates the successor of a task that has ended or was shut down. A new restart delay applies
  /// only if the task has really ended and its node was not to blame.
  private Task createSuccessor(Slot slot, Task previous) {
    if (failedBecauseOfNode(slot, previous)) {
      return create(
          slot, new Start(Optional.empty(), previous.attempt() + 1), "its node could not start it");
    }
    if (LostContact.hasEndedWithNode(previous)) {
      return create(slot, new Start(Optional.empty(), 0), "its node is back");
    }
    if (previous.isToStart()) {
      return create(slot, new Start(Optional.empty(), 0), "its container cannot start again");
    }
    if (!Restarts.endedByItself(previous) && previous.state() != TaskState.SHUTDOWN) {
      var failures = Restarts.failuresBefore(previous, inputs.now());
      return create(slot, new Start(previous.startAfter(), failures), "its place is empty");
    }
    int nodes = slot.nodeId().isPresent() ? 1 : eligibleNodes();
    var delay = Restarts.delay(previous, nodes, inputs.now());
    var start =
        new Start(Optional.of(inputs.now().plus(delay)), Restarts.failures(previous, inputs.now()));
    return create(slot, start, "restart in " + delay.toSeconds() + " s");
  }

  /// Returns how many nodes accept tasks of the service. The count scans all nodes, so it is
  /// computed on first use and then cached.
  private int eligibleNodes() {
    if (eligibleNodes.isEmpty()) {
      int count = 0;
      for (var node : inputs.state().nodes().values()) {
        count += NodeFitness.isEligible(service, node) ? 1 : 0;
      }
      eligibleNodes = OptionalInt.of(count);
    }
    return eligibleNodes.getAsInt();
  }

  /// Stops a task that must leave its node, and creates a successor if the task is entitled to one.
  /// The successor gets no new restart delay, because the task did not fail. (Docker Swarm skips
  /// the delay only for a drained node, and applies it for a Down node.)
  private Task move(Slot slot, Task task, String cause) {
    if (!stop(task, cause)) {
      return task;
    }
    // A one-shot that stops for the move of a volume is replaced whatever its restart policy says,
    // so that the project is complete after the move.
    boolean isAllowed =
        getsSuccessor(slot, task)
            || NodeFitness.followedReason(inputs.state(), task).isPresent()
            || (!service.spec().mode().isJob()
                && new CopyFacts(inputs.state()).hold(task).isPresent());
    if (slot.nodeId().isPresent() || !isAllowed || followsRunningMember(slot, task)) {
      return task.withDesiredState(TaskState.SHUTDOWN);
    }
    return createElsewhere(slot, task, cause);
  }

  private Task createElsewhere(Slot slot, Task task, String cause) {
    var start = new Start(task.startAfter(), Restarts.failuresBefore(task, inputs.now()));
    return create(slot, start, cause);
  }

  /// Raises the desired state of a waiting task from READY to RUNNING once nothing holds it back.
  /// In a stop-first handover, this method first stops the old task, and a later pass starts
  /// `task`.
  private Task startIfDue(Slot slot, Task task) {
    if (task.desiredState() != TaskState.READY || CreatedServices.holds(service, task)) {
      return task;
    }
    var handover = Handover.of(inputs.state(), service, slot);
    if (handover.isPresent()
        && (!handover.get().isPrepared()
            || (wave.waiting().contains(task.id()) && !handover.get().isMove()))) {
      return task;
    }
    var startAt = startTime(slot, task);
    if (startAt.isAfter(inputs.now())) {
      plan.wakeAt(service.id(), startAt);
      return task;
    }
    var stopFirst = handover.map(Handover::order).filter(order -> !order.isStartFirst());
    if (stopFirst.isPresent()) {
      if (!hasCanary()) {
        stop(handover.orElseThrow().old(), stopFirst.get().text());
      }
      return task;
    }
    if (followsRunningMember(slot, task) || mayMeetOldVersion(slot, task)) {
      return task;
    }
    var started = task.withDesiredState(TaskState.RUNNING);
    put(started, "running", "may start now");
    return started;
  }

  /// The restart delay and the failure count that a new task begins with.
  ///
  /// @param notBefore the end of the restart delay; empty if there is no delay
  /// @param failures the number of consecutive failures in the slot before this task
  private record Start(Optional<Instant> notBefore, int failures) {}

  /// Returns the template for new tasks of the service. The template is cached, because computing
  /// it reads the labels of all services.
  private Blueprint blueprint() {
    if (blueprint.isEmpty()) {
      blueprint = Optional.of(Blueprint.released(inputs.state(), service));
    }
    return blueprint.get();
  }

  private Task create(Slot slot, Start start, String cause) {
    var earlierVersion = new ServingVersion(inputs.state(), service, slot).ofSuccessor();
    return create(slot, earlierVersion, start, cause);
  }

  /// Adds a new task to the slot. Its desired state is RUNNING if it may start at once, or else
  /// READY.
  ///
  /// @param earlierVersion the template to use; empty means the service's current template
  private Task create(Slot slot, Optional<Blueprint> earlierVersion, Start start, String cause) {
    var template = earlierVersion.orElseGet(this::blueprint);
    var now = inputs.now();
    var task =
        TaskBuilder.builder()
            .id(inputs.ids().get())
            .createdAt(createdAt(slot))
            .updatedAt(now)
            .serviceId(service.id())
            .serviceName(service.spec().name())
            .slot(slot.number())
            .nodeId(slot.nodeId())
            .spec(template.spec())
            .endpoint(template.endpoint())
            .specVersion(template.version())
            .status(TaskStatus.of(now, TaskState.NEW, "created"))
            .desiredState(TaskState.READY)
            .startAfter(start.notBefore().filter(now::isBefore))
            .attempt(start.failures())
            .build();
    var startAt = startTime(slot, task);
    if (startAt.isAfter(now)) {
      plan.wakeAt(service.id(), startAt);
    } else if (tasksHandingOver(slot).findAny().isEmpty()
        && !followsRunningMember(slot, task)
        && !mayMeetOldVersion(slot, task)
        && !CreatedServices.holds(service, task)) {
      task = task.withDesiredState(TaskState.RUNNING);
    }
    plan.put(task.name() + " -> new task   " + cause, task);
    return task;
  }

  /// Returns a creation time that is later than that of every other task in the slot, even if the
  /// previous leader's clock was ahead. The order matters, because the newest task represents the
  /// slot.
  private Instant createdAt(Slot slot) {
    return slot.tasks().stream()
        .map(Task::createdAt)
        .max(Instant::compareTo)
        .filter(latest -> !latest.isBefore(inputs.now()))
        .map(latest -> latest.plusNanos(1))
        .orElse(inputs.now());
  }

  /// Returns the time until which `task` must wait to start; a time in the past means that it may
  /// start now. The task waits first for its restart delay, and then for the slot's other tasks to
  /// stop. For that second wait the result is a deadline, and the wait ends earlier if they stop.
  private Instant startTime(Slot slot, Task task) {
    var time = Restarts.startAfter(task, inputs.now());
    if (time.isAfter(inputs.now())) {
      return time;
    }
    for (var other : slot.tasks()) {
      boolean isWaitedFor =
          NodeFitness.mayBeRunning(inputs.state(), other)
              && !Relocation.cannotHaveStarted(inputs.state(), other)
              && !mayOutlast(slot, other)
              && !mayStartBeside(slot, task, other);
      if (!other.id().equals(task.id()) && isWaitedFor) {
        var timeout = STOP_MARGIN.plus(other.stopLimit());
        // If an earlier leader's clock was days ahead, the slot's later tasks also get creation
        // times in the future (see createdAt). Such a time must not extend the wait.
        boolean isCreatedInFuture = task.createdAt().isAfter(inputs.now());
        var since = isCreatedInFuture ? task.updatedAt() : task.createdAt();
        // The old task may be told to stop only after its successor has found a node or pulled the
        // image, which may take long. The timeout therefore counts from the old task's last change.
        var changed = other.isLive() ? inputs.now() : other.updatedAt();
        boolean isStoppedLater =
            changed.isAfter(since) && changed.isBefore(inputs.now().plus(timeout));
        var deadline = (isStoppedLater ? changed : since).plus(timeout);
        time = deadline.isAfter(time) ? deadline : time;
      }
    }
    return time;
  }

  /// Returns whether `task` of a start-first service may start while the task `leaving` is still
  /// shutting down. It may not if `leaving` holds a host port, or was stopped to make room for
  /// `task`.
  private boolean mayStartBeside(Slot slot, Task task, Task leaving) {
    if (leaving.desiredState().compareTo(TaskState.SHUTDOWN) < 0
        || leaving.endpoint().ports().stream().anyMatch(PortConfig::isHostMode)
        || !UpdateOrder.startsFirst(inputs.state(), service, leaving)) {
      return false;
    }
    return !leaving.updatedAt().isAfter(task.createdAt())
        || slot.tasks().stream().anyMatch(other -> mayOutlast(slot, other));
  }

  private void put(Task task, String action, String cause) {
    plan.put(task.name() + " -> " + action + "   " + cause, task.withUpdatedAt(inputs.now()));
  }
}
