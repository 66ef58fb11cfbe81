package skep.tui.screens;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.ProjectFacts;
import skep.tui.model.DashModel;
import skep.tui.model.Panes;

/// One project in the present: its status, plots, services and releases. On a small screen the
/// plots go first, then the lists shrink, then the lines that are all right go.
final class ProjectPage {
  /// Rows of a list that are not its entries: the title and the headings.
  private static final int HEAD = 2;

  private static final int LEAST_SERVICES = 2;
  private static final int SERVICES_BESIDE_PLOTS = 10;
  private static final int REVISIONS_BESIDE_PLOTS = 2;

  private ProjectPage() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows rows) {
    var about = model.here().about().orElseThrow();
    int count = Math.max(1, Panes.count(rows, model.here(), 0));
    int room = area.height() - 2 * HEAD - 1 - Math.min(count, LEAST_SERVICES);
    int releases = Math.max(1, Panes.count(rows, model.here(), 1));
    // The list with the cursor has room to choose from, and for the rest of the chosen row.
    int chosen = model.here().focus() == 1 ? Math.min(releases + 2, area.height() / 3) : 1;
    var errors = ProjectFacts.errorLine(rows, about.id()).stream().toList();
    int left = Math.max(1, room - (chosen - 1) - errors.size());
    var lines = new ArrayList<Line>();
    ProjectFacts.of(rows, about.id())
        .ifPresent(status -> lines.addAll(fitted(status, area.width() - 4, left)));
    lines.addAll(errors);
    for (int i = 0; i < lines.size(); i++) {
      lines.get(i).draw(frame, 2, area.y() + i, area.right() - 2);
    }
    var rest = area.below(lines.size());

    var plots = new PlotBand(model, rows, Optional.of(about));
    int lists =
        2 * HEAD
            + Math.min(count, SERVICES_BESIDE_PLOTS)
            + 1
            + Math.max(chosen, REVISIONS_BESIDE_PLOTS);
    int band = plots.height(rest.width(), rest.height() - lists);
    if (band > 0) {
      plots.draw(frame, rest.top(band));
      rest = rest.below(band);
    }

    // With a row for what does not fit of the entry with the cursor.
    int revisions = HEAD + Math.max(chosen, Math.clamp(rest.height() / 5, 1, releases));
    int services = Math.max(HEAD + Math.min(count, LEAST_SERVICES), rest.height() - revisions);
    rest = OverviewScreen.list(frame, rest, Math.min(HEAD + count + 1, services), model, rows, 0);
    OverviewScreen.list(frame, rest, rest.height(), model, rows, 1);
  }

  /// Leaves out the best lines, from the bottom, until the rest fits with a row that says so.
  private static List<Line> fitted(ProjectStatus status, int width, int height) {
    var all = ProjectFacts.lines(status, width);
    if (all.size() <= height) {
      return all;
    }
    var kept = new ArrayList<>(status.lines());
    while (kept.size() > 1 && all.size() >= height) {
      var best = kept.reversed().stream().min(Comparator.comparing(StatusEntry::state));
      kept.remove(best.orElseThrow());
      all = ProjectFacts.lines(new ProjectStatus(status.name(), kept), width);
    }
    var shown = new ArrayList<>(all.subList(0, Math.min(all.size(), height - 1)));
    shown.add(Line.of("more with ", Style.DIM).plus(":status " + status.name(), Style.KEY));
    return shown;
  }
}
