package skep.shell.stack;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.SafeText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.model.ComposeOrder;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.rollout.RolloutWatch;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.project.volume.VolumeClient;
import skep.protocol.StackDocument.StackChanges;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.ReleaseReport;
import skep.shell.service.ConvergenceWait;
import skep.shell.service.CrashReport;
import skep.shell.service.ProgressScreen;
import skep.shell.service.RollbackAdvice;
import skep.shell.service.RolloutSteps;
import skep.shell.service.RolloutText;
import skep.shell.service.TaskStart;
import skep.shell.service.VisitorWait;
import skep.shell.terminal.LiveTable;
import skep.shell.waits.ClusterWaits;
import skep.text.GoDuration;

/// Waits for several services of a stack at once, with one line for each: a row of the console's
/// table, redrawn in place on a terminal, or else printed when it changes. Not thread-safe.
public final class StackWait {
  /// What is shown of one service. It stays as it is once the wait for the service has ended.
  private record ShownRow(RolloutRow row, String state, boolean isDone, boolean hasFailed) {}

  /// Without a terminal each change is a new line, so downloads are reported less often.
  private static final Duration DOWNLOAD_PERIOD = Duration.ofSeconds(15);

  private final CommandContext context;
  private final Arguments arguments;
  private final String stack;
  private final RolloutWatch watch;
  private final WaitGoal goal;
  private final VisitorWait visitors;
  private final boolean awaitsStarts;
  private final boolean isQuiet;
  private final ProgressScreen screen;
  private final RolloutText text;
  private final StartDeadline starts;
  private final GracePeriods graces;
  private final CrashReport crashes;
  private final OutageReport outages;
  private final SortedMap<String, ShownRow> rows = new TreeMap<>();
  private final Map<String, String> printed = new HashMap<>();

  /// When the download of each service may be printed again.
  private final Map<String, Instant> downloadsDue = new HashMap<>();

  private StackWait(
      CommandContext context,
      Arguments arguments,
      String stack,
      RolloutWatch watch,
      boolean awaitsStarts,
      WaitGoal goal) {
    this.context = context;
    this.arguments = arguments;
    this.stack = stack;
    this.watch = watch;
    this.goal = goal;
    this.awaitsStarts = awaitsStarts;
    var limit = Optional.of(ConvergenceWait.timeout(arguments)).filter(_ -> !awaitsStarts);
    this.visitors = new VisitorWait(context, goal.needsVisitors(), limit);
    this.isQuiet = arguments.isOn("--quiet");
    this.starts = new StartDeadline(context.pacer().now(), ConvergenceWait.timeout(arguments));
    this.graces = new GracePeriods(context.pacer(), ConvergenceWait.timeout(arguments));
    this.crashes = new CrashReport(context);
    this.outages = new OutageReport(context);
    this.screen = new ProgressScreen(context.console(), isQuiet);
    this.text = new RolloutText(context, new ProgressScreen(context.console(), true));
  }

  /// Waits for the deployment that the leader has begun with `changes`, if it has begun one.
  ///
  /// @param awaitsStarts whether slow starts extend the timeout, see [StartDeadline]
  public static Exit await(
      CommandContext context,
      Arguments arguments,
      String stack,
      StackChanges changes,
      boolean awaitsStarts,
      WaitGoal goal) {
    return changes
        .deployment()
        .map(id -> RolloutWatch.ofDeployment(context.api(), context.pacer(), id))
        .map(watch -> run(context, arguments, stack, watch, awaitsStarts, goal))
        .orElse(Exit.OK);
  }

  /// Waits for the verdict, and closes `watch`.
  ///
  /// @param awaitsStarts whether slow starts extend the timeout, see [StartDeadline]
  /// @throws UserError when a service fails or is replaced, or the time is up
  public static Exit run(
      CommandContext context,
      Arguments arguments,
      String stack,
      RolloutWatch watch,
      boolean awaitsStarts,
      WaitGoal goal) {
    try (watch) {
      return new StackWait(context, arguments, stack, watch, awaitsStarts, goal).run();
    }
  }

