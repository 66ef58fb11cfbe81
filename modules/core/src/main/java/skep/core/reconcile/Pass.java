package skep.core.reconcile;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.core.allocator.Allocator;
import skep.core.allocator.NetworkMembers;
import skep.core.orchestrator.AbandonedJoins;
import skep.core.orchestrator.CanaryReconciler;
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
import skep.core.overlay.table.TunnelSwitch;
import skep.core.scheduler.Scheduler;
import skep.core.scheduler.SuccessorPlacement;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.upgrade.NetworkUpgrade;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DataMounts;

/// Runs all reconcilers once, in a fixed order, over a draft of the swarm's state. This is the step
/// that turns a changed service into tasks and assigns those tasks to nodes.
///
/// The leader loop calls [#run] after it has applied the waiting requests and the agents' reports
/// to the draft. The loop then has `DeploymentKeeper` judge the running deployments, and proposes
/// the whole draft to the Raft log as one batch.
///
/// Rules:
///
/// - A pass does no I/O and changes only the draft. The time and new ids are arguments, so the same
///   inputs always give the same decisions.
/// - Each reconciler sees the decisions of the reconcilers before it. The order is: removals, the
///   nodes that hold volumes, which tasks should exist, the tasks' ports and addresses, the tasks'
///   nodes, and last the deletion of old tasks and data. So one pass can both create a task and
///   place it.
/// - A pass goes through the list only once. An earlier reconciler reacts to the decisions of a
///   later one in the next pass.
/// - A pass sets no timers. The returned [Plan] tells the caller when to run the next pass.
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
          // This reconciler runs a second time, because when a service is scaled down to one
          // replica, the reconcilers above have only now chosen the task that stays.
          new VolumeReconciler(),
          new LostContact(),
          new Dependencies(),
          new Allocator(),
          new SuccessorPlacement(),
          new Scheduler(),
          new StandbyReconciler(),
          // This must follow the scheduler, so that the tasks that waited for a rebooted node are
          // placed before the node's reboot is marked as finished.
          new RebootEnds(),
          new NetworkUpgrade(),
          new TunnelSwitch(),
          new NetworkMembers(),
          new StopTimeouts(),
          new TaskReaper(),
          new FileVersionReaper());

  /// The maximum number of rounds in [#preview]. Each round stops the services at one level of the
  /// `depends_on` graph.
  private static final int STOP_ROUNDS_MAX = 20;

  private Pass() {}

  /// Adds the action to the draft. The assignment of a task with volumes goes to the end of the
  /// batch. A large batch is split into several log entries, and the task must not reach its node
  /// before the entry that records which node holds the volume.
  private static void addToDraft(Draft draft, StoreAction action) {
    if (action instanceof StoreAction.Put(Task task)
        && task.state() == TaskState.ASSIGNED
        && task.isLive()
        && DataMounts.hasVolumes(task.spec())) {
      draft.addLast(action);
    } else {
      draft.add(action);
    }
  }

  /// Predicts the effects of a change, for the dry run of a request.
  ///
  /// Unlike [#dryRun], this method also covers tasks that are stopped only after their dependents
  /// have ended. It advances the time to the end of each such wait and runs further passes.
  ///
  /// @param before the state without the change
  /// @param draft the state with the change
  public static Plan preview(
      ClusterState before, Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var combined = new PlanBuilder();
    var next = dirty;
    var time = now;
    for (int round = 0; round < STOP_ROUNDS_MAX && !next.isEmpty(); round++) {
      var plan = dryRun(draft, next, time, ids);
      combined.addAll(plan);
      var waiting = StopOrder.waiting(draft.state());
      waiting.removeAll(StopOrder.waiting(before));
      next = new Dirty(waiting, new TreeSet<>());
      for (var id : waiting) {
        time = Collections.max(List.of(time, plan.wakeAt().getOrDefault(id, time)));
      }
    }
    return combined.plan();
  }

  /// Runs passes at the fixed time `now` until no work is left over, and returns all their
  /// decisions.
  public static Plan dryRun(Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var combined = new PlanBuilder();
    var next = dirty;
    while (!next.isEmpty()) {
      var plan = run(draft, next, now, ids);
      combined.addAll(plan);
      var due = new TreeSet<String>();
      plan.wakeAt().entrySet().stream()
          .filter(wake -> !wake.getValue().isAfter(now))
          .forEach(wake -> due.add(wake.getKey()));
      next = new Dirty(due, new TreeSet<>());
    }
    return combined.plan();
  }

  /// Runs each reconciler once, and applies its decisions to `draft`.
  ///
  /// A pass that reaches its size limit leaves the remaining work to the next pass, by returning
  /// `now` as the wake-up time of the unfinished services.
  ///
  /// @param dirty the objects to check: those that any batch has changed since the last pass,
  ///   including the leader's own batches, and the services whose wake-up time has come
  /// @param now the time on the leader's clock
  /// @param ids supplies the ids of new objects
  /// @return the decisions, for logs and events, and the time at which to check each service again.
  ///   For the services in `dirty`, these times replace all earlier ones. A service without a time
  ///   needs no check until something changes.
  public static Plan run(Draft draft, Dirty dirty, Instant now, Supplier<String> ids) {
    var combined = new PlanBuilder();
    for (var reconciler : ORDER) {
      var plan = reconciler.reconcile(new Inputs(draft.state(), dirty, now, ids));
      plan.decisions().forEach(decision -> addToDraft(draft, decision.action()));
      combined.addAll(plan);
    }
    return combined.plan();
  }
}
