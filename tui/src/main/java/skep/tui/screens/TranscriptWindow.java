package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import skep.health.DisplayWidth;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.EditLine;
import skep.tui.model.Popup;

/// The window of a command: what it has printed, and then its question or its result.
final class TranscriptWindow {
  private static final int LEAST_WIDTH = 72;
  private static final int MOST_WIDTH = 120;

  private TranscriptWindow() {}

  static void draw(Frame frame, Area area, DashModel model, Popup.CommandWindow window) {
    var transcript = model.openRun().orElseThrow();
    int widest = transcript.lines().stream().mapToInt(DisplayWidth::of).max().orElse(0);
    int width = Math.min(area.width() - 6, Math.clamp(widest, LEAST_WIDTH, MOST_WIDTH));
    var foot = new ArrayList<Line>();
    var question = transcript.question();
    if (question.isPresent()) {
      foot.addAll(wrapped(question.get().prompt(), Style.STRONG, width));
      foot.add(Line.EMPTY);
    } else {
      foot.add(
          transcript
              .exit()
              .map(TranscriptWindow::result)
              .orElse(Line.of("running ...", Style.DIM)));
    }
    var lines = text(transcript.lines(), window.back(), width, area.height() - 3 - foot.size());
    lines.add(Line.of(" ".repeat(width)));
    lines.addAll(foot);
    var title = transcript.title(model);
    var inner = Popups.box(frame, area, title, lines);
    var all = model.runs().all();
    if (all.size() > 1) {
      Line.of(" Tab", Style.KEY)
          .plus(
              " next command (%d of %d) ".formatted(all.indexOf(transcript) + 1, all.size()),
              Style.DIM)
          .draw(frame, inner.x(), inner.bottom(), inner.right());
    }
    question.ifPresent(asked ->
        Prompts.typed(
            frame,
            new Area(inner.x(), inner.bottom() - 1, inner.width(), 1),
            asked.isSecret() ? "(not shown) > " : "> ",
            asked.isSecret() ? EditLine.EMPTY : window.line()));
  }

  private static Line result(int exit) {
    return exit == 0 ? Line.of("done", Style.GOOD) : Line.of("FAILED: exit " + exit, Style.BAD);
  }

  /// The last rows that fit, without the `back` newest lines.
  private static List<Line> text(List<String> lines, int back, int width, int room) {
    var rows = new ArrayList<Line>();
    int end = 0;
    for (int i = 0; i < lines.size(); i++) {
      rows.addAll(wrapped(lines.get(i), style(lines.get(i)), width));
      end = i < lines.size() - back ? rows.size() : end;
    }
    if (rows.size() <= room) {
      return rows;
    }
    int shown = Math.max(0, room - 1);
    end = Math.max(end, shown);
    var more = "%d lines above, %d below: Up, Down".formatted(end - shown, rows.size() - end);
    var page = new ArrayList<>(List.of(Line.of(more, Style.WARN)));
    page.addAll(rows.subList(end - shown, end));
    return page;
  }

  private static Style style(String line) {
    if (CommandRuns.ERROR.matcher(line).find()) {
      return Style.BAD;
    }
    return line.startsWith("warning:") || line.startsWith("LOST:") ? Style.WARN : Style.PLAIN;
  }

  /// A line that fits keeps its spaces, as in a table.
  private static List<Line> wrapped(String text, Style style, int width) {
    return DisplayWidth.of(text) <= width
        ? List.of(Line.of(text, style))
        : TablePane.wrapped(text, width).stream().map(part -> Line.of(part, style)).toList();
  }
}
