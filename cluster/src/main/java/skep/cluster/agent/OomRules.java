package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.health.OomText;
import skep.model.OomKills;
import skep.model.Task;
import skep.model.Task.TaskStatus;

/// Decides what the Engine's evidence of kills for lack of memory means for a task. Exit code 137
/// alone is no evidence: every SIGKILL causes it.
final class OomRules {
  /// A kill is reported after this time, unless the task has ended of it by then.
  static final Duration SETTLE = Duration.ofSeconds(2);

  /// Each report is an entry in the managers' log, and a process may be killed many times a second.
  static final Duration REPORT_PERIOD = Duration.ofSeconds(10);

  /// A parent such as a shell or `npm` exits within this time after its child was killed.
  private static final Duration EXIT_WINDOW = Duration.ofSeconds(5);

  static final int SIGKILL_EXIT = 137;

  private OomRules() {}

  /// The kills that the agent has counted. If it was not running at the time, the Engine's flag
  /// stands in. The flag stays set after a child was killed, so it counts only with a SIGKILL.
  static Optional<OomKills> kills(Observation seen) {
    return seen.oomKills()
        .or(() ->
            seen.container()
                .filter(found -> found.isOomKilled() && found.exitCode() == SIGKILL_EXIT)
                .map(found -> new OomKills(1, found.changedAt())));
  }

  /// Whether a kill explains why the container exited.
  static boolean isFatal(Observation seen, TaskContainer container) {
    return container.exitCode() != 0
        && kills(seen)
            .filter(kills -> !kills.last().plus(EXIT_WINDOW).isBefore(container.changedAt()))
            .isPresent();
  }

  /// The cause of an exit that no known kill explains; empty if there is none. The task's typed
  /// cause stays an ordinary exit, so that nothing presents the suspicion as a fact.
  static String errorOrSuspicion(Task task, TaskContainer container) {
    return container.error().isEmpty() && container.isOomSuspected()
        ? "probably " + OomText.cause(task)
        : container.error();
  }

  /// The status of a task that runs on, if it has kills to report now.
  static Optional<TaskStatus> report(Observation seen, Instant now) {
    var status = seen.status();
    int reported = OomKills.count(status.oomKills());
    return seen.oomKills()
        .filter(kills -> kills.count() > reported)
        .filter(kills -> kills.count() > reported + 1 || !now.isBefore(kills.last().plus(SETTLE)))
        .filter(_ -> reported == 0 || !now.isBefore(seen.reportedAt().plus(REPORT_PERIOD)))
        .flatMap(kills -> status.containerStatus().map(its -> its.withOomKills(Optional.of(kills))))
        .map(container -> status.withContainerStatus(Optional.of(container)));
  }
}