  private Exit run() {
    var exit =
        ConvergenceWait.asLongAs(context, arguments)
            .extendedWhile(() ->
                visitors.isAhead()
                    || (awaitsStarts
                        && (starts.isAhead(context.pacer().now()) || graces.areRunning())))
            .until(
                context,
                "Operation continuing in background.\nUse %s to check progress."
                    .formatted(psCommand()),
                this::poll,
                this::late);
    context.console().table().ifPresent(LiveTable::keep);
    rows.values().forEach(shown -> text.showFailedRun(shown.row()));
    if (exit == Exit.OK && watch.verdict() == DeploymentVerdict.REPLACED && !isFarEnough()) {
      throw replaced();
    }
    if (exit == Exit.OK) {
      warnOfResults();
    }
    var failed = names(ShownRow::hasFailed);
    if (failed.isEmpty() && exit == Exit.OK) {
      // Another service has started and failed, which has ended the deployment.
      failed = names(shown -> !shown.isDone());
    }
    if (!failed.isEmpty()) {
      var hints =
          rows.values().stream()
              .filter(ShownRow::hasFailed)
              .map(shown -> RolloutSteps.hint(context.console(), shown.row()))
              .filter(hint -> !hint.isEmpty())
              .distinct()
              .toList();
      var hint = hints.isEmpty() ? "see " + psCommand() : String.join("; ", hints);
      throw new UserError(
          Exit.FAILED,
          failure(failed),
          leftBehind().map(it -> it + "; " + hint).orElseGet(() -> advised(hint)));
    }
    if (exit == Exit.OK) {
      watch.deployment().ifPresent(deployment -> visitors.finish(deployment, this::advised));
      watch.deployment().ifPresent(this::tellEvidence);
    }
    return exit;
  }

  private String advised(String hint) {
    var any =
        watch.rows().stream().flatMap(row -> row.health().stream()).map(ServiceHealth::service);
    return RollbackAdvice.addTo(context, any.findFirst(), hint);
  }

  /// Names the services that keep the version of a release that skep has taken back, because their
  /// old tasks were gone.
  private Optional<String> leftBehind() {
    var names =
        watch.rows().stream()
            .filter(StackWait::hasNewVersion)
            .map(row -> row.rollout().name())
            .toList();
    if (watch.verdict() != DeploymentVerdict.ROLLED_BACK || names.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s still %s the rejected version, and `skep rollback -p %s` returns %s"
            .formatted(
                String.join(", ", names),
                names.size() == 1 ? "runs" : "run",
                stack,
                names.size() == 1 ? "it" : "them"));
  }

  private static boolean hasNewVersion(RolloutRow row) {
    var rollout = row.rollout();
    return rollout.isUpdate()
        && !rollout.phase().isFailure()
        && row.health()
            .map(ServiceHealth::service)
            .filter(it ->
                !it.spec().runsToEnd() && !it.rollout().isHeld() && !it.rollout().isRollback())
            .isPresent();
  }

  private void tellEvidence(Deployment deployment) {
    if (goal.needsVisitors() && !isQuiet && !deployment.reason().isEmpty()) {
      context.line("%s: %s".formatted(stack, SafeText.line(deployment.reason())));
    }
  }

  private String psCommand() {
    return "`skep stack ps " + stack + "`";
  }

  /// Below a table, the error explains the first failure that does not follow from another one.
  private String failure(List<String> failed) {
    var cause =
        rows.values().stream()
            .filter(ShownRow::hasFailed)
            .map(ShownRow::row)
            .min(Comparator.comparing(row -> row.rollout().phase() == RolloutPhase.BLOCKED));
    return cause.isPresent() && context.console().table().isPresent()
        ? RolloutSteps.failure(cause.get())
        : "failed: " + String.join(", ", failed);
  }

