package skep.health.problems;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.TaskCause.CauseKind;

/// The problem of a service in place that another tool has taken over. Only a person knows which of
/// the two should run it, so the text names both ways out, and the fix only reads.
public final class ForeignContainers {
  private static final Pattern ANONYMOUS = Pattern.compile(".*-[0-9a-f]{8}\\.(\\d+|\\{\\{.*)");

  private ForeignContainers() {}

  /// A task that cannot start, according to its node's last report.
  public static Optional<TaskHealth> blockedTask(ServiceHealth health) {
    return waiting(health, CauseKind.FOREIGN_CONTAINER);
  }

  /// Only `skep up` on the node sees the other container's anonymous volumes.
  public static String waysOut(ServiceHealth health, TaskHealth blocked) {
    var mounts = blocked.task().spec().containerSpec().mounts();
    var back =
        mounts.stream().anyMatch(it -> ANONYMOUS.matcher(it.source()).matches())
            ? "run `skep up` in the project's directory there before you remove that container: its anonymous volumes may have newer data, and `up` shows the choices"
            : "run `docker stop %1$s && docker rm %1$s` there, then `skep start %2$s`"
                .formatted(containers(blocked), health.name());
    return "To return it to skep, %s. To leave the project to that tool, run `skep down -p %s`, which keeps the data"
        .formatted(back, health.service().stack());
  }

  public static String cause(TaskHealth blocked) {
    return "another tool, such as Docker Compose, has taken it over with %s on %s"
        .formatted(containers(blocked), blocked.node());
  }

  private static String containers(TaskHealth blocked) {
    return String.join(" ", blocked.task().status().cause().subjects());
  }

  static Optional<Problem> problem(ServiceHealth health) {
    return blockedTask(health).map(row -> problem(health, cause(row), waysOut(health, row)));
  }

  private static Problem problem(ServiceHealth health, String cause, String waysOut) {
    var name = health.name();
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
        .map(cause ->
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
