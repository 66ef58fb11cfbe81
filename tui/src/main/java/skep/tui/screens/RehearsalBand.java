package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import skep.health.RehearsalLine;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.model.DashModel;
import skep.tui.model.Texts;

/// The result of `skep rehearse`, below a node's tasks and in the drain dialog.
final class RehearsalBand {
  /// The title, the header and three rows of the list above.
  private static final int LIST_ROWS = 5;

  private RehearsalBand() {}

  /// Takes up to half of the area, and returns what is left above.
  static Area draw(Frame frame, Area area, DashModel model) {
    int room = Math.min(area.height() / 2, area.height() - LIST_ROWS - 1);
    if (room < 2 || model.here().about().isEmpty()) {
      return area;
    }
    Ref node = model.here().about().get();
    var name = Texts.nameOf(model, node);
    var fetched = model.fetched().to(new Fetched.Request.Rehearse(List.of(node.id()), false));
    var lines = new ArrayList<>(wrapped(fetched, area.width() - 4));
    if (lines.size() > room) {
      int hidden = lines.size() - room + 1;
      lines.subList(room - 1, lines.size()).clear();
      lines.add(Line.of("and %d more lines  :rehearse %s".formatted(hidden, name), Style.WARN));
    }
    int y = area.bottom() - lines.size() - 1;
    frame.horizontal(0, area.width() - 1, y);
    Line.of(" If %s fails ".formatted(name), Style.HEADING).draw(frame, 2, y, area.right() - 2);
    for (var line : lines) {
      line.draw(frame, 2, ++y, area.right() - 2);
    }
    return area.above(lines.size() + 1);
  }

  /// The consequences, or why they are not known.
  static List<Line> wrapped(Fetched fetched, int width) {
    var verdict = fetched.rehearsal().flatMap(report -> report.named());
    if (verdict.isEmpty()) {
      var text = fetched.error().isEmpty() ? "rehearsing ..." : "not rehearsed: " + fetched.error();
      return TablePane.wrapped(text, width).stream().map(part -> Line.of(part, Style.DIM)).toList();
    }
    var found = RehearsalLine.merged(RehearsalLine.of(fetched.rehearsal().get(), verdict.get()));
    var all = found.isEmpty() ? List.of(RehearsalLine.harmless(verdict.get().isDrain())) : found;
    int indent = 2 + all.stream().mapToInt(line -> line.effect().word().length()).max().orElse(0);
    var lines = new ArrayList<Line>();
    for (var each : all) {
      var word = Line.of(each.effect().word(), Style.of(each.effect().tone()));
      for (var part : TablePane.wrapped(each.text(), width - indent)) {
        lines.add(word.to(indent).plus(part));
        word = Line.EMPTY;
      }
    }
    return List.copyOf(lines);
  }
}
