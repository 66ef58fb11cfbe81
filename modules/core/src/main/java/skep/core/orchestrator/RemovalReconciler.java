package skep.core.orchestrator;

import java.time.Instant;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.model.RemovedService;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskStatusBuilder;

/// Handles tasks of removed objects. Tasks of a removed service are removed, in their [StopOrder];
/// tasks on a removed node become ORPHANED, because no agent will report their state.
public final class RemovalReconciler implements Reconciler {
  static final String NODE_DELETED = "Task belonged to a node that has been deleted";

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var order = new StopOrder(inputs.state(), inputs.now());
    for (var removed : inputs.state().all(RemovedService.KIND).values()) {
      if (!order.needs(removed, plan)) {
        plan.remove(removed.name() + " -> forgotten   stopped", RemovedService.KIND, removed.id());
      }
    }
    for (var id : inputs.dirty().services()) {
      boolean isServiceGone = inputs.state().service(id).isEmpty();
      for (var task : inputs.state().tasksOfService(id).values()) {
        if (plan.isFull(id, inputs.now())) {
          break;
        }
        if (isServiceGone && task.desiredState() != TaskState.REMOVE && !order.holds(task, plan)) {
          plan.put(
              task.name() + " -> remove   service " + task.serviceName() + " removed",
              task.withDesiredState(TaskState.REMOVE).withUpdatedAt(inputs.now()));
        } else if (isOrphan(inputs, task)) {
          // GlobalReconciler needs the time at which a member of a cluster was lost.
          boolean isMember =
              inputs.state().service(id).filter(ServiceCluster::isMember).isPresent();
          plan.put(
              task.name() + " -> orphaned   node " + task.nodeId().get() + " removed",
              task.withStatus(orphaned(task.status(), inputs.now()))
                  .withUpdatedAt(isMember ? task.updatedAt() : inputs.now()));
        }
      }
    }
    return plan.plan();
  }

  private static boolean isOrphan(Inputs inputs, Task task) {
    return task.nodeId().isPresent()
        && !task.state().isTerminal()
        && task.state().compareTo(TaskState.ASSIGNED) >= 0
        && inputs.state().node(task.nodeId().get()).isEmpty();
  }

  private static TaskStatus orphaned(TaskStatus last, Instant now) {
    return TaskStatusBuilder.builder()
        .timestamp(now)
        .state(TaskState.ORPHANED)
        .message(NODE_DELETED)
        .containerStatus(last.containerStatus())
        .portStatus(last.portStatus())
        .build();
  }
}
