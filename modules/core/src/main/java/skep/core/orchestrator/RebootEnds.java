package skep.core.orchestrator;

import java.time.Instant;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.spec.RebootTurn;

/// Ends the [RebootTurn] of a node whose host is back, or whose availability the operator has
/// changed. So no turn depends on the command that began it.
///
/// Only during its turn do a node's tasks wait for it and restart whatever their attempts. The turn
/// therefore lasts until the node has had the time to report the containers that the reboot ended.
public final class RebootEnds implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var node : inputs.state().nodes().values()) {
      if (!node.spec().labels().containsKey(Node.REBOOT_LABEL)) {
        continue;
      }
      var turn = new RebootTurn(node);
      boolean isCalledOff = !turn.isOpen() || isForgotten(turn, inputs.now(), plan);
      if (isCalledOff
          || (isBack(turn)
              && LostContact.isReportDue(node.updatedAt(), node.id(), inputs.now(), plan))) {
        var spec = turn.ended();
        var cause = isCalledOff ? "its reboot was called off" : "it has rebooted";
        plan.put(
            "node %s -> %s   %s".formatted(node.name(), spec.availability().wire(), cause),
            node.withSpec(spec).withUpdatedAt(inputs.now()));
      }
    }
    return plan.plan();
  }

  /// The overdue turn of a drained node is no problem that anybody would repair, but it would hold
  /// up all other reboots.
  private static boolean isForgotten(RebootTurn turn, Instant now, PlanBuilder plan) {
    if (turn.node().isRebooting()) {
      return false;
    }
    if (now.isBefore(turn.deadline())) {
      plan.wakeAt(turn.node().id(), turn.deadline());
      return false;
    }
    return true;
  }

  /// A node whose Engine has not come up is READY for a while, but has no Engine version.
  private static boolean isBack(RebootTurn turn) {
    return turn.hasRebooted()
        && NodeAbility.of(turn.node()).takesWork()
        && !turn.node().description().engine().engineVersion().isEmpty();
  }
}
