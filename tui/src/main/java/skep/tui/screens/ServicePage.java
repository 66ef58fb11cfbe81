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

  /// Rows that plots leave for the changes and the log, at least.
  private static final int BELOW_TASKS = 10;

  private static final int TASKS_BESIDE_PLOTS = 8;

  /// One row of plots. They get more only within a third of the page.
  private static final int PLOT_ROWS = 8;

  private ServicePage() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows rows) {
    var about = model.here().about().orElseThrow();
    boolean isPast = rows.time().isPast();
    var facts =
        isPast
            ? ServiceFacts.ofPast(rows, rows.nameOf(about))
            : rows.health()
                .service(about.id())
                .map(service -> ServiceFacts.of(rows, service))
                .orElse(List.of());
    var rest = facts(frame, area, facts);
    var plots = new PlotBand(model, rows, Optional.of(about));
    // Tasks are not recorded.
    int tasks = isPast ? 0 : height(model, rows, 0, TASKS_BESIDE_PLOTS);
    int free = rest.height() - tasks - BELOW_TASKS + (isPast ? 2 : 0);
    int band = plots.height(rest.width(), Math.min(free, Math.max(PLOT_ROWS, area.height() / 3)));
    if (band > 0) {
      plots.draw(frame, rest.top(band));
      rest = rest.below(band);
    }
    int changes = height(model, rows, 1, Math.clamp(rest.height() / (isPast ? 3 : 5), 1, CHANGES));
    int forTasks = Math.min(rest.height() - changes - LEAST_LOG, rest.height() * 3 / 5);
    tasks = isPast ? 0 : height(model, rows, 0, Math.max(1, forTasks - HEAD));
    rest = OverviewScreen.list(frame, rest, tasks, model, rows, 0);
    rest = OverviewScreen.list(frame, rest, changes, model, rows, 1);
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

  private static void log(Frame frame, Area area, DashModel model, DashRows rows) {
    frame.horizontal(0, area.width() - 1, area.y());
    var key = model.keys().key(Action.Inspect.SERVICE_LOGS);
    var book = model.logs();
    boolean isRefused =
        book.about().filter(about -> !rows.rights().toRead(about).isEmpty()).isPresent();
    Line.of(" Log ", Style.HEADING)
        .plus(key.isEmpty() || isRefused ? "" : "(" + key + " opens it) ", Style.DIM)
        .plus(book.state().isEmpty() ? "" : " " + book.state() + " ", Style.WARN)
        .draw(frame, 2, area.y(), area.right() - 2);
    var inner = new Area(1, area.y() + 1, area.width() - 2, area.height() - 1);
    if (book.current().isEmpty()) {
      var text =
          book.about().isPresent() && !isRefused
              ? (rows.time().isPast() ? "no lines, or none are kept" : "no lines yet")
              : "not followed here";
      frame.put(inner.x() + 1, inner.y(), inner.right(), text, Style.DIM);
    } else {
      LogScreen.lines(frame, inner, model);
    }
  }
}
