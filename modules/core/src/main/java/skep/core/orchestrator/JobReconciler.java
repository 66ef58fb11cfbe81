package skep.core.orchestrator;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.ServiceMode.JobMode;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Runs the tasks of each dirty job until they have completed: a number of them, or one on every
/// eligible node. A task that fails is replaced by the restart policy. A change of the template
/// removes all tasks, and the job runs again; [EarlierRuns] has the exception. A scheduled job has
/// tasks to keep only during a run, see [ScheduleReconciler].
public final class JobReconciler implements Reconciler {
  private static final String AGAIN = "the job runs again";

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (service.spec().mode().isJob()) {
        reconcile(inputs, service, plan);
      }
    }
    return plan.plan();
  }

  static void reconcile(Inputs inputs, Service stored, PlanBuilder plan) {
    boolean isScheduled = stored.schedule().isPresent();
    if (isScheduled && stored.scheduleStatus().filter(ScheduleStatus::isRunning).isEmpty()) {
      return;
    }
    if (inputs.state().tasksOfService(stored.id()).values().stream()
        .anyMatch(task -> EarlierRuns.isKept(inputs.state(), stored, task))) {
      return;
    }
    var service = stored.withSpecVersion(stored.runVersion());
    var keeper = new SlotKeeper(inputs, service, plan);
    var earlier = new ArrayList<Task>();
    var tasks = new ArrayList<Task>();
    for (var task : inputs.state().tasksOfService(service.id()).values()) {
      if (task.specVersion().equals(service.specVersion())) {
        tasks.add(task);
      } else {
        // New tasks wait for it until it has stopped.
        tasks.add(task.withDesiredState(TaskState.REMOVE));
        if (!isScheduled || !isHistory(inputs.state(), task)) {
          earlier.add(task);
        }
      }
    }
    keeper.remove(new Slot(0, Optional.empty(), earlier), AGAIN);
    var job = service.spec().mode().replicatedJob();
    if (job.isPresent()) {
      keepNumber(inputs.state(), keeper, Slot.byNumber(tasks), job.get());
    } else {
      keepNodes(inputs, service, keeper, Slot.byNode(tasks));
    }
  }

  /// Tasks of earlier scheduled runs stay, with their logs, up to the task history limit.
  private static boolean isHistory(ClusterState state, Task task) {
    return task.state().isTerminal()
        && task.desiredState() == TaskState.SHUTDOWN
        && task.nodeId().flatMap(state::node).isPresent();
  }

  private static void keepNumber(
      ClusterState state, SlotKeeper keeper, SortedMap<Integer, Slot> slots, JobMode job) {
    int total = Capacity.slots(state, job.total(), slots.size());
    var free = new ArrayList<Slot>();
    long running = 0;
    for (int number = 1; number <= total; number++) {
      var slot = slots.getOrDefault(number, new Slot(number, Optional.empty(), List.of()));
      if (slot.newest().isEmpty()) {
        free.add(slot);
      } else {
        // A task that has ended counts too while its replacement is delayed.
        running += keeper.keep(slot).desiredState().compareTo(TaskState.RUNNING) <= 0 ? 1 : 0;
      }
    }
    for (var slot : slots.tailMap(total + 1).values()) {
      keeper.remove(slot, "the job has only %d tasks".formatted(total));
    }
    for (var slot : free) {
      if (running++ < job.concurrent()) {
        keeper.fill(slot, "slot " + slot.number() + " has not run");
      }
    }
  }

  private static void keepNodes(
      Inputs inputs, Service service, SlotKeeper keeper, SortedMap<String, Slot> slots) {
    for (var slot : slots.values()) {
      if (slot.nodeId().flatMap(inputs.state()::node).isEmpty()) {
        keeper.remove(slot, "its node was removed");
      } else if (GlobalReconciler.isHeld(slot)) {
        keeper.keep(slot);
      }
    }
    for (var node : inputs.state().nodes().values()) {
      var slot = slots.getOrDefault(node.id(), new Slot(0, Optional.of(node.id()), List.of()));
      if (!GlobalReconciler.isHeld(slot) && NodeFitness.isEligible(service, node)) {
        keeper.fill(slot, "the job has not run on " + node.name());
      }
    }
  }
}