  private Exit late() {
    context.console().table().ifPresent(LiveTable::keep);
    rows.values().forEach(shown -> text.showFailedRun(shown.row()));
    var open = names(shown -> !shown.isDone());
    var late =
        new UserError(
            Exit.TIMED_OUT,
            "not converged within %s: %s"
                .formatted(
                    GoDuration.format(ConvergenceWait.timeout(arguments)),
                    open.isEmpty()
                        ? watch.deployment().flatMap(visitors::line).orElse(stack)
                        : String.join(", ", open)),
            "they continue in background; see why: " + psCommand());
    throw ClusterWaits.ofServices(context.api(), open).explained(late, arguments);
  }

  private UserError replaced() {
    return new UserError(
        Exit.FAILED,
        watch
            .deployment()
            .map(ended ->
                "release %d of %s was %s: %s"
                    .formatted(ended.revision(), stack, ended.outcome(), ended.reason()))
            .orElse("this change of %s was replaced before it had succeeded".formatted(stack)),
        "`skep changes %s` shows by whom".formatted(stack));
  }

  private void warnOfResults() {
    var good =
        rows.values().stream().filter(shown -> shown.isDone() && !shown.hasFailed()).toList();
    good.forEach(shown -> text.warnOfResult(shown.row()));
    var volumes = new VolumeClient(context);
    volumes.warn(
        volumes.warnings(stack, good.stream().map(shown -> shown.row().rollout().id()).toList()));
  }

  private List<String> names(Predicate<ShownRow> test) {
    return rows.keySet().stream().filter(name -> test.test(rows.get(name))).toList();
  }

  private boolean poll() {
    if (!text.refresh(watch)) {
      return false;
    }
    new ReleaseReport(context).judged(watch.verdict(), watch.deployment());
    if (goal.needsVisitors()) {
      watch.rows().forEach(crashes::observe);
      watch.deployment().ifPresent(deployment -> outages.observe(deployment, watch.rows()));
    }
    for (var row : watch.rows()) {
      text.warnOfKills(row);
      var known = rows.get(row.rollout().name());
      boolean hasTurned =
          known != null
              && known.row().rollout().phase() == RolloutPhase.SUCCEEDED
              && row.rollout().phase() != RolloutPhase.SUCCEEDED;
      if (known == null || !known.isDone() || hasTurned) {
        rows.put(row.rollout().name(), shown(row));
      }
    }
    if (!isQuiet) {
      context.console().table().ifPresentOrElse(this::draw, this::draw);
    }
    boolean isEnough = watch.deployment().filter(visitors::observe).isPresent();
    return watch.verdict() != DeploymentVerdict.RUNNING || isFarEnough() || isEnough;
  }

  /// Whether the command's goal is reached before the verdict.
  private boolean isFarEnough() {
    return rows.values().stream().anyMatch(shown -> hasStarted(shown.row()))
        && rows.values().stream().allMatch(shown -> shown.isDone() && !shown.hasFailed());
  }

  private ShownRow shown(RolloutRow row) {
    var rollout = row.rollout();
    row.health().ifPresent(text::warnOfOrder);
    if (!rollout.phase().isFailure()) {
      row.health().ifPresent(health -> starts.observe(health, context.pacer().now()));
      // Only the stops of this command count, or a crash loop would extend the wait for ever.
      var tasks = row.judge().stream().flatMap(judge -> judge.tasks().stream());
      graces.observe(tasks.filter(task -> task.stopTimeout().isPresent()).toList());
      rollout.canary().ifPresent(canary -> starts.observe(canary, context.pacer().now()));
      var state = RolloutText.line(row).orElseGet(() -> count(row));
      state += visitors.note(rollout);
      return new ShownRow(row, state, rollout.phase().isOver() || hasStarted(row), false);
    }
    starts.forget(rollout.id());
    if (!crashes.hasShown(rollout)) {
      text.explainFailure(row);
    }
    if (rollout.phase() == RolloutPhase.REPLACED) {
      return new ShownRow(row, "replaced: " + rollout.reason(), true, true);
    } else if (hasStarted(row)) {
      return new ShownRow(row, "started, then failed: " + rollout.reason(), true, false);
    }
    var what = rollout.isOptional() ? "failed, but is not required: " : "failed: ";
    return new ShownRow(row, what + rollout.reason(), true, !rollout.isOptional());
  }

