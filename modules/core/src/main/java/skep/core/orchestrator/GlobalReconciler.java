package skep.core.orchestrator;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.core.members.Member;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Keeps one task of each dirty global service on every node that is ready, active and meets the
/// constraints. Such a task never moves: when its node is drained or Down it is shut down; when its
/// node is paused it stays.
public final class GlobalReconciler implements Reconciler {
  private final Room room;

  public GlobalReconciler(Room room) {
    this.room = room;
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (service.spec().mode().global().isPresent()) {
        reconcile(inputs, service, plan);
      }
    }
    return plan.plan();
  }

  private void reconcile(Inputs inputs, Service before, PlanBuilder plan) {
    var slots = Slot.byNode(inputs.state().tasksOfService(before.id()).values());
    slots.replaceAll((_, slot) -> slot.in(inputs.state(), before));
    var held = slots.values().stream().filter(GlobalReconciler::isHeld).toList();
    var service = new UpdateProgress(inputs, plan).advance(before, held);
    if (!service.equals(before)) {
      slots.replaceAll((_, slot) -> slot.in(inputs.state(), service));
    }
    var keeper = new SlotKeeper(inputs, service, plan);
    var wanted = new ArrayList<Slot>();
    var orphans = new ArrayDeque<Slot>();
    for (var slot : slots.values()) {
      var node = slot.nodeId().flatMap(inputs.state()::node);
      if (node.isEmpty() && isOrphanedMember(keeper, slot) && !hasSuccessor(slot, slots.values())) {
        orphans.add(slot);
        slot.tasks().forEach(task -> keeper.stop(task, "its node was removed"));
      } else if (node.isEmpty()) {
        keeper.remove(slot, "its node was removed");
      } else if (isHeld(slot)) {
        if (mayStay(service, node.get())) {
          wanted.add(slot);
        } else if (!keeper.isPassFull()) {
          slot.tasks().stream()
              .filter(task -> !awaitsMatchingNode(inputs.state(), service, task))
              .forEach(task -> keeper.stop(task, ConstraintEnforcer.REASON));
        }
      }
    }
    new Rollout(inputs, service, plan, room).keep(wanted);
    for (var node : inputs.state().nodes().values()) {
      var slot = slots.getOrDefault(node.id(), new Slot(0, Optional.of(node.id()), List.of()));
      if (isHeld(slot) || !NodeFitness.isEligible(service, node)) {
        continue;
      }
      if (slot.tasks().isEmpty()) {
        if (keeper.isPassFull() || keeper.cluster().filter(it -> !it.admitsEmpty()).isPresent()) {
          continue;
        }
        if (!orphans.isEmpty()) {
          keeper.remove(orphans.remove(), "node " + node.name() + " takes its place");
        }
      }
      keeper.fill(slot, "node " + node.name() + " has no task");
    }
  }

  /// Returns whether `task` runs on, because an update has constraints that no node meets.
  private static boolean awaitsMatchingNode(ClusterState state, Service service, Task task) {
    return NodeFitness.isRunning(state, task)
        && NodeFitness.evictionReason(state, task).isEmpty()
        && fitsNoNode(state, service);
  }

  /// Returns whether the service is global, and no node meets its constraints.
  static boolean fitsNoNode(ClusterState state, Service service) {
    return service.spec().mode().global().isPresent()
        && state.nodes().values().stream()
            .noneMatch(node -> NodeFitness.meetsConstraints(service, node));
  }

  private static boolean isOrphanedMember(SlotKeeper keeper, Slot slot) {
    return slot.newest()
        .flatMap(task -> keeper.cluster().flatMap(cluster -> cluster.member(task.name())))
        .filter(Member::isOrphaned)
        .isPresent();
  }

  /// Whether another node has got its first task since the orphan's node was lost, as when the
  /// operator adds a host before removing the dead one.
  private static boolean hasSuccessor(Slot orphan, Collection<Slot> slots) {
    var lost = orphan.newest().orElseThrow();
    return slots.stream()
        .filter(GlobalReconciler::isHeld)
        .anyMatch(
            slot -> slot.tasks().stream().allMatch(it -> it.createdAt().isAfter(lost.updatedAt())));
  }

  /// Whether the slot has a task that should run, or one that ended by itself and was handled by
  /// the restart policy. A task that was shut down because of its node leaves the slot free.
  static boolean isHeld(Slot slot) {
    return slot.newest()
        .filter((Task task) ->
            task.desiredState().compareTo(TaskState.RUNNING) <= 0 || Restarts.endedByItself(task))
        .isPresent();
  }

  private static boolean mayStay(Service service, Node node) {
    return !ConstraintEnforcer.appliesTo(node)
        || service.rollout().isHeld()
        || NodeFitness.meetsConstraints(service, node);
  }
}
