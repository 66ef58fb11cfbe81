package skep.core.orchestrator;

import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;

/// Removes the node of an interrupted join, once its host has joined again. The leader stores a
/// node before the host has its certificate, so a lost response or a power cut leaves one that
/// never connects. It has no tasks and no data, but the swarm would never be healthy again.
///
/// A slow node looks the same for a while, and several nodes may share an address. So the proof is
/// the host's id. The address must agree too, because the clones of a disk image share that id.
public final class AbandonedJoins implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    var state = inputs.state();
    if (inputs.dirty().nodes().isEmpty()) {
      return Plan.NOTHING;
    }
    var plan = new PlanBuilder();
    var key = state.rootKey();
    for (var node : state.nodes().values()) {
      if (!isAbandoned(state, node)) {
        continue;
      }
      if (node.spec().role() == NodeRole.MANAGER) {
        var demoted = node.withSpec(node.spec().withRole(NodeRole.WORKER));
        plan.put(cause(node, "worker"), demoted.withUpdatedAt(inputs.now()));
      } else if (node.managerStatus().isEmpty()) {
        plan.remove(cause(node, "removed"), Node.KIND, node.id());
        key = key.map(old -> old.shuttingOut(node.id(), state.cluster(), inputs.now()));
      }
    }
    if (!key.equals(state.rootKey())) {
      plan.put("certificates of removed nodes -> refused", key.orElseThrow());
    }
    return plan.plan();
  }

  private static String cause(Node node, String result) {
    return "node %s -> %s   it never connected, and %s has joined again"
        .formatted(node.id(), result, node.address());
  }

  private static boolean isAbandoned(ClusterState state, Node node) {
    return node.hostname().isEmpty()
        && node.status().state() == NodeState.DOWN
        && state.nodes().values().stream().anyMatch(other -> replaces(other, node));
  }

  private static boolean replaces(Node next, Node node) {
    return next.status().state() == NodeState.READY
        && next.createdAt().isAfter(node.createdAt())
        && next.hostId().isPresent()
        && next.hostId().equals(node.hostId())
        && next.address().equals(node.address());
  }
}