  /// Tasks of the old version are not counted, although they still serve.
  private static String count(RolloutRow row) {
    var health = row.health().orElseThrow();
    if (health.state() == ServiceState.COMPLETE) {
      return "complete";
    }
    var error = RolloutText.obstacle(row);
    var count =
        health.service().spec().mode().isJob()
            ? "%d/%d complete".formatted(health.completed(), health.desired())
            : health.count() + (row.rollout().isUpdate() ? " updated" : " running");
    return count + (error.isEmpty() ? "" : "  " + error);
  }

  /// Compose's condition for a finished start: each replica has got its current container, which
  /// need not be healthy or still run.
  private boolean hasStarted(RolloutRow row) {
    var rollout = row.rollout();
    var health = row.health().filter(found -> goal.isStartEnough().test(found.service()));
    if (health.isEmpty()) {
      return false;
    }
    var service = health.get().service();
    if (!service.specVersion().equals(rollout.specVersion())
        || List.of(RolloutPhase.ROLLING_BACK, RolloutPhase.ROLLED_BACK, RolloutPhase.REPLACED)
            .contains(rollout.phase())
        || service.rollout().isHeld()
        || ComposeOrder.of(service.spec()).isOneShot()
        || service.rollout().isRollback()) {
      return false;
    }
    var current = health.get().tasks().stream().map(TaskHealth::task).toList();
    long started =
        current.stream()
            .filter(task -> task.desiredState() != TaskState.REMOVE && TaskStart.hasStarted(task))
            .map(Task::name)
            .distinct()
            .count();
    var ids = current.stream().map(Task::id).collect(Collectors.toSet());
    return started >= Math.max(1, health.get().desired())
        && row.judge().orElseThrow().tasks().stream()
            .noneMatch(task -> TaskStart.isUp(task) && !ids.contains(task.id()));
  }

  private static Optional<String> download(ShownRow shown) {
    return shown.isDone() ? Optional.empty() : RolloutText.download(shown.row());
  }

  private boolean takeDownloadTurn(String name) {
    var now = context.pacer().now();
    if (now.isBefore(downloadsDue.getOrDefault(name, now))) {
      return false;
    }
    downloadsDue.put(name, now.plus(DOWNLOAD_PERIOD));
    return true;
  }

  private void draw(LiveTable table) {
    var services = rows.values().stream().map(shown -> RolloutSteps.row(shown.row()));
    table.show(
        Stream.concat(services, watch.deployment().flatMap(visitors::row).stream()).toList());
  }

  private void draw() {
    int width = rows.keySet().stream().mapToInt(String::length).max().orElse(0);
    var lines = new ArrayList<String>();
    rows.forEach((name, shown) -> {
      var line = name + " ".repeat(width - name.length() + 2) + shown.state();
      var download = download(shown);
      var whole = line + download.map(said -> "  " + said).orElse("");
      lines.add(whole);
      if (!context.console().isTerminal()) {
        boolean isDownloadDue = download.isPresent() && takeDownloadTurn(name);
        if (!line.equals(printed.put(name, line)) || isDownloadDue) {
          context.line(whole);
        }
      }
    });
    var waiting = watch.deployment().flatMap(visitors::line);
    waiting.ifPresent(lines::add);
    if (context.console().isTerminal()) {
      screen.redraw(lines);
    } else if (waiting.isPresent() && !waiting.get().equals(printed.put("", waiting.get()))) {
      context.line(waiting.get());
    }
    context.console().out().flush();
  }
}
