package skep.shell.stack;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import skep.client.ApiException;
import skep.common.IngressApi;
import skep.core.deployments.RolloutJudge;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.routing.HoldTime;
import skep.core.urls.UrlTargets;
import skep.health.SafeText;
import skep.health.TaskHealth;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.PriorState;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.RouteLabels;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlBaseline;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.shell.command.CommandContext;

/// Warns once for each URL that is down during a release, and gives the cause and the rollback
/// command. An instance serves one wait.
final class OutageReport {
  /// Requests wait for the new task of a stop-first update, so a shorter gap is no outage.
  private static final Duration BRIEF_GAP = Duration.ofSeconds(10);

  private final CommandContext context;

  /// By the id of a service: since when none of its tasks has served.
  private final Map<String, Instant> gaps = new HashMap<>();

  private final Set<String> reportedServices = new HashSet<>();
  private final Set<String> reportedUrls = new HashSet<>();

  OutageReport(CommandContext context) {
    this.context = context;
  }

  void observe(Deployment deployment, List<RolloutRow> rows) {
    rows.forEach(row -> row.judge().ifPresent(judge -> observe(deployment, row.rollout(), judge)));
    boolean wasCrashing =
        deployment.services().stream()
            .anyMatch(it -> it.prior().equals(Optional.of(PriorState.CRASHING)));
    for (var url : baselines(deployment)) {
      // A new URL has no stored response, and is not down while its service starts.
      if (deployment.isRunning() && url.response().isPresent() && !wasFailing(url)) {
        url.failure()
            .filter(_ -> !reportedUrls.contains(url.url()))
            .filter(_ -> rows.stream().noneMatch(row -> mayHaveOldTasks(row, url.url())))
            .ifPresent(
                cause -> report(deployment, url.url(), cause, url.hasWorked() && !wasCrashing));
      }
    }
  }

  private void observe(Deployment deployment, ServiceRollout rollout, RolloutJudge judge) {
    var health = judge.health();
    var labels = health.service().labels();
    var prior = rollout.prior().orElse(rollout.isUpdate() ? PriorState.RUNNING : PriorState.ABSENT);
    if (prior == PriorState.ABSENT
        || !RouteLabels.areIn(labels)
        || health.desired() == 0
        || rollout.phase() == RolloutPhase.REPLACED
        || judge.tasks().stream().anyMatch(OutageReport::serves)) {
      gaps.remove(rollout.id());
      return;
    }
    var now = context.pacer().now();
    var brief = Collections.min(List.of(BRIEF_GAP, HoldTime.of(labels)));
    boolean isLong = !now.isBefore(gaps.computeIfAbsent(rollout.id(), _ -> now).plus(brief));
    boolean isTakenBack = rollout.phase() == RolloutPhase.ROLLING_BACK;
    var crash =
        judge.tasks().stream()
            .filter(
                it -> ReleaseCrashes.isCrash(it) && it.version().index() > rollout.since().index())
            .max(Comparator.comparing(Task::updatedAt));
    if (!(isLong || isTakenBack || crash.isPresent()) || reportedServices.contains(rollout.id())) {
      return;
    }
    var cause =
        crash
            .map(it -> it.name() + " " + ReleaseCrashes.describe(it))
            .or(() ->
                health.tasks().stream()
                    .map(TaskHealth::error)
                    .filter(it -> !it.isEmpty())
                    .findFirst())
            .orElse("the next one is not ready yet");
    var text = "no task of %s serves: %s".formatted(rollout.name(), cause);
    var urls = urls(rollout);
    urls.ifPresent(_ -> reportedServices.add(rollout.id()));
    for (var url : urls.orElse(List.of())) {
      boolean wasFailing =
          baselines(deployment).stream().anyMatch(it -> it.url().equals(url) && wasFailing(it));
      report(deployment, url, text, prior == PriorState.RUNNING && !isTakenBack && !wasFailing);
    }
  }

  /// Returns whether old tasks of the row's service may serve the URL. The stored failure is then
  /// theirs, as when the database restarts, and a rollback would not end it.
  private boolean mayHaveOldTasks(RolloutRow row, String url) {
    return row.judge()
        .filter(judge -> judge.oldTasks().stream().anyMatch(OutageReport::serves))
        .filter(judge ->
            judge.health().service().ports().stream()
                    .anyMatch(port -> UrlTargets.portName(port.publishedPort()).equals(url))
                || urls(row.rollout()).map(urls -> urls.contains(url)).orElse(true))
        .isPresent();
  }

  private static boolean serves(Task task) {
    return task.isLive()
        && task.containerState() == TaskState.RUNNING
        && task.unhealthy().isEmpty();
  }

  private static List<UrlBaseline> baselines(Deployment deployment) {
    return deployment.urlCheck().map(UrlCheck::baselines).orElse(List.of());
  }

  private static boolean wasFailing(UrlBaseline url) {
    return url.wasDown() || url.isFailing();
  }

  /// Returns the URLs of the service's routes, except those in maintenance, whose visitors get the
  /// maintenance page. Returns empty if the routes cannot be read.
  private Optional<List<String>> urls(ServiceRollout rollout) {
    try {
      return Optional.of(
          context.get(IngressApi.routes()).stream()
              .filter(it -> it.serviceId().equals(rollout.id()) && it.targetPort() != 0)
              .filter(it -> !it.isInMaintenance())
              .map(it -> (it.tls().isEmpty() ? "http://" : "https://") + it.route())
              .toList());
    } catch (ApiException | UncheckedIOException _) {
      return Optional.empty();
    }
  }

  /// @param hasWorked whether the URL worked until this release, so that going back helps
  private void report(Deployment deployment, String url, String cause, boolean hasWorked) {
    if (reportedUrls.add(url)) {
      context.warn("warning: %s is down: %s".formatted(url, SafeText.line(cause)));
      if (hasWorked && deployment.cause() != DeploymentCause.ROLLBACK) {
        context.warn(
            "  to go back to the last good release, run `skep rollback -p %s`"
                .formatted(deployment.stack()));
      }
    }
  }
}
