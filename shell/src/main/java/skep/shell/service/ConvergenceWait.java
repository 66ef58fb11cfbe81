package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import skep.client.ApiPath;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.DeployHold;
import skep.model.Node;
import skep.model.ScheduleStatus;
import skep.model.ScheduleStatus.RunState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.RestartCondition;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.project.kit.Wait;
import skep.project.volume.VolumeClient;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command.Option;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Console;
import skep.shell.kit.OutputFlags;
import skep.text.GoDuration;
import skep.view.DisplayWidth;
import skep.view.RunningImages;
import skep.view.SafeText;
import skep.view.ScheduleText;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.TaskHealth;

/// Waits until a service is what its spec asks for. Unlike Docker's, this wait ends.
public final class ConvergenceWait {
  public static final Option DETACH =
      Option.flag(
          "--detach", "-d", "Exit immediately instead of waiting for the service to converge");
  public static final Option QUIET = Option.flag("--quiet", "-q", "Suppress progress output");
  public static final Option TIMEOUT =
      Option.value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the work goes on (default 2m0s)");

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /// How long tasks must keep running when the spec has no update monitor (Docker: 5 s).
  private static final Duration DEFAULT_MONITOR = Duration.ofSeconds(1);

  private static final int LOG_LINES = 20;
  private static final Duration HANDOVER_MARGIN = Duration.ofSeconds(10);

  private final CommandContext context;
  private final String id;
  private final ProgressDisplay screen;
  private Optional<ServiceHealth> last = Optional.empty();
  private Optional<Instant> convergedAt = Optional.empty();
  private final OverdueStarts overdue = new OverdueStarts();
  private boolean isRollbackShown;

  /// Why the update that is waited for was taken back.
  private Optional<String> takenBack = Optional.empty();

  /// Whether the wait ends when the version that serves during a hold has its replicas.
  private boolean acceptsHold;

  private String lastSaid = "";

  /// The latest failed task of a one-shot.
  private Optional<TaskHealth> failedRun = Optional.empty();

  /// The last reason that was shown why a task stops first.
  private String orderShown = "";

  private boolean sawDrop;
  private boolean sawUpdate;

  /// Whether the wait goes on for tasks that had no node before an update either.
  private boolean needsAllTasks;

  /// The wait for one service, alone or among others.
  ///
  /// @param screen shows the progress
  public ConvergenceWait(CommandContext context, String id, ProgressDisplay screen) {
    this.context = context;
    this.id = id;
    this.screen = screen;
  }

  /// A wait with the time limit from the flags.
  public static Wait asLongAs(CommandContext context, Arguments arguments) {
    return new Wait(context.pacer(), timeout(arguments), POLL);
  }

  public static Duration timeout(Arguments arguments) {
    return arguments.duration("--timeout").orElse(DEFAULT_TIMEOUT);
  }

  /// Waits for service `id`, which the user calls `name`.
  ///
  /// @throws UserError when the update fails or the time is up
  public static Exit run(CommandContext context, Arguments arguments, String id, String name) {
    return run(context, arguments, id, name, false);
  }

  /// @param needsAllTasks whether the end of an update is not enough
  static Exit run(
      CommandContext context, Arguments arguments, String id, String name, boolean needsAllTasks) {
    var screen = new ProgressScreen(context.console(), arguments.isOn("--quiet"));
    var wait = new ConvergenceWait(context, id, screen);
    wait.needsAllTasks = needsAllTasks;
    wait.acceptsHold = !needsAllTasks;
    var farewell =
        "Operation continuing in background.\nUse `skep service ps " + id + "` to check progress.";
    try {
      var exit =
          asLongAs(context, arguments)
              .until(context, farewell, wait::poll, () -> wait.late(name, timeout(arguments)));
      if (exit == Exit.OK) {
        wait.warnOfData();
      }
      return exit;
    } finally {
      wait.showFailedRun();
    }
  }

  /// Prints the end of the log of a one-shot that has failed. Call it when the wait has ended,
  /// because the progress is redrawn in place.
  public void showFailedRun() {
    failedRun.ifPresent(
        run -> {
          var lines = ServiceWhy.lastLines(context, run.task().id(), LOG_LINES);
          if (!lines.isEmpty()) {
            context.warn(run.name() + " printed last:");
            lines.forEach(line -> context.warn("  | " + line));
          }
        });
  }

