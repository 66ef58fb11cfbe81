package skep.health.problems;

import java.util.List;
import java.util.Optional;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.Tone;
import skep.model.Node;

/// The problem of a node whose certificate is on more than one host. The refused host may be a
/// snapshot, or the original after a snapshot has taken its place, so both choices are named.
final class CopiedHosts {
  private CopiedHosts() {}

  static Optional<Problem> problem(Node node, SwarmData data) {
    if (node.status().copies().isEmpty()) {
      return Optional.empty();
    }
    var refused = String.join(", ", node.status().copies());
    var name = "copy of " + node.name();
    var cause =
        "the host at %s has the identity of the one at %s, and is refused"
            .formatted(refused, node.status().addr());
    var homes =
        data.volumes().stream()
            .filter(volume -> ProblemList.hasHomeOn(volume, node))
            .map(volume -> "`skep volume home %s NEW-NODE`".formatted(volume.name()))
            .toList();
    var fix =
        "make %s a new node: run `skep swarm leave --force` there, then the command that `skep swarm join-token worker` prints on a manager"
                .formatted(refused)
            + (homes.isEmpty()
                ? ""
                : ". Services keep the data at %s; to continue with the other data, then run %s"
                    .formatted(node.status().addr(), String.join(", ", homes)));
    return Optional.of(
        new Problem(
            ProblemKind.HOST_COPIED,
            name,
            name,
            Tone.BAD,
            cause,
            "%s: %s. Both keep their data, which may differ".formatted(name, cause),
            fix,
            List.of(),
            List.of()));
  }
}
