package skep.shell.service;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import skep.core.deployments.RolloutJudge;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.Task.TaskState;
import skep.shell.terminal.Console;
import skep.shell.terminal.RedrawnLines;

/// Shows how a wait goes: redrawn in place on a terminal, else one line for each change.
public final class ProgressScreen {
  private static final String WAITING = "verify: Waiting";
  private static final int MAX_BARS = 20;
  private static final int BAR_WIDTH = 50;
  private static final int STATE_WIDTH = 9;
  private static final int STEPS = 9;

  private final Console console;
  private final boolean isQuiet;
  private final RedrawnLines drawn;
  private String lastOverall = "";
  private String lastVerify = "";
  private List<String> lastErrors = List.of();

  public ProgressScreen(Console console, boolean isQuiet) {
    this.console = console;
    this.isQuiet = isQuiet;
    this.drawn = new RedrawnLines(console, isQuiet ? 0 : console.width());
  }

  /// @param verify the last line; empty: none yet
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

  /// Prints a line that stays.
  public void say(String line) {
    if (!isQuiet) {
      drawn.keep();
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
    drawn.redraw(lines);
  }

  private void append(ServiceHealth health, String overall, String verify) {
    if (!overall.equals(lastOverall)) {
      console.line(overall);
      lastOverall = overall;
    }
    var errors = RolloutText.errors(health);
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
    var rows = RolloutJudge.currentTasks(health);
    return health.desired() > MAX_BARS
        ? List.of()
        : IntStream.range(0, (int) health.desired())
            .mapToObj(i ->
                "%d/%d: %s"
                    .formatted(i + 1, health.desired(), i < rows.size() ? bar(rows.get(i)) : ""))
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
