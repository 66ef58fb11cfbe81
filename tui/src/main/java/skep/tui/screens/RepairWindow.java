package skep.tui.screens;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.Popup;
import skep.tui.model.RepairKeys;

/// An object's problems in full, and the steps that repair them, each with what it loses.
final class RepairWindow {
  private static final int MOST_WIDTH = 96;
  private static final String INDENT = "   ";

  /// What is shown of a step beside its title. A small screen leaves out what the step's own
  /// question repeats.
  private enum Detail {
    COMMAND,
    EFFECT,
    NONE
  }

  private RepairWindow() {}

  static void draw(Frame frame, Area area, DashModel model, Popup.Repair window) {
    var troubles = RepairKeys.troubles(model, window.about());
    if (troubles.isEmpty()) {
      return;
    }
    int width = Math.min(MOST_WIDTH, area.width() - 6);
    int room = area.height() - 2;
    var lines = new ArrayList<Line>();
    for (var row : troubles) {
      lines.addAll(wrapped("", row.problem().text(), Style.of(row.tone()), width));
      if (!row.repair().advice().isEmpty()) {
        var byHand = row.problem().advice().next().orElseThrow();
        lines.addAll(wrapped("", byHand.text(), Style.PLAIN, width));
      }
    }
    List<Line> steps = List.of();
    for (var detail : Detail.values()) {
      steps = steps(model, window, detail, width);
      if (lines.size() + steps.size() <= room) {
        break;
      }
    }
    // The effects get the room that the steps leave.
    for (var row : troubles) {
      row.problem()
          .effects()
          .forEach(effect -> lines.add(Line.of(" └ " + effect.text(), Style.DIM)));
    }
    lines.subList(Math.clamp((long) room - steps.size(), 0, lines.size()), lines.size()).clear();
    lines.addAll(steps);
    lines.replaceAll(line -> line.to(width));
    Popups.box(frame, area, "Repair " + troubles.getFirst().name(), lines);
  }

  private static List<Line> steps(DashModel model, Popup.Repair window, Detail detail, int width) {
    var lines = new ArrayList<Line>();
    // The steps stand in the order in which to try them, whatever their digits.
    var ordered = new LinkedHashSet<>(RepairKeys.steps(model, window.about()));
    ordered.retainAll(window.offered());
    ordered.addAll(window.offered());
    for (var step : ordered) {
      int number = window.offered().indexOf(step) + 1;
      if (number > RepairKeys.DIGITS) {
        lines.add(Line.of("-  " + step.title() + " (no key is left in this window)", Style.DIM));
        continue;
      }
      if (lines.isEmpty() || detail == Detail.COMMAND) {
        lines.add(Line.EMPTY);
      }
      var refusal = RepairKeys.refusal(model, step);
      lines.add(
          refusal.isEmpty()
              ? Line.of(number + "  ", Style.KEY).plus(step.title(), Style.STRONG)
              : Line.of(number + "  " + step.title(), Style.DIM));
      if (!refusal.isEmpty()) {
        lines.addAll(wrapped(INDENT, refusal, Style.WARN, width));
      } else if (detail != Detail.NONE && !step.effect().isEmpty()) {
        lines.addAll(wrapped(INDENT, step.effect(), Style.PLAIN, width));
      }
      if (detail == Detail.COMMAND) {
        lines.addAll(
            wrapped(INDENT, "$ " + CommandRuns.displayed(step.command()), Style.DIM, width));
      }
    }
    return lines;
  }

  private static List<Line> wrapped(String indent, String text, Style style, int width) {
    return TablePane.wrapped(text, width - indent.length()).stream()
        .map(part -> Line.of(indent + part, style))
        .toList();
  }
}