  /// Whether the tasks of a service of `skep up` wait for another service without a hold.
  public boolean awaitsDependency() {
    return last.filter(
            health ->
                ComposeLabels.isMarked(health.service().labels())
                    && health.service().hold().isEmpty())
        .flatMap(ServiceHealth::trouble)
        .filter(row -> row.task().status().cause().kind() == CauseKind.DEPENDENCY)
        .isPresent();
  }

  /// The service as the last poll found it.
  public Optional<ServiceHealth> health() {
    return last;
  }

  /// Prints what shows only once the service's tasks run: which image a tag without a digest means,
  /// and risks to its data.
  public void warnOfData() {
    last.filter(health -> health.service().hold().isPresent())
        .ifPresent(
            health ->
                context.warn(
                    "warning: %s runs its previous version: %s"
                        .formatted(health.name(), health.updateMessage())));
    last.map(RunningImages::of)
        .ifPresent(
            images ->
                images.lines().stream()
                    .map(SafeText::line)
                    .forEach(images.isDoubtful() ? context::warn : screen::say));
    last.filter(this::hasEndedShort)
        .ifPresent(
            health ->
                context.warn(
                    "warning: %s is updated, but as before only %d of its %d tasks run: %s"
                        .formatted(
                            health.name(), health.running(), health.desired(), health.reason())));
    var volumes = new VolumeClient(context);
    volumes.warn(volumes.warnings(id));
  }

  private Exit late(String name, Duration timeout) {
    last.map(ConvergenceWait::errors).orElse(List.of()).forEach(context::warn);
    last.ifPresent(this::sayLastWords);
    throw new UserError(
        Exit.TIMED_OUT,
        "service " + name + " has not converged within " + GoDuration.format(timeout),
        "it continues in background; "
            + last.map(ConvergenceWait::waysOn).orElse("look again with: skep service ps " + name));
  }

  /// What the failed task printed last: often the whole reason.
  private void sayLastWords(ServiceHealth health) {
    health.tasks().stream()
        .filter(TaskHealth::isFailed)
        .findFirst()
        .ifPresent(
            failed ->
                ServiceWhy.lastLines(context, failed.task().id(), 1)
                    .forEach(line -> context.warn(failed.name() + " printed last: " + line)));
  }

  private static String waysOn(ServiceHealth health) {
    var why = "`skep service why %s` tells more".formatted(health.name());
    return health.service().previousSpec().isPresent()
            && !health.isHeld()
            && !health.isInitializing()
            && health.service().schedule().isEmpty()
        ? why + ", `skep service rollback %s` undoes the last change".formatted(health.name())
        : why;
  }

  /// Whether the service is what its spec asks for. Docker's CLI stops at an update that is
  /// `completed`; a state left over from an earlier update would end this wait too early, so only
  /// the tasks count here.
  ///
  /// @throws UserError when the update is paused or was taken back
  public boolean poll() {
    var service = context.get(Service.class, ApiPath.of("services", id));
    var update = service.updateStatus();
    var message = update.map(UpdateStatus::message).orElse("");
    sawUpdate |= update.filter(UpdateStatus::isActive).isPresent();
    boolean isRollback = update.filter(UpdateStatus::isRollback).isPresent();
    if (isRollback && update.get().isActive() && !isRollbackShown) {
      screen.say("rollback: " + message);
      isRollbackShown = true;
      takenBack = Optional.of(message).filter(StatusTexts::isAutomaticRollback);
    }
    boolean isOneShot = ComposeOrder.of(service.spec()).isOneShot() && service.schedule().isEmpty();
    var path = ApiPath.of("tasks").filter("service", id);
    if (!isOneShot && service.hold().isEmpty()) {
      path = path.filter("_up-to-date", "true");
    }
    if (StatusTexts.isStopsFirst(message) && !message.equals(orderShown)) {
      context.warn("warning: " + SafeText.line(message));
      orderShown = message;
    }
    var nodes = context.list(Node.class, ApiPath.of("nodes"));
    var health =
        ServiceHealth.of(service, context.list(Task.class, path), nodes, context.pacer().now());
    last = Optional.of(health);
    if (service.hold().isPresent()) {
      return verifyHold(health, service.hold().get());
    }
    if (isOneShot) {
      return verifyOneShot(health, OneShotProgress.of(health, nodes));
    }
    if (update.filter(UpdateStatus::isPaused).isPresent()) {
      sayLastWords(health);
      var what = isRollback ? "service rollback paused: " : "service update paused: ";
      var cause =
          health.tasks().stream()
              .filter(row -> row.isFailed() && !row.error().isEmpty())
              .findFirst()
              .map(row -> row.name() + " failed: " + row.error().replaceFirst("^task: ", ""));
      throw new UserError(
          Exit.FAILED,
          what + cause.orElse(message.replaceFirst("^\\w+ paused: ", "")),
          waysOn(health));
    }
    overdue.check(health);
    return verify(health, isRollback);
  }

