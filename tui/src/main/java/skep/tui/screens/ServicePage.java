package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.DashRows;
import skep.tui.lists.ServiceFacts;
import skep.tui.model.DashModel;
import skep.tui.model.Panes;

/// One service: its facts, plots, tasks, last changes and log. Lists take the rows that they need,
/// up to a share; the log takes the rest. Plots are the first to go on a small screen.
final class ServicePage {
  /// Rows of a list that are not its entries: the title and the headings.
  private static final int HEAD = 2;

  private static final int CHANGES = 5;

  /// With its title.
  private static final int LEAST_LOG = 3;

  /// Rows from which on there is room for plots.
  private static final int PLOTS_FROM = 26;

  private ServicePage() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows rows) {
    var about = model.here().about().orElseThrow();
    var facts =
        rows.health()
            .service(about.id())
            .map(service -> ServiceFacts.of(rows, service))
            .orElse(List.of());
    var rest = facts(frame, area, facts);
    if (rest.height() >= PLOTS_FROM && !PlotBand.isEmpty(rows, about)) {
      frame.horizontal(0, rest.width() - 1, rest.y());
      PlotBand.draw(
          frame, new Area(2, rest.y() + 1, rest.width() - 4, PlotBand.HEIGHT), rows, about);
      rest = rest.below(PlotBand.HEIGHT + 1);
    }
    int changes = height(model, rows, 1, Math.clamp(rest.height() / 6, 1, CHANGES));
    int forTasks = Math.min(rest.height() - changes - LEAST_LOG, rest.height() * 3 / 5);
    rest = list(frame, rest, height(model, rows, 0, Math.max(1, forTasks - HEAD)), model, rows, 0);
    rest = list(frame, rest, changes, model, rows, 1);
    if (rest.height() > 1) {
      log(frame, rest, model, rows);
    }
  }

  /// Returns the area below.
  private static Area facts(Frame frame, Area area, List<Line> facts) {
    int most = area.height() / 3;
    var shown = new ArrayList<>(facts);
    if (shown.size() > most) {
      shown.subList(most - 1, shown.size()).clear();
      shown.add(
          Line.of(
              "and %d more lines in a larger terminal".formatted(facts.size() - most + 1),
              Style.DIM));
    }
    for (int i = 0; i < shown.size(); i++) {
      shown.get(i).draw(frame, 2, area.y() + i, area.right() - 2);
    }
    return area.below(shown.size());
  }

  /// The rows that a list takes with at most `most` entries.
  private static int height(DashModel model, DashRows rows, int pane, int most) {
    var table = Panes.table(rows, model.here(), pane);
    // With a row for what does not fit of the entry with the cursor.
    int extra = model.here().focus() == pane || !table.footnote().isEmpty() ? 1 : 0;
    return HEAD + Math.clamp(table.size() + extra, 1, most);
  }

  /// Returns the area below.
  private static Area list(
      Frame frame, Area area, int height, DashModel model, DashRows rows, int pane) {
    frame.horizontal(0, area.width() - 1, area.y());
    OverviewScreen.pane(
        frame,
        new Area(0, area.y(), area.width(), Math.min(height, area.height()) + 1),
        model,
        rows,
        pane);
    return area.below(height);
  }

  private static void log(Frame frame, Area area, DashModel model, DashRows rows) {
    frame.horizontal(0, area.width() - 1, area.y());
    var key = model.keys().key(Action.Inspect.SERVICE_LOGS);
    var book = model.logs();
    Line.of(" Log ", Style.HEADING)
        .plus(key.isEmpty() ? "" : "(" + key + " opens it) ", Style.DIM)
        .plus(book.state().isEmpty() ? "" : " " + book.state() + " ", Style.WARN)
        .draw(frame, 2, area.y(), area.right() - 2);
    var inner = new Area(1, area.y() + 1, area.width() - 2, area.height() - 1);
    if (book.entries().isEmpty()) {
      var text = book.about().isPresent() ? "no lines yet" : "not followed here";
      frame.put(inner.x() + 1, inner.y(), inner.right(), text, Style.DIM);
    } else {
      DashView.LogPane.entries(
          frame, inner, book.entries().size() - 1, Optional.empty(), model, rows);
    }
  }
}
