package skep.core.orchestrator;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.model.RolloutState.Held;
import skep.model.RolloutState.InCanary;
import skep.model.RolloutState.Paused;
import skep.model.RolloutState.Rolling;
import skep.model.RolloutState.Settled;
import skep.model.Service;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.DataMounts;

/// Updates a service's slots to its current template, stop-first or start-first. A slot without a
/// running task is replaced at once. The others are replaced in groups of the update's parallelism,
/// each after the previous group is running, or in a {@link Wave}. {@link UpdateProgress} handles
/// failures; a paused update replaces nothing.
///
/// An old task is stopped only once its successor is sure of a node.
///
/// A new task without a node holds the update back, since the template may fit nowhere. That does
/// not apply to an old task whose node would accept the new template: replacing it loses no
/// replica.
///
/// The members of a [ServiceCluster] also wait for each other. Those that are broken do not wait
/// for the group before them, which may be unable to get healthy without them, unless their
/// [ClusterRelease] may have broken them.
record Rollout(Inputs inputs, Service service, PlanBuilder plan, Room room) {
  private static final String CAUSE = "new template";

  /// @param slots in the order of the update, all needed and none free
  void keep(List<Slot> slots) {
    var keeper = new SlotKeeper(inputs, service, plan);
    switch (Trials.of(inputs.state(), service).state()) {
      case Held _, Paused _ -> slots.forEach(keeper::keep);
      case InCanary _ -> keepCanary(keeper, slots);
      case Rolling _, Settled _ -> {
        var wave = Wave.of(inputs.state(), service, slots, inputs.now(), this::isDue, plan);
        update(new SlotKeeper(inputs, service, plan, wave), withdrawSurplus(keeper, slots), wave);
      }
    }
  }

  /// Stops the waiting successors beyond the parallelism. A wave leaves them when the service's
  /// rules change, and their old tasks could otherwise all stop first at once.
  ///
  /// @return the other slots
  private List<Slot> withdrawSurplus(SlotKeeper keeper, List<Slot> slots) {
    var state = inputs.state();
    long parallelism = service.updateRules().parallelism();
    var surplus =
        slots.stream()
            .filter(slot -> slot.newest().filter(Rollout::isWaiting).isPresent())
            .filter(
                slot -> Handover.of(state, service, slot).filter(it -> !it.isMove()).isPresent())
            .filter(slot -> UpdateProgress.failure(state, service, slot).isEmpty())
            .skip(parallelism == 0 ? slots.size() : parallelism)
            .toList();
    if (surplus.isEmpty() || Wave.appliesTo(state, service) || ServiceCluster.isMember(service)) {
      return slots;
    }
    surplus.forEach(slot -> keeper.stop(slot.newest().orElseThrow(), "it is not its turn"));
    return slots.stream().filter(slot -> !surplus.contains(slot)).toList();
  }

  private static boolean isWaiting(Task task) {
    return task.desiredState() == TaskState.READY && !Slot.lacksNode(task);
  }

  private void update(SlotKeeper keeper, List<Slot> slots, Wave wave) {
    long inFlight = 0;
    var unplaced = new ArrayList<Task>();
    for (var slot : slots) {
      var task = slot.newest().orElseThrow();
      if (!isUpdatable(slot, task)) {
        var kept = keeper.keep(slot);
        freeAddress(keeper, slots, slot, kept);
        boolean isStuck = Slot.lacksNode(kept) && !makeRoom(keeper, slot, kept);
        if (isInFlight(slot, kept)) {
          if (isStuck) {
            unplaced.add(kept);
          } else {
            inFlight++;
          }
        }
      } else if (!isRunning(task)) {
        inFlight += isInFlight(slot, keeper.replace(slot, CAUSE)) ? 1 : 0;
      } else {
        // It waits for its turn. A cancelled start-first update leaves two tasks in the slot.
        keeper.stopOlder(slot, task);
      }
    }
    if (wave.next().isPresent()) {
      keeper.replace(wave.next().get(), CAUSE);
      return;
    }
    long parallelism = service.updateRules().parallelism();
    for (var slot : slots) {
      var task = slot.newest().orElseThrow();
      boolean isNext = parallelism == 0 || inFlight < parallelism;
      if (keeper.isNeededByCluster(task)) {
        continue;
      }
      if (keeper.cluster().filter(it -> !it.isProtected(task)).isPresent() && isDue(slot)) {
        keeper.replace(slot, CAUSE);
      } else if (isNext && isDue(slot)) {
        boolean isHeldBack = parallelism > 0 && inFlight + unplaced.size() >= parallelism;
        if (!isHeldBack || losesNoReplica(task, unplaced)) {
          replaceRunning(keeper, slot, task);
          inFlight++;
        }
      }
    }
  }

