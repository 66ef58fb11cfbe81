package skep.core.orchestrator;

import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.model.Node;
import skep.model.NodeDescription;
import skep.model.NodeDescription.TlsInfo;

/// Completes the rotation of the root CA when every node has a certificate of the next root. After
/// that, nodes no longer trust the old root, and only the new join tokens are valid. The rotation
/// waits for nodes that are away, because they trust only the old root; removing such a node ends
/// the wait.
public final class RootRotationReconciler implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    var key = inputs.state().rootKey();
    var cluster = inputs.state().cluster();
    if (key.isEmpty() || key.get().rotation().isEmpty() || cluster.isEmpty()) {
      return Plan.NOTHING;
    }
    var rotation = key.get().rotation().get();
    var nodes = inputs.state().nodes().values();
    if (!nodes.stream().allMatch(node -> isRotated(node, rotation.tlsInfo()))) {
      return Plan.NOTHING;
    }
    var plan = new PlanBuilder();
    plan.put(
        "root CA -> rotated   all %d nodes have certificates of the next".formatted(nodes.size()),
        key.get().rotated().withUpdatedAt(inputs.now()));
    plan.put(
        "join tokens -> new   they pin the root CA",
        cluster.get().rotated(rotation.joinTokens()).withUpdatedAt(inputs.now()));
    return plan.plan();
  }

  /// Whether the node's certificate was issued by the root in `wanted`.
  private static boolean isRotated(Node node, TlsInfo wanted) {
    NodeDescription description = node.description();
    return description
        .tlsInfo()
        .filter(has ->
            has.certIssuerPublicKey().equals(wanted.certIssuerPublicKey())
                && has.certIssuerSubject().equals(wanted.certIssuerSubject()))
        .isPresent();
  }
}
