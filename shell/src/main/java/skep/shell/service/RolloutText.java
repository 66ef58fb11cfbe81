package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import skep.core.deployments.RolloutJudge;
import skep.health.RunningImages;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.model.CanaryProgress;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.project.rollout.RolloutWatch;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.shell.command.CommandContext;

/// What the waits for one service and for a stack both print. Used for one wait.
public final class RolloutText {
  private static final int LOG_LINES = 30;
  private static final int LOG_LINES_READ = 200;

  /// Matches an indented block of at least five lines. The groups are its first line and its last
  /// two lines.
  private static final Pattern STACK_TRACE =
      Pattern.compile("(?m)^(\\h.*\\n)(?:\\h.*\\n){2,}((?:\\h.*\\n){2})");

  private static final Duration BRIEF_OUTAGE = Duration.ofSeconds(5);

  private final CommandContext context;
  private final ProgressScreen screen;

  /// The reasons that were shown why a task stops first.
  private final Set<String> ordersShown = new HashSet<>();

  /// The ids of the tasks that were told to stop before the rollout began.
  private final Set<String> stoppedEarlier = new HashSet<>();

  /// The ids of the services for which a killed task was reported.
  private final Set<String> killsShown = new HashSet<>();

  /// When a lack of connection is reported; empty while there is a connection.
  private Optional<Instant> outageNoteAt = Optional.empty();

  public RolloutText(CommandContext context, ProgressScreen screen) {
    this.context = context;
    this.screen = screen;
  }

  /// Like [RolloutWatch#refresh], with one note for each outage that is not brief.
  public boolean refresh(RolloutWatch watch) {
    var now = context.pacer().now();
    if (outageNoteAt.filter(now::isAfter).isPresent()) {
      context.warn("note: waiting for a connection to the swarm's leader");
      outageNoteAt = Optional.of(Instant.MAX);
    }
    // This comes first, because an outage may also show as an exception.
    outageNoteAt = outageNoteAt.or(() -> Optional.of(now.plus(BRIEF_OUTAGE)));
    boolean isConnected = watch.refresh();
    if (isConnected) {
      outageNoteAt = Optional.empty();
    }
    return isConnected;
  }

  /// The progress of a service whose running tasks say nothing about it: one that waits, one with a
  /// canary, a one-shot or a job between its runs.
  public static Optional<String> line(RolloutRow row) {
    var rollout = row.rollout();
    if (rollout.phase() == RolloutPhase.WAITING || row.judge().isEmpty()) {
      return Optional.of(rollout.reason());
    }
    var judge = row.judge().get();
    if (rollout.phase() == RolloutPhase.CANARY) {
      var error = errors(judge.health()).stream().findFirst().map("  "::concat).orElse("");
      return Optional.of(
          rollout.canary().map(CanaryProgress::text).orElse(rollout.reason()) + error);
    }
    var service = judge.health().service();
    if (!RolloutJudge.isOneShot(service)) {
      return rollout.phase().isOver()
          ? service.scheduleStatus().map(status -> "scheduled: " + ScheduleText.summary(status))
          : Optional.empty();
    }
    if (rollout.phase().isOver()) {
      return Optional.of("complete");
    }
    var error =
        errors(judge.health()).stream()
            .findFirst()
            .or(() -> judge.oneShotProgress().failed().map(TaskHealth::error));
    return Optional.of("waiting for it to complete" + error.map(text -> "  " + text).orElse(""));
  }

  /// The progress of an image's download, while the service waits for one.
  public static Optional<String> download(RolloutRow row) {
    if (row.rollout().phase().isOver()) {
      return Optional.empty();
    }
    return row.health().stream()
        .flatMap(health -> health.tasks().stream())
        .filter(task -> task.task().isLive() && !task.isLost() && !task.download().isEmpty())
        .findFirst()
        .map(task -> SafeText.line(task.node() + ": " + task.download()));
  }

  /// Why the old tasks stay although the new ones run.
  public static Optional<String> doubt(ServiceRollout rollout) {
    return rollout
        .comparison()
        .filter(_ -> !rollout.phase().isOver())
        .flatMap(comparison ->
            comparison.doubtedUntil().isPresent()
                ? Optional.of("it seems to fail more requests than the old tasks, which stay")
                : comparison.urlDeadline().map(_ -> comparison.reason()));
  }

  /// Returns the first reason why the service of `row` lacks tasks; empty if none is known. While a
  /// task restarts, the reason is the error of the task before it.
  public static String obstacle(RolloutRow row) {
    var judge = row.judge().orElseThrow();
    var health = judge.health();
    boolean fitsNoNode =
        row.rollout().phase() == RolloutPhase.STARTING
            && !health.service().spec().mode().isReplicated()
            && health.tasks().isEmpty()
            && judge.oldTasks().isEmpty();
    return fitsNoNode
        ? ServiceWhy.NO_NODE_FOR_GLOBAL
        : errors(health).stream().findFirst().orElse(health.reason());
  }

  /// What is wrong with tasks, one line each.
  public static List<String> errors(ServiceHealth health) {
    var rows = RolloutJudge.currentTasks(health);
    return IntStream.range(0, rows.size())
        .filter(i -> !rows.get(i).error().isEmpty())
        .mapToObj(i -> "%d/%d: %s".formatted(i + 1, health.desired(), rows.get(i).error()))
        .toList();
  }

