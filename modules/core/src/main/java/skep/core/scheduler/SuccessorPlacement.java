package skep.core.scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Handover;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.UpdateRoom;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Places the successor in a {@link Handover} as if the old task had stopped already. So it can be
/// prepared on a node where the old task still has the host port or the reservation, and replicas
/// spread as they will be after the update.
///
/// Asks the {@link Scheduler} about one successor at a time, so that no other task takes room that
/// is not free yet. The scheduler itself later explains those that got no node.
public final class SuccessorPlacement implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var waiting = waiting(inputs);
    if (waiting.isEmpty()) {
      return Plan.NOTHING;
    }
    var plan = new PlanBuilder();
    var view = without(inputs.state(), unplaced(inputs.state(), waiting));
    var tally = new ProjectTally(view);
    var stuck = new ArrayList<Handover>();
    for (var handover : waiting) {
      if (plan.isFull(handover.service().id(), inputs.now())) {
        return plan.plan();
      }
      var placed = place(inputs, tally, view, handover);
      if (placed.isPresent()) {
        plan.addAll(placed.get());
        view = after(view, placed.get());
      } else {
        stuck.add(handover);
      }
    }
    placeTogether(inputs, view, stuck, plan);
    return plan.plan();
  }

  private static List<Handover> waiting(Inputs inputs) {
    var state = inputs.state();
    var ids = new TreeSet<>(inputs.dirty().services());
    if (!inputs.dirty().nodes().isEmpty()) {
      state.waiting().values().forEach(task -> ids.add(task.serviceId()));
      for (var node : inputs.dirty().nodes()) {
        state.tasksOfNode(node).values().stream()
            .filter(SuccessorPlacement::isPending)
            .forEach(task -> ids.add(task.serviceId()));
      }
    }
    return ids.stream()
        .flatMap(id -> state.service(id).stream())
        .flatMap(service ->
            Stream.concat(
                Handover.of(state, service).stream(),
                Handover.awaitingNode(state, service).stream()))
        .filter(handover -> isPending(handover.successor()))
        .toList();
  }

  private static boolean isPending(Task task) {
    return task.isLive() && task.state() == TaskState.PENDING;
  }

  /// The tasks that the scheduler would place together with the successors.
  private static List<Task> unplaced(ClusterState state, List<Handover> waiting) {
    var tasks = new ArrayList<>(state.waiting().values());
    waiting.stream()
        .map(handover -> handover.service().id())
        .distinct()
        .flatMap(id -> state.tasksOfService(id).values().stream())
        .filter(task -> isPending(task) && task.nodeId().isPresent())
        .forEach(tasks::add);
    return tasks;
  }

  /// A successor that is to start first takes the old task's room only if no other node has any, or
  /// if it would have to leave its project.
  private static Optional<Plan> place(
      Inputs inputs, ProjectTally tally, ClusterState view, Handover handover) {
    var successor = handover.successor();
    var spread = asAfterOthers(inputs, tally, view, handover);
    if (spread.isPresent()) {
      return spread;
    }
    var inPlace = ask(inputs, tally, without(view, List.of(handover.old())), handover);
    boolean isCrowded =
        inPlace
            .flatMap(plan -> after(view, plan).task(successor.id()))
            .flatMap(new Handover(view, handover.service(), handover.old(), successor)::lackOfRoom)
            .isPresent();
    return isCrowded
            && !ProjectNodes.hasCompany(tally.facts(view), handover.service(), handover.old())
        ? ask(inputs, tally, view, handover).or(() -> inPlace)
        : inPlace;
  }

  /// Places a successor as if the service's other handovers had ended too, because their slots
  /// would count twice in the spread. Empty if that node has no room for it yet.
  private static Optional<Plan> asAfterOthers(
      Inputs inputs, ProjectTally tally, ClusterState view, Handover handover) {
    var service = handover.service();
    var leaving =
        Handover.of(view, service).stream()
            .filter(other -> other.successor().isLive() && other.successor().nodeId().isPresent())
            .map(Handover::old)
            .toList();
    if (leaving.isEmpty()) {
      return Optional.empty();
    }
    var facts = tally.facts(view);
    return ask(inputs, tally, without(without(view, leaving), List.of(handover.old())), handover)
        .filter(plan ->
            after(view, plan)
                .task(handover.successor().id())
                .flatMap(Task::nodeId)
                .flatMap(view::node)
                .filter(node -> !UpdateRoom.isFull(facts, service, handover.old(), node))
                .isPresent());
  }

  /// Successors may need each other's room, as when two services swap their host ports. They get it
  /// only from old tasks whose own successors get a node too.
  private static void placeTogether(
      Inputs inputs, ClusterState view, List<Handover> stuck, PlanBuilder plan) {
    if (stuck.size() < 2) {
      return;
    }
    var trial = without(view, stuck.stream().map(Handover::old).toList());
    var tally = new ProjectTally(trial);
    var all = new PlanBuilder();
    var placed = new ArrayList<Handover>();
    for (var handover : stuck) {
      var found = ask(inputs, tally, trial, handover);
      if (found.isPresent()) {
        all.addAll(found.get());
        trial = after(trial, found.get());
        placed.add(handover);
      }
    }
    if (placed.size() == stuck.size()) {
      plan.addAll(all.plan());
    } else {
      placeTogether(inputs, view, placed, plan);
    }
  }

  /// The scheduler's plan, if it gives the successor a node.
  private static Optional<Plan> ask(
      Inputs inputs, ProjectTally tally, ClusterState view, Handover handover) {
    var successor = handover.successor();
    var draft = new Draft(view);
    draft.put(successor);
    var dirty = new Dirty(new TreeSet<>(List.of(successor.serviceId())), new TreeSet<>());
    // The views differ in the tasks of this handover, and the plan may be dropped.
    var own = List.of(handover.old(), successor);
    own.forEach(tally::changed);
    var plan = Scheduler.place(new Inputs(draft.state(), dirty, inputs.now(), inputs.ids()), tally);
    own.forEach(tally::changed);
    for (var decision : plan.decisions()) {
      if (decision.action() instanceof StoreAction.Put(var object)) {
        tally.changed(object);
      }
    }
    return after(view, plan)
        .task(successor.id())
        .filter(task -> task.state() == TaskState.ASSIGNED)
        .map(_ -> plan);
  }

  private static ClusterState without(ClusterState state, List<Task> tasks) {
    var draft = new Draft(state);
    tasks.forEach(task -> draft.put(task.withDesiredState(TaskState.SHUTDOWN)));
    return draft.state();
  }

  private static ClusterState after(ClusterState state, Plan plan) {
    var draft = new Draft(state);
    plan.decisions().forEach(decision -> draft.add(decision.action()));
    return draft.state();
  }
}
