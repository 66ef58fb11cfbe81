package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.canary.Trials;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.core.volumes.UpdateRoom;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeOrder;
import skep.model.RolloutLabels;
import skep.model.RolloutState.Rolling;
import skep.model.RolloutState.Settled;
import skep.model.Service;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;

/// The {@link Handover}s of a service that happen together:
///
/// 1. Each slot whose node has room for it gets a successor, which is prepared.
/// 2. One successor starts alone.
/// 3. When that one serves, all others start that fit into their node's memory, beside the
///    successors of all services. The rest wait.
/// 4. The old tasks stop when every started successor has run for the monitor time.
///
/// Nothing of this is stored: each pass derives it from the tasks.
///
/// One successor starts alone, because most bad versions fail at their start. A successor that
/// lacks memory waits with its first probe, because a new probe would count old tasks that are
/// still stopping. Canaries and paused updates are not in a node's sum, because they may last for
/// hours.
///
/// Successors without room are not created, because they would hold reservations and make other
/// tasks stop first.
///
/// @param next the slot that gets a successor in this pass. It is only one, because the room for
///   the next is known when the scheduler has placed this one
/// @param waiting ids of the successors that must not start yet
/// @param keepsOldTasks whether a successor of the wave has yet to run for the monitor time
record Wave(Optional<Slot> next, Set<String> waiting, boolean keepsOldTasks) {
  static final Wave NONE = new Wave(Optional.empty(), new TreeSet<>(), false);

  /// Whether the service's tasks are replaced in this way.
  static boolean appliesTo(ClusterState state, Service service) {
    var spec = service.spec();
    boolean isRollback = service.rollout().isRollback();
    return Handover.appliesTo(service)
        && !setsPace(service, spec.updateConfig(), RolloutLabels.OF_UPDATES)
        && !(isRollback && setsPace(service, spec.rollbackConfig(), RolloutLabels.OF_ROLLBACKS))
        && !ComposeOrder.of(spec).isOneShot()
        && !Trials.hasData(service)
        && UpdateOrder.planned(state, service).isStartFirst();
  }

  /// Whether somebody has chosen a parallelism or a delay.
  private static boolean setsPace(Service service, Optional<UpdateConfig> config, String key) {
    return config.isPresent()
        && (config.get().parallelism() != 1
            || config.get().delay().filter(Duration::isPositive).isPresent()
            || !RolloutLabels.openParallelism(service.labels()).contains(key));
  }

  /// The wave by the stored state alone.
  static Wave of(
      ClusterState state, Service service, List<Slot> slots, Instant now, Predicate<Slot> isDue) {
    return of(state, service, slots, now, isDue, new PlanBuilder());
  }

  /// @param isDue whether a slot waits for its turn in the update
  static Wave of(
      ClusterState state,
      Service service,
      List<Slot> slots,
      Instant now,
      Predicate<Slot> isDue,
      PlanBuilder plan) {
    var members = new ArrayList<Handover>();
    boolean isBusy = false;
    boolean hasReady = false;
    boolean arePlaced = true;
    for (var slot : slots) {
      var task = slot.newest().orElseThrow();
      if (service.isOutdated(task, state::node)
          || task.desiredState().compareTo(TaskState.RUNNING) > 0
          || UpdateProgress.failure(state, service, slot).isPresent()) {
        continue;
      }
      hasReady |= NodeFitness.isHealthy(state, task);
      boolean isPlaced = task.state().compareTo(TaskState.ASSIGNED) >= 0;
      arePlaced &= isPlaced;
      if (isPlaced || task.status().err().isEmpty()) {
        var handover = Handover.of(state, service, slot);
        handover.ifPresent(members::add);
        isBusy |=
            handover.isPresent()
                ? task.desiredState() == TaskState.RUNNING
                : task.state().compareTo(TaskState.RUNNING) < 0;
      }
    }
    if (members.isEmpty() || !appliesTo(state, service)) {
      return NONE;
    }
    boolean isProven =
        hasReady && !Trials.holdsReplicas(Trials.of(state, service).comparison(), now);
    var memory = new NodeMemory(state, plan);
    var waiting = new TreeSet<String>();
    boolean isObserving = false;
    for (var member : members) {
      if (member.isPrepared()) {
        boolean isStartFirst = member.order().isStartFirst();
        if (isStartFirst ? (isBusy && !isProven) || !memory.take(member) : isBusy) {
          waiting.add(member.successor().id());
          continue;
        }
        isBusy = true;
      }
      isObserving |= member.endsAt(now).map(now::isBefore).orElse(true);
    }
    var next =
        arePlaced
            ? slots.stream().filter(isDue).filter(slot -> hasRoom(state, service, slot)).findFirst()
            : Optional.<Slot>empty();
    return new Wave(next, waiting, isObserving || next.isPresent());
  }

  /// Whether the old task's node could take a successor beside all that it has. A successor that
  /// only waited there would keep its reservations from the others.
  private static boolean hasRoom(ClusterState state, Service service, Slot slot) {
    var facts = new VolumeFacts(state);
    return Handover.serving(state, service, slot)
        .filter(old -> UpdateOrder.planned(state, service, old).isStartFirst())
        .flatMap(old ->
            old.nodeId()
                .flatMap(state::node)
                .filter(node -> !UpdateRoom.isFull(facts, service, old, node)))
        .isPresent();
  }

  /// The ids of the services whose successors may wait for memory that another service frees.
  static List<String> waiting(ClusterState state) {
    return state.services().values().stream()
        .filter(service -> service.rollout().isUpdating() && Handover.appliesTo(service))
        .map(Service::id)
        .toList();
  }

  /// The memory of each node, by the probes of the old tasks of all services. These are usually
  /// taken before any successor starts, so a started one counts until its old task has ended. A
  /// canary or a paused update may last for hours, so no other service waits for it.
  private static final class NodeMemory {
    private final TreeMap<String, Long> available = new TreeMap<>();
    private final TreeMap<String, Long> taken = new TreeMap<>();

    /// @param plan may have started successors of other services in this pass
    NodeMemory(ClusterState state, PlanBuilder plan) {
      for (var old : state.tasks().values()) {
        var probe = old.probe().filter(_ -> NodeFitness.mayBeRunning(state, old));
        var successor = probe.flatMap(it -> state.task(it.successorId())).map(plan::latest);
        if (successor.isEmpty() || !successor.get().isLive() || !goesOn(state, old)) {
          continue;
        }
        if (probe.get().availableBytes() > 0) {
          available.merge(node(old), probe.get().availableBytes(), Math::min);
        }
        if (successor.get().desiredState() == TaskState.RUNNING) {
          taken.merge(node(successor.get()), UpdateOrder.neededBytes(probe.get()), Long::sum);
        }
      }
    }

    private static boolean goesOn(ClusterState state, Task task) {
      return state
          .service(task.serviceId())
          .map(service -> Trials.of(state, service).state())
          .filter(rollout -> rollout instanceof Rolling || rollout instanceof Settled)
          .isPresent();
    }

    /// Counts the successor if it fits beside the others on its node. Whether it fits alone is a
    /// matter of its {@link UpdateOrder}.
    boolean take(Handover handover) {
      var node = node(handover.successor());
      long before = taken.getOrDefault(node, 0L);
      long sum = before + UpdateOrder.neededBytes(handover.old().probe().orElse(TaskProbe.NONE));
      if (before > 0 && sum > available.getOrDefault(node, Long.MAX_VALUE)) {
        return false;
      }
      taken.put(node, sum);
      return true;
    }

    private static String node(Task task) {
      return task.nodeId().orElse("");
    }
  }
}