  /// Stops `old` at once only if the new template needs nothing that `old` does not have, and its
  /// node accepts the template. Otherwise the scheduler has to place the successor first.
  private void replaceRunning(SlotKeeper keeper, Slot slot, Task old) {
    var template = service.taskSpec();
    var successor = old.withSpec(template).withEndpoint(service.taskEndpoint());
    if (Handover.appliesTo(service)
        || (template.hasMountsOf(old.spec())
            && template.networkIds().equals(old.spec().networkIds())
            && template.resources().reservations().equals(old.spec().resources().reservations())
            && room.fitsInPlaceOf(inputs.state(), successor, old))) {
      keeper.replace(slot, CAUSE);
    } else {
      keeper.replaceOncePlaced(slot, CAUSE);
    }
  }

  /// Stops the slot's old task if its address is all that `waiting` lacks, unless the update of
  /// another slot is about to free an address.
  private void freeAddress(SlotKeeper keeper, List<Slot> slots, Slot slot, Task waiting) {
    if (waiting.state() != TaskState.NEW
        || waiting.status().cause().kind() != CauseKind.ALLOCATION
        || slots.stream().anyMatch(Rollout::hasTwoAddresses)) {
      return;
    }
    slot.tasks().stream()
        .filter(old -> NodeFitness.isRunning(inputs.state(), old))
        .filter(old -> old.spec().networkIds().equals(waiting.spec().networkIds()))
        .filter(old -> !old.networks().isEmpty() && old.endpoint().equals(waiting.endpoint()))
        .filter(old -> room.fitsInPlaceOf(inputs.state(), waiting, old))
        .forEach(old -> keeper.stop(old, "its replacement needs its address"));
  }

  private static boolean hasTwoAddresses(Slot slot) {
    return slot.tasks().stream().filter(task -> task.isLive() && !task.networks().isEmpty()).count()
        > 1;
  }

  /// Whether the slot's task runs, and waits for its turn.
  private boolean isDue(Slot slot) {
    var task = slot.newest().orElseThrow();
    return isRunning(task) && isUpdatable(slot, task);
  }

  /// Gives one slot a successor, and keeps the others at their version. A slot that still has the
  /// canary of an earlier deployment goes first, or that would count as an old task.
  private void keepCanary(SlotKeeper keeper, List<Slot> slots) {
    var state = inputs.state();
    boolean hasCanary =
        slots.stream()
            .flatMap(slot -> slot.newest().stream())
            .anyMatch(task -> !service.isOutdated(task, state::node));
    var chosen =
        slots.stream()
            .filter(slot -> !hasCanary && Handover.serving(state, service, slot).isPresent())
            .filter(slot -> isUpdatable(slot, slot.newest().orElseThrow()))
            .min(Comparator.comparing(slot -> Handover.of(state, service, slot).isEmpty()));
    for (var slot : slots) {
      var serving = new ServingVersion(state, service, slot);
      var old = serving.hasLoneCanary() ? serving.ofLoneCanary() : Optional.<Blueprint>empty();
      if (chosen.filter(slot::equals).isPresent()) {
        // In the same pass, or the canary before it would get a full share of the requests.
        keeper.stopOlder(slot, slot.newest().orElseThrow());
        keeper.replace(slot, "canary");
      } else if (old.isPresent()) {
        keeper.restore(slot, old.get());
      } else {
        keeper.keep(slot);
      }
    }
  }

