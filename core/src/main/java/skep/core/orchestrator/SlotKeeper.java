package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.UpdateRoom;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject.Version;
import skep.model.ComposeOrder;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// Keeps the slots of one service filled: replaces tasks that ended, moves tasks that lost their
/// node, and starts tasks whose delay is over. A replacement stays at desired state READY until its
/// predecessor has stopped (stop-first), so a slot never runs twice on nodes that answer. In a
/// start-first update, the predecessor runs until its replacement does. Services of `skep up`
/// replace a running task by a {@link Handover}, in an update and in a drain.
final class SlotKeeper {
  /// How long a replacement waits for its predecessor beyond the stop grace period.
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

  /// Restarts, moves or starts the slot's task if needed; does not update its template. For slots
  /// that are not free.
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
      put(task.withIgnoresCluster(Optional.empty()), "protected", "nothing is to stop it any more");
      return task;
    }
    if (task.desiredState().compareTo(TaskState.RUNNING) > 0) {
      return lacksSuccessor(slot, task) ? succeed(slot, task) : task;
    }
    if (task.state() == TaskState.ORPHANED) {
      return move(slot, task, "its node was removed");
    }
    if (task.state().isTerminal()) {
      return restart(slot, task);
    }
    var reason = NodeFitness.evictionReason(inputs.state(), task);
    if (reason.isEmpty()) {
      return promote(slot, task);
    }
    if (mayOutlast(slot, task) && getsSuccessor(slot, task)) {
      return createElsewhere(slot, task, reason.get());
    }
    return stopOrder.holds(task, plan) ? task : move(slot, task, reason.get());
  }

  /// Creates a task from the current template that replaces the one in the slot. A running task is
  /// stopped first, or in a start-first update after the new one runs.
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

  /// Stops a canary that has lost its old task, and starts the old version again. Alone, the canary
  /// could not be judged, and would have to take all requests.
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

  /// Whether a comparison may still take the service's version back.
  boolean keepsOldTasks() {
    return Trials.keepsOldTasks(Trials.of(inputs.state(), service).comparison(), inputs.now());
  }

  /// Creates the first task of a free slot.
  void fill(Slot slot, String cause) {
    if (!isPassFull()) {
      var kept = new ServingVersion(inputs.state(), service, slot).ofFreeSlot();
      create(slot, kept, new Start(Optional.empty(), 0), cause);
    }
  }

  /// The rest of the service is left to the next pass.
  boolean isPassFull() {
    return plan.isFull(service.id(), inputs.now());
  }

  /// Removes all tasks of the slot, its history included.
  void remove(Slot slot, String cause) {
    for (var task : slot.tasks()) {
      if (task.desiredState() != TaskState.REMOVE && !isPassFull()) {
        put(task.withDesiredState(TaskState.REMOVE), "remove", cause);
      }
    }
  }

  /// The same for a service without replicas. A task may have to wait, see [StopOrder].
  void removeInOrder(Slot slot, String cause) {
    var free = slot.tasks().stream().filter(task -> !stopOrder.holds(task, plan)).toList();
    remove(new Slot(slot.number(), slot.nodeId(), free), cause);
  }

  /// Shuts down the slot's task without replacing it. Every stop for an update, a drain or a move
  /// passes here, so this is where a member of a cluster is protected.
  ///
  /// @return false if the task has to keep running for its cluster
  boolean stop(Task task, String cause) {
    if (isNeededByCluster(task)) {
      return false;
    }
    if (task.desiredState().compareTo(TaskState.SHUTDOWN) < 0) {
      put(task.withDesiredState(TaskState.SHUTDOWN), "shutdown", cause);
    }
    return true;
  }

  /// The service's cluster, with the stops that this pass has decided so far.
  Optional<ServiceCluster> cluster() {
    return ServiceCluster.of(inputs.state(), service, plan::latest);
  }

  boolean isNeededByCluster(Task task) {
    return cluster()
        .flatMap(cluster -> MemberStops.obstacle(inputs.state(), cluster, plan.latest(task)))
        .isPresent();
  }

  /// Whether `task` would be a member's second container, because its cluster still needs the
  /// first.
  private boolean followsRunningMember(Slot slot, Task task) {
    return ServiceCluster.isMember(service)
        && slot.tasks().stream()
            .anyMatch(other -> !other.id().equals(task.id()) && Member.runs(plan.latest(other)));
  }

  /// Shuts down the tasks that `newest` replaces.
  void stopOlder(Slot slot, Task newest) {
    for (var task : slot.tasks()) {
      if (task.id().equals(newest.id()) || task.desiredState().compareTo(TaskState.SHUTDOWN) >= 0) {
        continue;
      }
      if (Handover.mayMove(inputs.state(), service, task)) {
        if (!awaitsMove(slot, task) && !stopOrder.holds(task, plan)) {
          stop(task, NodeFitness.evictionReason(inputs.state(), task).orElseThrow());
        }
      } else if (!(mayOutlast(slot, task) && isNeededBeside(slot, newest))) {
        stop(
            task,
            task.createdAt().isAfter(newest.createdAt())
                ? "the slot keeps its old task"
                : "the slot has a newer task");
      }
    }
  }

  /// Whether `task` serves on the node that it has to leave, until its successor does.
  private boolean awaitsMove(Slot slot, Task task) {
    var end =
        Handover.of(inputs.state(), service, slot)
            .filter(handover -> handover.old().id().equals(task.id()))
            .map(handover -> handover.moveEndsAt(inputs.now()))
            .filter(inputs.now()::isBefore);
    end.ifPresent(at -> plan.wakeAt(service.id(), at));
    return end.isPresent();
  }

  /// Whether the slot still needs its old task.
  private boolean isNeededBeside(Slot slot, Task newest) {
    var handover = Handover.of(inputs.state(), service, slot);
    if (handover.isEmpty()) {
      return newest.state() != TaskState.RUNNING;
    }
    // An outdated successor is about to be replaced itself.
    if (hasCanary() || service.isOutdated(newest, inputs.state()::node)) {
      return true;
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

  /// Whether `task` may run beside its replacement: in a start-first update, or in a handover.
  private boolean mayOutlast(Slot slot, Task task) {
    if (Handover.appliesTo(service)) {
      return outlasting(slot).anyMatch(old -> old.id().equals(task.id()));
    }
    return task.isLive()
        && task.state() == TaskState.RUNNING
        && task.desiredState() == TaskState.RUNNING
        && startsFirst(task)
        && NodeFitness.evictionReason(inputs.state(), task).isEmpty();
  }

  /// The tasks that hand over to a new task of the slot.
  private Stream<Task> outlasting(Slot slot) {
    return Stream.concat(
        Handover.serving(inputs.state(), service, slot).stream(),
        Handover.moving(inputs.state(), service, slot).stream());
  }

  private Task restart(Slot slot, Task ended) {
    var notBefore = Restarts.startAfter(ended, inputs.now());
    if (notBefore.isAfter(inputs.now())) {
      // The predecessor failed while this task waited to start, so it would fail as quickly: one
      // attempt per delay.
      plan.wakeAt(service.id(), notBefore);
      return ended;
    }
    var end = ended.status().err().isEmpty() ? ended.state().wire() : ended.status().err();
    stop(ended, end);
    if (!Restarts.allows(service, ended, slot.tasks(), inputs.now())
        && !isTurnedAway(slot, ended)) {
      return ended.withDesiredState(TaskState.SHUTDOWN);
    }
    return succeed(slot, ended);
  }

  /// Whether the slot's task was shut down but not replaced, because the leader was lost between
  /// the two. With a limit of attempts, a task that ended by itself is not replaced here: its
  /// window may have passed.
  private boolean lacksSuccessor(Slot slot, Task task) {
    boolean isCounted =
        Restarts.endedByItself(task) && task.spec().restartPolicy().maxAttempts() > 0;
    boolean isOpen =
        slot.nodeId().isEmpty()
            || slot.nodeId().flatMap(inputs.state()::node).filter(NodeFitness::isOpen).isPresent();
    return (isOpen && !isCounted && getsSuccessor(slot, task))
        || (!Relocation.isRunOnce(service) && isTurnedAway(slot, task));
  }

  private boolean getsSuccessor(Slot slot, Task task) {
    return Restarts.allows(service, task, slot.tasks(), inputs.now())
        || task.nodeId()
            .flatMap(inputs.state()::node)
            .filter(node -> NodeReboots.replaces(task, node))
            .isPresent();
  }

  private boolean isTurnedAway(Slot slot, Task task) {
    return Relocation.isTurnedAway(inputs.state(), service, slot, task);
  }

  private Task succeed(Slot slot, Task before) {
    if (isTurnedAway(slot, before)) {
      return create(slot, new Start(Optional.empty(), before.attempt() + 1), "its node is full");
    }
    if (LostContact.hasEndedWithNode(before)) {
      return create(slot, new Start(Optional.empty(), 0), "its node is back");
    }
    if (before.isToStart()) {
      return create(slot, new Start(Optional.empty(), 0), "its container cannot start again");
    }
    if (!Restarts.endedByItself(before) && before.state() != TaskState.SHUTDOWN) {
      var failures = Restarts.failuresBefore(before, inputs.now());
      return create(slot, new Start(before.startAfter(), failures), "its place is empty");
    }
    int nodes = slot.nodeId().isPresent() ? 1 : eligibleNodes();
    var delay = Restarts.delay(before, nodes, inputs.now());
    var start =
        new Start(Optional.of(inputs.now().plus(delay)), Restarts.failures(before, inputs.now()));
    return create(slot, start, "restart in " + delay.toSeconds() + " s");
  }

  /// Counted once per pass, and only for services with failures.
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

  /// Moves a task at once, without the restart delay, because the task did not fail. Swarm waits
  /// for the delay when a node is Down, and skips it only when a node is drained.
  private Task move(Slot slot, Task task, String cause) {
    if (!stop(task, cause)) {
      return task;
    }
    // A move of its volumes gives a service back as it found it, whatever the restart policy.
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

  private Task promote(Slot slot, Task task) {
    if (task.desiredState() != TaskState.READY || CreatedServices.holds(service, task)) {
      return task;
    }
    var handover = Handover.of(inputs.state(), service, slot);
    if (handover.isPresent()
        && (!handover.get().isPrepared()
            || (wave.waiting().contains(task.id()) && !handover.get().isMove()))) {
      return task;
    }
    var next = startTime(slot, task);
    if (next.isAfter(inputs.now())) {
      plan.wakeAt(service.id(), next);
      return task;
    }
    var stopFirst = handover.map(Handover::order).filter(order -> !order.isStartFirst());
    if (stopFirst.isPresent()) {
      if (!hasCanary()) {
        stop(handover.orElseThrow().old(), stopFirst.get().text());
      }
      return task;
    }
    if (followsRunningMember(slot, task)) {
      return task;
    }
    var started = task.withDesiredState(TaskState.RUNNING);
    put(started, "running", "may start now");
    return started;
  }

  /// @param notBefore end of the restart delay; empty: now
  /// @param failures number of consecutive failures before this task
  private record Start(Optional<Instant> notBefore, int failures) {}

  /// Computed once, because it reads the labels of all services.
  private Blueprint blueprint() {
    if (blueprint.isEmpty()) {
      blueprint = Optional.of(Blueprint.released(inputs.state(), service));
    }
    return blueprint.get();
  }

  private Task create(Slot slot, Start start, String cause) {
    var kept = new ServingVersion(inputs.state(), service, slot).ofSuccessor();
    return create(slot, kept, start, cause);
  }

  /// @param kept an earlier version, in place of the service's own
  private Task create(Slot slot, Optional<Blueprint> kept, Start start, String cause) {
    var made = kept.orElseGet(this::blueprint);
    var now = inputs.now();
    var task =
        new Task(
            inputs.ids().get(),
            Version.NONE,
            createdAt(slot),
            now,
            service.id(),
            service.spec().name(),
            slot.number(),
            slot.nodeId(),
            made.spec(),
            made.endpoint(),
            made.version(),
            TaskStatus.of(now, TaskState.NEW, "created"),
            TaskState.READY,
            start.notBefore().filter(now::isBefore),
            start.failures());
    var next = startTime(slot, task);
    if (next.isAfter(now)) {
      plan.wakeAt(service.id(), next);
    } else if (outlasting(slot).findAny().isEmpty()
        && !followsRunningMember(slot, task)
        && !CreatedServices.holds(service, task)) {
      task = task.withDesiredState(TaskState.RUNNING);
    }
    plan.put(task.name() + " -> new task   " + cause, task);
    return task;
  }

  /// Later than all other tasks of the slot, even if a leader with a slower clock took over,
  /// because the newest task counts.
  private Instant createdAt(Slot slot) {
    return slot.tasks().stream()
        .map(Task::createdAt)
        .max(Instant::compareTo)
        .filter(latest -> !latest.isBefore(inputs.now()))
        .map(latest -> latest.plusNanos(1))
        .orElse(inputs.now());
  }

  /// Latest time at which `task` gets desired state RUNNING; in the past means now.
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
        // Tasks created with a clock that was days ahead move the creation times of later ones into
        // the future.
        boolean isMadeLater = task.createdAt().isAfter(inputs.now());
        var since = isMadeLater ? task.updatedAt() : task.createdAt();
        // In a handover the old task is stopped only after the pull, which may take long.
        boolean isStoppedLater = Handover.appliesTo(service) && other.updatedAt().isAfter(since);
        var deadline = (isStoppedLater ? other.updatedAt() : since).plus(timeout);
        time = deadline.isAfter(time) ? deadline : time;
      }
    }
    return time;
  }

  /// Whether `task` of a start-first service starts while `leaving` finishes its work. Not if that
  /// was stopped to make room for it, or has a port of the host.
  private boolean mayStartBeside(Slot slot, Task task, Task leaving) {
    if (leaving.desiredState().compareTo(TaskState.SHUTDOWN) < 0
        || leaving.endpoint().ports().stream().anyMatch(PortConfig::isHostMode)
        || !startsFirst(leaving)) {
      return false;
    }
    return !leaving.updatedAt().isAfter(task.createdAt())
        || slot.tasks().stream().anyMatch(other -> mayOutlast(slot, other));
  }

  private boolean startsFirst(Task old) {
    if (Handover.appliesTo(service)) {
      return !ComposeOrder.of(service.spec()).isOneShot()
          && UpdateOrder.planned(inputs.state(), service, old).isStartFirst();
    }
    return service.updateRules().isStartFirst()
        && !new VolumeFacts(inputs.state()).isSingleWriter(service)
        && !UpdateRoom.isLacking(new VolumeFacts(inputs.state()), service, old);
  }

  private void put(Task task, String what, String cause) {
    plan.put(task.name() + " -> " + what + "   " + cause, task.withUpdatedAt(inputs.now()));
  }
}
