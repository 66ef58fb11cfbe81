package skep.core.reconcile;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.core.allocator.Allocator;
import skep.core.allocator.NetworkMembers;
import skep.core.allocator.NetworkUpgrade;
import skep.core.orchestrator.AbandonedJoins;
import skep.core.orchestrator.CanaryReconciler;
import skep.core.orchestrator.Capacity;
import skep.core.orchestrator.ClusterExits;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.Dependencies;
import skep.core.orchestrator.DeployHolds;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.EndedRuns;
import skep.core.orchestrator.FileVersionReaper;
import skep.core.orchestrator.GlobalReconciler;
import skep.core.orchestrator.HostnameReconciler;
import skep.core.orchestrator.JobReconciler;
import skep.core.orchestrator.LostContact;
import skep.core.orchestrator.MoveReconciler;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.RebootEnds;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.orchestrator.RemovalReconciler;
import skep.core.orchestrator.ReplicatedReconciler;
import skep.core.orchestrator.RootRotationReconciler;
import skep.core.orchestrator.ScheduleReconciler;
import skep.core.orchestrator.SlotNodesReconciler;
import skep.core.orchestrator.StandbyReconciler;
import skep.core.orchestrator.StopOrder;
import skep.core.orchestrator.StopTimeouts;
import skep.core.orchestrator.TaskReaper;
import skep.core.orchestrator.TrialReconciler;
import skep.core.orchestrator.VolumeReconciler;
import skep.core.scheduler.Scheduler;
import skep.core.scheduler.SuccessorPlacement;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Feature;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DataMounts;

/// One pass of all reconcilers over a draft. In this order no reconciler needs to see what a later
/// one changed: removals, homes of volumes, which tasks should exist, their resources, their nodes,
/// and old tasks and data to delete. A second pass over the result decides nothing until time
/// passes or the cluster changes.
public final class Pass {
  private static final List<Reconciler> ORDER =
      List.of(
          new AbandonedJoins(),
          new RootRotationReconciler(),
          new EndedRuns(),
          new ClusterExits(),
          new RemovalReconciler(),
          new VolumeReconciler(),
          new MoveReconciler(Scheduler::refusal),
          new SlotNodesReconciler(),
          new DeployHolds(),
          new ContainerOrders(),
          new CanaryReconciler(),
          new TrialReconciler(),
          new HostnameReconciler(),
          new ReplicatedReconciler(Scheduler::fitsInPlaceOf),
          new GlobalReconciler(Scheduler::fitsInPlaceOf),
          new JobReconciler(),
          new ScheduleReconciler(),
          // Again: scaling down to one replica has only now chosen the task that stays.
          new VolumeReconciler(),
          new LostContact(),
          new Dependencies(),
          new Allocator(),
          new SuccessorPlacement(),
          new Scheduler(),
          new StandbyReconciler(),
          // After the scheduler: tasks that waited for a rebooted node are placed in its turn.
          new RebootEnds(),
          new NetworkUpgrade(),
          new NetworkMembers(),
          new StopTimeouts(),
          new TaskReaper(),
          new FileVersionReaper());

  /// Each round of a preview stops one level of `depends_on`.
  private static final int STOP_ROUNDS_MAX = 20;

  private Pass() {}

  /// A large batch is written in pieces. A task must not reach its node in an earlier piece than
  /// the home of its volume.
  private static void add(Draft draft, StoreAction action) {
    if (action instanceof StoreAction.Put(Task task)
        && task.state() == TaskState.ASSIGNED
        && task.isLive()
        && DataMounts.hasVolumes(task.spec())) {
      draft.addLast(action);
    } else {
      draft.add(action);
    }
  }

  /// A [#dryRun] that also has the stops that wait for others, and what follows from them.
  ///
  /// @param before the state without the change
  public static Plan preview(
      ClusterState before, Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var whole = new PlanBuilder();
    var next = dirty;
    var time = now;
    for (int round = 0; round < STOP_ROUNDS_MAX && !next.isEmpty(); round++) {
      var plan = dryRun(draft, next, time, ids);
      whole.addAll(plan);
      var waiting = StopOrder.waiting(draft.state());
      waiting.removeAll(StopOrder.waiting(before));
      next = new Dirty(waiting, new TreeSet<>());
      for (var id : waiting) {
        time = Collections.max(List.of(time, plan.wakeAt().getOrDefault(id, time)));
      }
    }
    return whole.plan();
  }

  /// Runs passes until nothing more is decided while time stands still.
  public static Plan dryRun(Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var whole = new PlanBuilder();
    var next = dirty;
    while (!next.isEmpty()) {
      var plan = run(draft, next, now, ids);
      whole.addAll(plan);
      var due = new TreeSet<String>();
      plan.wakeAt().entrySet().stream()
          .filter(wake -> !wake.getValue().isAfter(now))
          .forEach(wake -> due.add(wake.getKey()));
      next = new Dirty(due, new TreeSet<>());
    }
    return whole.plan();
  }

  /// Makes the decisions that `dirty` requires and applies them to `draft`; each reconciler sees
  /// the decisions of those before it. A pass that has decided enough leaves the rest to the next
  /// one: `wakeAt` is then `now`.
  ///
  /// @param dirty everything that changed since the last pass (by any batch, the leader's own
  ///   included), and the services whose time has come
  /// @param now the leader's clock
  /// @param ids new object ids
  /// @return the decisions, already applied to `draft`, for logs and events, and when to check
  ///   which service again. This replaces earlier times for the services in `dirty`: a service
  ///   without a time needs no further check until something changes.
  public static Plan run(Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var whole = new PlanBuilder();
    for (var reconciler : ORDER) {
      var plan = reconciler.reconcile(new Inputs(draft.state(), dirty, now, ids));
      plan.decisions().forEach(decision -> add(draft, decision.action()));
      whole.addAll(plan);
    }
    if (!dirty.services().isEmpty()
        && Capacity.needsLargeSwarms(draft.state())
        && draft.state().managersWithout(Feature.LARGE_SWARMS).isEmpty()) {
      draft.require(Feature.LARGE_SWARMS);
    }
    return whole.plan();
  }
}