  /// In a start-first update, stops the old task if it is all that keeps `waiting` from a node: by
  /// its host port, its reservations or the limit of replicas per node. The successor in a {@link
  /// Handover} gets that room while the old task runs.
  ///
  /// @return whether it did
  private boolean makeRoom(SlotKeeper keeper, Slot slot, Task waiting) {
    var old =
        slot.tasks().stream()
            .filter(_ -> !Handover.appliesTo(service))
            .filter(task -> isRunning(task) && !isHeldByVolume(waiting))
            .filter(task -> room.fitsInPlaceOf(inputs.state(), waiting, task))
            .findFirst();
    old.ifPresent(task -> keeper.stop(task, "its replacement needs its place"));
    return old.isPresent();
  }

  /// Whether the replacement of `old` gets a node, although `unplaced` of the same template have
  /// none.
  private boolean losesNoReplica(Task old, List<Task> unplaced) {
    return room.fitsInPlaceOf(inputs.state(), unplaced.getFirst(), old)
        && (unplaced.stream().noneMatch(Rollout::isHeldByVolume) || keepsOwnVolumes(old));
  }

  private static boolean isHeldByVolume(Task task) {
    return task.status().cause().kind() == CauseKind.VOLUME_BLOCKED;
  }

  /// Whether `old` has the template's volumes already, and shares none with other slots.
  private boolean keepsOwnVolumes(Task old) {
    var mounts = service.taskSpec().containerSpec().mounts();
    return service.taskSpec().hasMountsOf(old.spec())
        && (old.slot() == 0
            || mounts.stream()
                .filter(DataMounts::isNamedVolume)
                .allMatch(mount -> mount.source().contains(".Task.Slot")));
  }

  /// Whether `task` needs the current template and can be replaced in its slot. A task that loses
  /// its node moves anyway, and the node of a global service's task must accept new tasks.
  private boolean isUpdatable(Slot slot, Task task) {
    var state = inputs.state();
    if (!service.isOutdated(task, state::node)
        || EarlierRuns.isKept(state, service, task)
        || slot.keepsOldVersion(state, service)) {
      return false;
    }
    if (task.isLive() && NodeFitness.evictionReason(state, task).isPresent()) {
      return false;
    }
    return slot.nodeId().isEmpty()
        || slot.nodeId().flatMap(state::node).filter(NodeFitness::isOpen).isPresent();
  }

  private static boolean isRunning(Task task) {
    return task.isLive() && task.state() == TaskState.RUNNING;
  }

  /// Whether the update must wait for `task`, which is up to date. It does not wait for failed
  /// tasks: too many of them pause the update.
  private boolean isInFlight(Slot slot, Task task) {
    if (UpdateProgress.failure(inputs.state(), service, slot).isPresent()) {
      return false;
    }
    if (!task.isLive()) {
      return task.desiredState().compareTo(TaskState.RUNNING) <= 0;
    }
    if (task.state() != TaskState.RUNNING) {
      return true;
    }
    var delay = service.updateRules().delay().orElse(Duration.ZERO);
    var settledAt = task.status().timestamp().plus(delay);
    var handover = Handover.of(inputs.state(), service, slot);
    if (handover.isPresent()) {
      if (new SlotKeeper(inputs, service, plan).keepsOldTasks()) {
        return true;
      }
      // A long monitor time keeps the old task, but must not add up over the slots.
      var monitor = service.updateRules().monitorOrDefault();
      var limit = UpdateConfig.DEFAULT_MONITOR;
      var lasted =
          handover.get().lastedAt(monitor.compareTo(limit) < 0 ? monitor : limit, inputs.now());
      if (lasted.isEmpty()) {
        return true;
      }
      settledAt = lasted.get().isAfter(settledAt) ? lasted.get() : settledAt;
    }
    if (settledAt.isAfter(inputs.now())) {
      plan.wakeAt(service.id(), settledAt);
      return true;
    }
    return false;
  }
}
