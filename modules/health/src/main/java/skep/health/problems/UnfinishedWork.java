package skep.health.problems;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.Tone;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.NodeAbility;
import skep.spec.RebootTurn;

/// Finds the nodes that an interrupted command has left out of service.
final class UnfinishedWork {
  private static final Duration REMOVAL_TIME = Duration.ofMinutes(15);

  private UnfinishedWork() {}

  /// Empty for a node that takes no work, whose absence is the problem.
  static Optional<Problem> problem(Node node, Instant now) {
    if (!NodeAbility.of(node).takesWork()) {
      return Optional.empty();
    }
    if (node.isRebooting() && !new RebootTurn(node).isOnTime(now)) {
      var cause =
          "has been paused for a reboot for over %d minutes, and tells load balancers to avoid it"
              .formatted(RebootTurn.LIMIT.toMinutes());
      var fix = "skep bootstrap reboot --if-required";
      return Optional.of(problem(ProblemKind.REBOOT_UNFINISHED, node, Tone.BAD, cause, fix));
    }
    if (node.spec().availability() == Availability.DRAIN
        && node.spec().labels().containsKey(Node.REMOVAL_LABEL)
        && now.isAfter(node.updatedAt().plus(REMOVAL_TIME))) {
      var cause = "was drained by a removal that has not finished: repeat that, or keep the node";
      var fix = "skep node activate";
      return Optional.of(problem(ProblemKind.REMOVAL_UNFINISHED, node, Tone.WARNING, cause, fix));
    }
    return Optional.empty();
  }

  /// @param command lacks only the node's name
  private static Problem problem(
      ProblemKind kind, Node node, Tone tone, String cause, String command) {
    var name = node.name();
    return new Problem(
        kind,
        node.id(),
        name,
        tone,
        cause,
        name + " " + cause,
        command + " " + name,
        List.of(),
        List.of());
  }
}
