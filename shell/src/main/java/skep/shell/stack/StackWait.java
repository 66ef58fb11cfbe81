package skep.shell.stack;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.model.Service.UpdateStatus;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.service.ConvergenceWait;
import skep.shell.service.ConvergenceWait.ProgressDisplay;
import skep.shell.service.ConvergenceWait.ProgressScreen;
import skep.text.GoDuration;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;

/// Waits for all services of a stack at once, with one line for each: redrawn in place on a
/// terminal, else printed when it changes. Not thread-safe.
public final class StackWait {
  /// Progress of one service.
  private static final class Row implements ProgressDisplay {
    private final ConvergenceWait wait;
    private String state = "waiting";
    private String printed = "";
    private boolean isDone;
    private boolean hasFailed;
    private boolean isUpdate;

    /// Whether its failure is only a warning.
    private boolean isOptional;

    /// The next step after its failure.
    private String hint = "";

    Row(CommandContext context, String id) {
      this.wait = new ConvergenceWait(context, id, this);
    }

    @Override
    public void show(ServiceHealth health, String overall, String verify) {
      // While a task restarts, the error is that of the one before it.
      var error = ConvergenceWait.errors(health).stream().findFirst().orElse(health.reason());
      // Tasks of the old version are not counted, although they still serve.
      isUpdate |= health.service().updateStatus().filter(UpdateStatus::isActive).isPresent();
      var count =
          health.service().spec().mode().isJob()
              ? "%d/%d complete".formatted(health.completed(), health.desired())
              : health.count() + (isUpdate ? " updated" : " running");
      state =
          health.state() == ServiceState.COMPLETE
              ? "complete"
              : count + (error.isEmpty() ? "" : "  " + error);
    }

    @Override
    public void say(String line) {
      state = line;
    }

    void poll(Predicate<ServiceHealth> isFarEnough) {
      try {
        isDone = wait.poll() || wait.health().filter(isFarEnough).isPresent();
      } catch (UserError e) {
        if (wait.health().filter(isFarEnough).isPresent()) {
          state = "started, then failed: " + e.getMessage();
          isDone = true;
          return;
        }
        state = (isOptional ? "failed, but is not required: " : "failed: ") + e.getMessage();
        isDone = true;
        hasFailed = !isOptional;
        hint = isOptional ? "" : e.hint();
      }
    }
  }

  private final CommandContext context;
  private final boolean isQuiet;
  private final ProgressScreen screen;
  private final StartDeadline starts;
  private final Predicate<ServiceHealth> isFarEnough;
  private final SortedMap<String, Row> rows = new TreeMap<>();

  private StackWait(
      CommandContext context, Arguments arguments, Predicate<ServiceHealth> isFarEnough) {
    this.context = context;
    this.isFarEnough = isFarEnough;
    this.isQuiet = arguments.isOn("--quiet");
    this.starts = new StartDeadline(context.pacer().now(), ConvergenceWait.timeout(arguments));
    this.screen = new ProgressScreen(context.console(), isQuiet);
  }

  /// @param services ids by name
  /// @param optional names of those that may fail
  /// @param awaitsStarts whether slow starts extend the timeout, see [StartDeadline]
  /// @param isFarEnough whether the wait for a service ends before it has converged
  /// @throws UserError when one of them fails or the time is up
  public static Exit run(
      CommandContext context,
      Arguments arguments,
      String stack,
      SortedMap<String, String> services,
      Set<String> optional,
      boolean awaitsStarts,
      Predicate<ServiceHealth> isFarEnough) {
    var wait = new StackWait(context, arguments, isFarEnough);
    services.forEach((name, id) -> wait.rows.put(name, new Row(context, id)));
    wait.rows.forEach((name, row) -> row.isOptional = optional.contains(name));
    var psCommand = "`skep stack ps " + stack + "`";
    var exit =
        ConvergenceWait.asLongAs(context, arguments)
            .extendedWhile(() -> awaitsStarts && wait.starts.isAhead(context.pacer().now()))
            .until(
                context,
                "Operation continuing in background.\nUse " + psCommand + " to check progress.",
                wait::poll,
                () -> {
                  wait.rows.values().forEach(row -> row.wait.showFailedRun());
                  throw new UserError(
                      Exit.TIMED_OUT,
                      "not converged within %s: %s"
                          .formatted(
                              GoDuration.format(ConvergenceWait.timeout(arguments)),
                              String.join(", ", wait.names(false))),
                      "they continue in background; see why: " + psCommand);
                });
    wait.rows.values().forEach(row -> row.wait.showFailedRun());
    if (exit == Exit.OK) {
      wait.rows.values().stream()
          .filter(row -> !row.hasFailed)
          .forEach(row -> row.wait.warnOfData());
    }
    var failed = wait.names(true);
    if (!failed.isEmpty()) {
      var hints =
          wait.rows.values().stream()
              .map(row -> row.hint)
              .filter(hint -> !hint.isEmpty())
              .distinct()
              .toList();
      throw new UserError(
          Exit.FAILED,
          "failed: " + String.join(", ", failed),
          hints.isEmpty() ? "see " + psCommand : String.join("; ", hints));
    }
    return exit;
  }

  /// The services that failed, or those that are not done.
  private List<String> names(boolean areFailed) {
    return rows.entrySet().stream()
        .filter(row -> areFailed ? row.getValue().hasFailed : !row.getValue().isDone)
        .map(row -> row.getKey())
        .toList();
  }

  private boolean poll() {
    rows.values().stream().filter(row -> !row.isDone).forEach(this::poll);
    if (!isQuiet) {
      draw();
    }
    // An older leader does not say that a dependency has failed.
    boolean isLost = rows.values().stream().anyMatch(row -> row.hasFailed);
    return rows.values().stream()
        .allMatch(row -> row.isDone || (isLost && row.wait.awaitsDependency()));
  }

  private void poll(Row row) {
    row.poll(isFarEnough);
    var health = row.wait.health();
    if (row.hasFailed) {
      health.ifPresent(failed -> starts.forget(failed.service().id()));
    } else {
      health.ifPresent(seen -> starts.observe(seen, context.pacer().now()));
    }
  }

  private void draw() {
    int width = rows.keySet().stream().mapToInt(String::length).max().orElse(0);
    var lines = new ArrayList<String>();
    rows.forEach(
        (name, row) -> {
          var line = name + " ".repeat(width - name.length() + 2) + row.state;
          lines.add(line);
          if (!context.console().isTerminal() && !line.equals(row.printed)) {
            context.line(line);
            row.printed = line;
          }
        });
    if (context.console().isTerminal()) {
      screen.redraw(lines);
    }
    context.console().out().flush();
  }
}
