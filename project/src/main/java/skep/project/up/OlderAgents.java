package skep.project.up;

import java.util.List;
import java.util.Optional;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Finds the nodes that apply Swarm's rule to health checks although the managers know Compose's.
final class OlderAgents {
  private OlderAgents() {}

  static Optional<String> warning(List<Node> nodes) {
    var older =
        nodes.stream()
            .filter(node -> node.status().state() == NodeState.READY)
            // The start timeout changed no format, and was released with this feature.
            .filter(node -> node.description().level() < Feature.SLOT_HOSTNAMES.level())
            .map(Node::name)
            .sorted()
            .toList();
    return older.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "warning: skep on %s is too old to wait for slow starts, and stops tasks whose health check fails; `skep bootstrap apply` upgrades it"
                .formatted(String.join(", ", older)));
  }
}
