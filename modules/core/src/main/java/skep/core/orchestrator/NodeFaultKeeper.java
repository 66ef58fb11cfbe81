package skep.core.orchestrator;

import java.time.Instant;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.core.store.Draft;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeFaults;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Writes the nodes' [NodeFaults] into a draft, as the leader learns of starts and outages.
///
/// A failed start counts against its node only once the same version has run on another node,
/// because until then the release may be at fault.
public record NodeFaultKeeper(Draft draft, Instant now) {

  /// Records what follows from the report that has turned `before` into `task`.
  public void reported(Task before, Task task) {
    if (before.state().compareTo(TaskState.RUNNING) >= 0
        || (task.state() != TaskState.RUNNING && task.state() != TaskState.COMPLETE)) {
      return;
    }
    change(
        task, own -> task.createdAt().isBefore(own.failedAt()) ? own : own.withoutFailedStarts());
    if (task.attempt() == 0 || task.slot() == 0) {
      return;
    }
    var tasks = draft.state().tasksOfService(task.serviceId()).values();
    for (var failed : Relocation.failuresBefore(task, tasks).reversed()) {
      var error = failed.status().err();
      if (!failed.nodeId().equals(task.nodeId()) && !StatusTexts.concernsOneService(error)) {
        change(failed, faults -> faults.plusFailedStart(failed.updatedAt(), error));
      }
    }
  }

  /// Records an outage if `node` has just gone Down without a goodbye or a planned reboot.
  public void seen(NodeState before, Node node) {
    if (before != NodeState.DOWN
        && node.status().state() == NodeState.DOWN
        && !node.isRebooting()
        && !StatusTexts.hasNodeLeft(node.status().message())) {
      change(node, faults -> faults.plusOutage(now));
    }
  }

  private void change(Task task, UnaryOperator<NodeFaults> change) {
    task.nodeId().flatMap(draft.state()::node).ifPresent(node -> change(node, change));
  }

  private void change(Node node, UnaryOperator<NodeFaults> change) {
    var faults =
        Optional.of(change.apply(node.faults().orElse(NodeFaults.NONE)))
            .filter(it -> !it.equals(NodeFaults.NONE));
    if (!faults.equals(node.faults())
        && draft.state().managersWithout(Feature.NODE_RANKING).isEmpty()) {
      draft.put(node.withFaults(faults).withUpdatedAt(now));
    }
  }
}
