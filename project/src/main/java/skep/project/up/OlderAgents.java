package skep.project.up;

import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.CanaryRule;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Finds the nodes that are too old for what `up` asks of them.
final class OlderAgents {
  private OlderAgents() {}

  /// An older leader would ignore the request, and roll the new version out at once.
  ///
  /// @param asked by the flag
  static void requireCanaries(List<Node> nodes, Optional<CanaryRule> asked, StackSpecs specs) {
    boolean hasKey =
        specs.services().values().stream()
            .anyMatch(spec -> spec.get("Labels").get(CanaryRule.LABEL).isPresent());
    var older =
        nodes.stream()
            .filter(Node::isManagerOrToBe)
            .filter(node -> node.description().level() < Feature.CANARIES.level())
            .map(Node::name)
            .sorted()
            .toList();
    if (asked.map(rule -> !rule.isOff()).orElse(hasKey) && !older.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "a canary needs a newer version of skep on " + String.join(", ", older),
          "upgrade with `skep bootstrap apply`, or deploy with --canary 0; nothing was changed");
    }
  }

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