  /// A command that left the held template as it was, such as `scale`, does not wait for it.
  private boolean verifyHold(ServiceHealth health, DeployHold hold) {
    var service = health.service();
    var mode = service.spec().mode();
    boolean isStopped = mode.isReplicated() && mode.replicas() == 0;
    if (acceptsHold
        && (hold.serving().isPresent() || isStopped)
        && service.specVersion().index() <= hold.since().index()) {
      return verify(health, false);
    }
    if (hold.hasFailed()) {
      var what =
          health.running() > 0
              ? "the previous version keeps running; the update "
              : "not started: it ";
      throw new UserError(Exit.FAILED, what + hold.message(), waysOutOfHold(service));
    }
    hold.awaited().ifPresent(awaited -> sayOnce(awaited.message()));
    return false;
  }

  static String waysOutOfHold(Service service) {
    var again = "run `skep up` to try again";
    return service.hold().filter(hold -> hold.stackRevision() > 0).isPresent()
        ? again + ", or `skep stack rollback %s` to go back".formatted(service.stack())
        : again;
  }

  private boolean verifyOneShot(ServiceHealth health, OneShotProgress progress) {
    failedRun = progress.failed();
    if (progress.hasGivenUp()) {
      var why =
          failedRun
              .map(run -> run.error().replaceFirst("^task: ", ""))
              .orElse("its task was stopped");
      throw new UserError(Exit.FAILED, why, "see `skep service logs %s`".formatted(health.name()));
    }
    var state = progress.isComplete() ? "complete" : "waiting for it to complete";
    var error =
        progress.isComplete()
            ? ""
            : errors(health).stream()
                .findFirst()
                .orElse(failedRun.map(TaskHealth::error).orElse(""));
    sayOnce(error.isEmpty() ? state : state + "  " + error);
    return progress.isComplete();
  }

  private void sayOnce(String line) {
    if (!line.equals(lastSaid)) {
      lastSaid = line;
      screen.say(line);
    }
  }

  /// A job is done when all its tasks have completed.
  private boolean verifyJob(ServiceHealth health) {
    var schedule = health.service().scheduleStatus();
    if (schedule.isPresent() && !(needsAllTasks && schedule.get().isRunning())) {
      return verifySchedule(health, schedule.get());
    }
    boolean isComplete = health.state() == ServiceState.COMPLETE && schedule.isEmpty();
    screen.show(
        health,
        "job progress: %d out of %d complete".formatted(health.completed(), health.desired()),
        isComplete ? "job complete" : "");
    if (health.hasGivenUp() && schedule.isEmpty()) {
      throw new UserError(
          Exit.FAILED, "the job failed: " + health.reason(), "see `skep service ps " + id + "`");
    }
    return isComplete;
  }

  /// A change of a scheduled job starts no run, so it waits for none and does not fail with one.
  private boolean verifySchedule(ServiceHealth health, ScheduleStatus status) {
    if (needsAllTasks && status.lastRun().isPresent() && status.state() != RunState.COMPLETE) {
      sayLastWords(health);
      var why = health.reason().isEmpty() ? "" : ": " + health.reason();
      throw new UserError(
          Exit.FAILED,
          (status.state() == RunState.STOPPED ? "the job was stopped" : "the job failed") + why,
          "see `skep service why %s`".formatted(health.name()));
    }
    screen.say("scheduled: " + ScheduleText.summary(status));
    return true;
  }

