package skep.health.problems;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.Tone;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.NodeFaults;

/// Reports the nodes that are Ready, but that the scheduler avoids because of their [NodeFaults].
final class FaultyNodes {

  private FaultyNodes() {}

  /// Returns empty for a node that takes no work, because its absence is the problem.
  static Optional<Problem> problem(Node node, Collection<Node> nodes, Instant now) {
    var cause = NodeHealth.fault(node, now);
    if (cause.isEmpty() || !NodeAbility.of(node).takesWork()) {
      return Optional.empty();
    }
    var name = node.name();
    return Optional.of(
        new Problem(
            ProblemKind.NODE_FAULTY,
            node.id(),
            name,
            Tone.WARNING,
            cause.get(),
            "%s %s; other nodes get new tasks first".formatted(name, cause.get()),
            "repair %s (see `journalctl -u docker -u skep` there), then run `skep node activate %s`"
                .formatted(name, NodeHealth.word(node, nodes)),
            List.of(),
            List.of()));
  }
}
