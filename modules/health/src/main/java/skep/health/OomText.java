package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import skep.model.OomKills;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.text.ByteSize;

/// Words for kills for lack of memory, the same in every interface.
public final class OomText {
  /// How long a kill is a problem although the service runs.
  private static final Duration RECENT = Duration.ofMinutes(10);

  private OomText() {}

  /// `out of memory (limit 16MiB)`
  public static String cause(Task task) {
    return StatusTexts.OUT_OF_MEMORY
        + (limit(task) > 0
            ? " (limit %s)".formatted(ByteSize.format(limit(task)))
            : " (no limit: the node ran out)");
  }

  /// Whether a kill ended the task.
  public static boolean isFatal(Task task) {
    return task.status().cause().kind() == CauseKind.OUT_OF_MEMORY;
  }

  /// The kills that did not end the task; empty if there are none.
  public static String survived(Task task) {
    int count = isFatal(task) ? 0 : OomKills.count(task.oomKills());
    return count == 0
        ? ""
        : "%s killed: %s"
            .formatted(count == 1 ? "a process was" : count + " processes were", cause(task));
  }

  /// Returns the task's error, or its message if it was killed because it did not stop in time. The
  /// OOM kills that the task has survived follow.
  public static String withError(Task task) {
    var status = task.status();
    var error = status.cause().kind() == CauseKind.KILLED ? status.message() : status.err().strip();
    var kills = survived(task);
    return error + (error.isEmpty() || kills.isEmpty() ? "" : "; ") + kills;
  }

  /// The task with the latest recent kill. An update of the service ends the matter.
  public static Optional<TaskHealth> recent(ServiceHealth health, Instant now) {
    return health.tasks().stream()
        .filter(row -> row.task().oomKills().isPresent())
        .filter(row -> last(row).isAfter(now.minus(RECENT)))
        .filter(row -> health.desired() > 0)
        .filter(row -> !health.service().isOutdated(row.task(), _ -> Optional.empty()))
        .max(Comparator.comparing(OomText::last));
  }

  /// The command that doubles the limit; without a limit, the one that shows the service's log.
  public static String fix(Task task) {
    return limit(task) > 0
        ? "skep service update --limit-memory %dM %s"
            .formatted(Math.ceilDiv(limit(task), 1L << 19), task.serviceName())
        : "skep service logs " + task.serviceName();
  }

  private static Instant last(TaskHealth row) {
    return row.task().oomKills().orElseThrow().last();
  }

  private static long limit(Task task) {
    return task.spec().resources().limits().memoryBytes();
  }
}