  private boolean verify(ServiceHealth health, boolean isRollback) {
    if (health.service().spec().mode().isJob()) {
      return verifyJob(health);
    }
    var overall = overall(health, isRollback);
    var now = context.pacer().now();
    boolean isGlobal = !health.service().spec().mode().isReplicated();
    if (health.state() == ServiceState.COMPLETE) {
      screen.show(health, overall, "verify: Service " + id + " completed");
      return true;
    }
    if (health.state() == ServiceState.FAILING
        && health.tasks().stream().noneMatch(row -> row.task().isLive())
        && restartsNever(health.service())) {
      sayLastWords(health);
      throw new UserError(
          Exit.FAILED,
          "the service failed and is not restarted: " + health.reason(),
          "see `skep service why %s`".formatted(health.name()));
    }
    if (hasEndedShort(health)) {
      screen.show(health, overall, "verify: Service " + id + " updated");
      return finish(health);
    }
    if (health.running() != health.desired() || (isGlobal && health.desired() == 0)) {
      sawDrop = sawDrop || convergedAt.isPresent();
      convergedAt = Optional.empty();
      screen.show(health, overall, sawDrop ? "verify: Detected task failure" : "");
      return false;
    }
    var since = convergedAt.orElse(now);
    convergedAt = Optional.of(since);
    var left =
        health
            .service()
            .spec()
            .updateConfig()
            .map(UpdateConfig::monitorOrDefault)
            .orElse(DEFAULT_MONITOR)
            .minus(Duration.between(since, now));
    if (left.isPositive()) {
      long seconds = (left.toMillis() + 999) / 1000;
      screen.show(
          health,
          overall,
          "verify: Waiting " + seconds + " seconds to verify that tasks are stable...");
      return false;
    }
    if (isHandingOver(health.service(), Duration.between(since, now))) {
      screen.show(health, overall, "verify: Waiting for the update to complete...");
      return false;
    }
    screen.show(health, overall, "verify: Service " + id + " converged");
    return finish(health);
  }

  /// Whether the update of a `skep up` service can still fail, or has old tasks that serve. One of
  /// a global service never completes while a node is paused, so this has a limit.
  ///
  /// @param elapsed since all new tasks run
  private static boolean isHandingOver(Service service, Duration elapsed) {
    var limit = service.updateRules().monitorOrDefault().plus(HANDOVER_MARGIN);
    return ComposeLabels.isMarked(service.labels())
        && service.updateStatus().filter(UpdateStatus::isActive).isPresent()
        && elapsed.compareTo(limit) < 0;
  }

  /// Whether the update has ended, and the tasks that do not run had no node before it either.
  private boolean hasEndedShort(ServiceHealth health) {
    var service = health.service();
    var mode = service.spec().mode();
    boolean hasGrown =
        mode.isReplicated()
            && service
                .previousSpec()
                .filter(before -> before.mode().replicas() < mode.replicas())
                .isPresent();
    return sawUpdate
        && !needsAllTasks
        && !hasGrown
        && service.updateStatus().flatMap(UpdateStatus::completedAt).isPresent()
        && health.state() == ServiceState.PENDING
        && health.running() > 0
        && current(health).stream()
            .allMatch(row -> row.isRunning() || (row.isWaiting() && !row.error().isEmpty()));
  }

