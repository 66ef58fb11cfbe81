package skep.watch;

import java.util.List;
import java.util.Optional;
import skep.model.TaskCause.CauseKind;
import skep.view.Problem;
import skep.view.ProblemKind;
import skep.view.ProblemStep.StepKind;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;
import skep.view.Tone;

/// The problem of a service in place that another tool has taken over. Only a person knows which of
/// the two should run it, so the text names both ways out, and the fix only reads.
final class ForeignContainers {
  private ForeignContainers() {}

  static Optional<Problem> problem(ServiceHealth health) {
    return waiting(health, CauseKind.FOREIGN_CONTAINER)
        .map(row -> problem(health, row.node(), row.task().status().cause().subjects()));
  }

  private static Problem problem(ServiceHealth health, String node, List<String> containers) {
    var name = health.name();
    var names = String.join(" ", containers);
    var cause =
        "another tool, such as Docker Compose, has taken it over with %s on %s"
            .formatted(names, node);
    var waysOut =
        "To return it to skep, run `docker stop %1$s && docker rm %1$s` there, then `skep start %2$s`. To leave the project to that tool, run `skep down -p %3$s`, which keeps the data"
            .formatted(names, name, health.service().stack());
    return new Problem(
        ProblemKind.FOREIGN_CONTAINER,
        health.service().id(),
        name,
        Tone.BAD,
        cause,
        "%s does not start: %s. %s".formatted(name, cause, waysOut),
        "skep service why " + name,
        List.of(name),
        List.of(StepKind.EXPLAIN.of(name)));
  }

  /// The wait for an updater's image matters more than the crash that came before it.
  static Optional<Problem> missingImage(ServiceHealth health) {
    var name = health.name();
    return waiting(health, CauseKind.REPLACED_IMAGE_MISSING)
        .map(row -> row.task().status().err())
        .map(
            cause ->
                new Problem(
                    ProblemKind.SERVICE_PENDING,
                    health.service().id(),
                    name,
                    Tone.BAD,
                    cause,
                    name + " " + cause,
                    "skep service why " + name,
                    List.of(name),
                    List.of(StepKind.EXPLAIN.of(name))));
  }

  private static Optional<TaskHealth> waiting(ServiceHealth health, CauseKind cause) {
    return health.tasks().stream()
        .filter(row -> row.task().isLive() && !row.isLost())
        .filter(row -> row.task().status().cause().kind() == cause)
        .findFirst();
  }
}
