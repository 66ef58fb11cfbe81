package skep.tui.screens;

import java.time.Duration;
import skep.health.DisplayWidth;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.Popup;
import skep.tui.model.View;

/// Draws [CommandRuns#rows] below the rule of the footer.
final class CommandRows {
  private static final int GAP = 2;
  private static final int LEAST_COMMAND = 20;
  private static final int WHOLE_ERROR_ROWS = 4;
  private static final Duration WHOLE_ERROR_SHOWN = Duration.ofSeconds(10);

  private CommandRows() {}

  static void drawOthers(Frame frame, int rule, int limit, DashModel model) {
    var rows = CommandRuns.rows(model);
    for (int i = 0; i < rows.size() - 1; i++) {
      line(model, rows.get(i), limit - 2).draw(frame, 2, rule + 1 + i, limit);
    }
  }

  /// Draws the last row with the keys for its command. While a prompt is open, the footer draws
  /// that instead.
  static void drawLast(Frame frame, int rule, int limit, DashModel model) {
    var rows = CommandRuns.rows(model);
    var echo = rows.getLast();
    boolean isWindow = model.popup() instanceof Popup.CommandWindow;
    if (isWindow && echo.isOfCommand() && model.runs().all().size() == 1) {
      // The window has the command and its result.
      return;
    }
    var keys = isWindow ? Line.EMPTY : keys(model, echo, limit - 2);
    int end = keys.width() == 0 ? limit : limit - keys.width() - GAP;
    var line = line(model, echo, end - 2);
    keys.draw(frame, limit - keys.width(), rule + rows.size(), limit);
    line.draw(frame, 2, rule + rows.size(), end);
    if (2 + line.width() > end) {
      wholeError(frame, rule, limit, model);
    }
  }

  private static Line keys(DashModel model, DashModel.Echo echo, int width) {
    var keys = Line.EMPTY;
    if (echo.lines() > 0 && model.here().view() != View.OUTPUT) {
      keys =
          Line.of(model.keys().key(Action.Do.OUTPUT), Style.KEY)
              .plus(
                  echo.lines() == 1 ? " output  " : " all %d lines  ".formatted(echo.lines()),
                  Style.DIM);
    }
    var withCopy =
        keys.plus(model.keys().key(Action.Do.COPY_COMMAND), Style.KEY)
            .plus(" copy command", Style.DIM);
    boolean isCopied = echo.isOfCommand() && echo.command().equals(model.echo().command());
    return isCopied && line(model, echo, width).width() + GAP + withCopy.width() <= width
        ? withCopy
        : keys;
  }

  /// If the row is too long, the command is shortened first, so that the status stays readable.
  private static Line line(DashModel model, DashModel.Echo echo, int width) {
    var status = Line.of(echo.text(), echo.style());
    int room = Math.max(LEAST_COMMAND, width - status.width() - GAP) - 2;
    var command = CommandRuns.abridged(model, echo.command());
    return echo.isOfCommand()
        ? Line.of("$ ", Style.DIM)
            .plus(DisplayWidth.cut(command, room, "…"), Style.STRONG)
            .plus("  ")
            .plus(status)
        : status;
  }

  /// Shows a new error whole above the footer, if its one line cuts it.
  private static void wholeError(Frame frame, int rule, int limit, DashModel model) {
    var echo = model.echo();
    if (echo.style() != Style.BAD
        || !(model.popup() instanceof Popup.None)
        || model.now().isAfter(model.echoedAt().plus(WHOLE_ERROR_SHOWN))) {
      return;
    }
    var rows = TablePane.wrapped(echo.text(), limit - 2).stream().limit(WHOLE_ERROR_ROWS).toList();
    int top = rule - rows.size();
    frame.clear(new Area(1, top - 1, limit, rows.size() + 1));
    frame.horizontal(0, limit + 1, top - 1);
    for (int i = 0; i < rows.size(); i++) {
      frame.put(2, top + i, limit, rows.get(i), Style.BAD);
    }
  }
}