  private boolean finish(ServiceHealth health) {
    if (takenBack.isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "the service is what it was before: " + takenBack.get(),
          "see why: skep service ps --no-trunc " + id);
    }
    health
        .service()
        .updateStatus()
        .filter(update -> update.state().equals(UpdateStatus.ROLLED_BACK))
        .ifPresent(update -> screen.say("rollback: " + update.message()));
    return true;
  }

  /// An update that is under way may still bring tasks, by a rollback for example.
  private static boolean restartsNever(Service service) {
    return service.updateStatus().filter(UpdateStatus::isActive).isEmpty()
        && service.spec().taskTemplate().restartPolicy().condition() == RestartCondition.NONE;
  }

  private static String overall(ServiceHealth health, boolean isRollback) {
    if (!health.service().spec().mode().isReplicated() && health.desired() == 0) {
      return "overall progress: waiting for new tasks";
    }
    return (isRollback ? "rolling back update: " : "overall progress: ")
        + "%d out of %d tasks".formatted(health.running(), health.desired());
  }

  /// What is wrong with tasks, one line each.
  public static List<String> errors(ServiceHealth health) {
    var rows = current(health);
    return IntStream.range(0, rows.size())
        .filter(i -> !rows.get(i).error().isEmpty())
        .mapToObj(i -> "%d/%d: %s".formatted(i + 1, health.desired(), rows.get(i).error()))
        .toList();
  }

  private static List<TaskHealth> current(ServiceHealth health) {
    boolean isReplicated = health.service().spec().mode().isReplicated();
    return health.tasks().stream()
        .filter(row -> row.isCurrent() && (!row.isLost() || (isReplicated && row.isStranded())))
        .toList();
  }

  /// Display of a wait's progress.
  public interface ProgressDisplay {
    /// @param verify the last line; empty: none yet
    void show(ServiceHealth health, String overall, String verify);

    /// A line that stays.
    void say(String line);
  }

  /// Shows how a wait goes: redrawn in place on a terminal, else one line for each change.
  public static final class ProgressScreen implements ProgressDisplay {
    private static final String WAITING = "verify: Waiting";
    private static final int MAX_BARS = 20;
    private static final int BAR_WIDTH = 50;
    private static final int STATE_WIDTH = 9;
    private static final int STEPS = 9;

    private final Console console;
    private final boolean isQuiet;
    private final int columns;
    private List<String> drawn = List.of();
    private String lastOverall = "";
    private String lastVerify = "";
    private List<String> lastErrors = List.of();

    public ProgressScreen(Console console, boolean isQuiet) {
      this.console = console;
      this.isQuiet = isQuiet;
      this.columns = isQuiet ? 0 : OutputFlags.width(console);
    }

    @Override
    public void show(ServiceHealth health, String overall, String verify) {
      if (isQuiet) {
        return;
      }
      if (console.isTerminal()) {
        redraw(health, overall, verify);
      } else {
        append(health, overall, verify);
      }
      console.out().flush();
    }

    @Override
    public void say(String line) {
      if (!isQuiet) {
        drawn = List.of();
        console.line(line);
        console.out().flush();
      }
    }

    private void redraw(ServiceHealth health, String overall, String verify) {
      var lines = new ArrayList<String>();
      lines.add(overall);
      lines.addAll(bars(health));
      if (!verify.isEmpty()) {
        lines.add(verify);
      }
      redraw(lines);
    }

    /// Replaces the lines that were drawn last.
    public void redraw(List<String> lines) {
      if (lines.equals(drawn)) {
        return;
      }
      var out = console.out();
      if (!drawn.isEmpty()) {
        Console.raw(out, "\033[" + rows(drawn) + "A");
      }
      for (var line : lines) {
        var erase = rows(List.of(line)) > 1 ? "\033[J" : "\033[2K";
        Console.raw(out, erase + SafeText.line(line) + "\n");
      }
      Console.raw(out, "\033[J");
      drawn = lines;
    }

    /// A long line, such as the reason why a task waits, wraps over several rows.
    private int rows(List<String> lines) {
      return columns <= 0
          ? lines.size()
          : lines.stream()
              .mapToInt(
                  line -> Math.max(1, Math.ceilDiv(DisplayWidth.of(SafeText.line(line)), columns)))
              .sum();
    }

    private void append(ServiceHealth health, String overall, String verify) {
      if (!overall.equals(lastOverall)) {
        console.line(overall);
        lastOverall = overall;
      }
      var errors = errors(health);
      for (var error : errors) {
        if (!lastErrors.contains(error)) {
          console.line(error);
        }
      }
      lastErrors = errors;
      boolean countsDown = verify.startsWith(WAITING) && lastVerify.startsWith(WAITING);
      if (!verify.equals(lastVerify) && !verify.isEmpty() && !countsDown) {
        console.line(verify);
      }
      lastVerify = verify;
    }

    /// One line for each slot; none when there are too many to show.
    private static List<String> bars(ServiceHealth health) {
      var rows = current(health);
      return health.desired() > MAX_BARS
          ? List.of()
          : IntStream.range(0, (int) health.desired())
              .mapToObj(
                  i ->
                      "%d/%d: %s"
                          .formatted(
                              i + 1, health.desired(), i < rows.size() ? bar(rows.get(i)) : ""))
              .toList();
    }

    private static String bar(TaskHealth row) {
      var task = row.task();
      if (!row.download().isEmpty()) {
        return task.state().wire() + " on " + row.node() + ": " + row.download();
      }
      if (!row.error().isEmpty()) {
        return row.error();
      }
      if (task.desiredState().isTerminal() || task.state().isTerminal()) {
        return "";
      }
      int filled = BAR_WIDTH * stepsDone(task.state()) / STEPS;
      var state = task.state().wire();
      return state
          + " ".repeat(Math.max(0, STATE_WIDTH - state.length()))
          + " ["
          + "=".repeat(filled)
          + ">"
          + " ".repeat(BAR_WIDTH - filled)
          + "]";
    }

    /// As Docker numbers the states on the way to running.
    private static int stepsDone(TaskState state) {
      return switch (state) {
        case NEW -> 1;
        case PENDING -> 3;
        case ASSIGNED -> 4;
        case ACCEPTED -> 5;
        case PREPARING -> 6;
        case READY -> 7;
        case STARTING -> 8;
        case RUNNING, COMPLETE, SHUTDOWN, FAILED, REJECTED, REMOVE, ORPHANED -> STEPS;
      };
    }
  }
}