  /// Says once that a task stops first, although start-first was planned.
  public void warnOfOrder(ServiceHealth health) {
    health
        .service()
        .rollout()
        .stopsFirstText()
        .filter(ordersShown::add)
        .ifPresent(message -> context.warn("warning: " + SafeText.line(message)));
  }

  /// Warns if a task that this rollout stopped had to be killed. The warning appears once for each
  /// service, and only for services that `skep up` deployed.
  public void warnOfKills(RolloutRow row) {
    var rollout = row.rollout();
    if (row.health().filter(health -> health.service().rules().handsOver()).isEmpty()) {
      return;
    }
    for (var task : row.judge().orElseThrow().tasks()) {
      if (!task.isLive() && task.version().index() <= rollout.since().index()) {
        stoppedEarlier.add(task.id());
      }
      var cause = task.status().cause();
      if (cause.kind() == CauseKind.KILLED
          && !stoppedEarlier.contains(task.id())
          && killsShown.add(rollout.id())) {
        context.warn(
            ("warning: %s did not stop within %s and was killed; give it more time with"
                    + " stop_grace_period, or make its first process handle SIGTERM")
                .formatted(rollout.name(), SafeText.line(String.join("", cause.subjects()))));
      }
    }
  }

  /// A one-shot gets more lines, from [#showFailedRun].
  public void explainFailure(RolloutRow row) {
    if (row.rollout().phase() == RolloutPhase.FAILED) {
      row.health()
          .filter(health -> !RolloutJudge.isOneShot(health.service()))
          .ifPresent(this::sayLastWords);
    }
  }

  /// Prints what a failed task printed last, which is often the whole reason.
  void sayLastWords(ServiceHealth health) {
    health.tasks().stream()
        .filter(TaskHealth::isFailed)
        .findFirst()
        .ifPresent(failed ->
            ServiceWhy.lastLines(context, failed.task().id(), 1)
                .forEach(line -> context.warn(failed.name() + " printed last: " + line)));
  }

  /// Prints the end of the log of a one-shot that has failed. Call it when the wait has ended,
  /// because the progress is redrawn in place.
  public void showFailedRun(RolloutRow row) {
    var failed =
        row.judge()
            .filter(judge -> RolloutJudge.isOneShot(judge.health().service()))
            .flatMap(judge -> judge.oneShotProgress().failed());
    if (failed.isEmpty() || row.rollout().phase() == RolloutPhase.REPLACED) {
      return;
    }
    var lines = lastLines(context, failed.get().task());
    if (!lines.isEmpty()) {
      context.warn(failed.get().name() + " printed last:");
      lines.forEach(line -> context.warn("  | " + line));
    }
  }

  /// The end of a task's log.
  public static List<String> lastLines(CommandContext context, Task task) {
    return shortened(ServiceWhy.lastLines(context, task.id(), LOG_LINES_READ));
  }

  /// Shortens a log to its last lines. The middle of each indented block is removed first. Such
  /// blocks are stack traces, and a supervisor such as gunicorn prints its own trace after the
  /// application's error.
  static List<String> shortened(List<String> log) {
    var text = String.join("\n", log);
    var lines =
        log.size() <= LOG_LINES
            ? log
            : STACK_TRACE.matcher(text).replaceAll("$1  ...\n$2").lines().toList();
    return lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size());
  }

  private void tellOutcome(String service, CanaryProgress canary) {
    switch (canary.outcome()) {
      case PASSED, TOO_FEW_REQUESTS -> context.line("%s: %s".formatted(service, canary.text()));
      case NO_OLD_TASK -> context.warn("warning: %s: %s".formatted(service, canary.text()));
      case OPEN, FAILED -> {}
    }
  }

  /// Prints what a success does not say: that an earlier version or too few tasks run, and which
  /// image a tag without a digest means.
  public void warnOfResult(RolloutRow row) {
    if (row.health().isEmpty()) {
      return;
    }
    var health = row.health().get();
    if (health.service().rollout().isHeld()) {
      context.warn(
          "warning: %s runs its previous version: %s"
              .formatted(health.name(), health.updateMessage()));
    }
    row.rollout().canary().ifPresent(canary -> tellOutcome(health.name(), canary));
    var images = RunningImages.of(health);
    images.lines().stream()
        .map(SafeText::line)
        .forEach(images.isDoubtful() ? context::warn : screen::say);
    if (row.rollout().phase() == RolloutPhase.SUCCEEDED && !row.rollout().reason().isEmpty()) {
      context.warn(
          "warning: the cluster of %s works, but %s; see `skep status`"
              .formatted(health.name(), SafeText.line(row.rollout().reason())));
    } else if (row.rollout().phase() == RolloutPhase.SUCCEEDED
        && health.state() == ServiceState.PENDING
        && row.rollout().isUpdate()) {
      context.warn(
          "warning: %s is updated, but as before only %d of its %d tasks run: %s"
              .formatted(health.name(), health.running(), health.desired(), health.reason()));
    }
  }
}
