package skep.tui.screens;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashModel;
import skep.watch.SwarmUsage;

/// What is wrong, then services, nodes and events at one glance.
final class OverviewScreen {
  /// From this width on nodes and services are side by side.
  private static final int SIDE_BY_SIDE = 96;

  /// With less rows below what is wrong there is one pane only.
  private static final int SIDE_BY_SIDE_ROWS = 14;

  /// Rows that are left for the other panes, however much is wrong.
  private static final int LEAST_ROWS = 5;

  /// Indexes of panes.
  private static final int SERVICES = 1;

  private static final int NODES = 2;
  private static final int EVENTS = 3;

  private static final int SAMPLES = 8;

  /// Rows of a pane that are not rows of its list: its title and the headings.
  private static final int HEAD = 2;

  private OverviewScreen() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows sight) {
    summary(sight, area.width() - 4).draw(frame, 2, area.y(), area.right() - 2);
    var panes = troubles(frame, area.below(1), model, sight);
    if (area.width() >= SIDE_BY_SIDE && panes.height() >= SIDE_BY_SIDE_ROWS) {
      sideBySide(frame, panes, model, sight);
    } else {
      single(frame, panes, model, sight);
    }
  }

  /// What is wrong comes first, and takes the room that it needs. Returns the area below.
  private static Area troubles(Frame frame, Area area, DashModel model, DashRows sight) {
    if (TroubleTable.isEmpty(sight)) {
      return area;
    }
    int wanted = TroublePane.height(model, sight, area.width() - 2);
    int rows = Math.clamp(wanted, 1, Math.max(1, area.height() - 1 - LEAST_ROWS));
    frame.horizontal(0, area.width() - 1, area.y());
    pane(frame, area.top(rows + 2), model, sight, 0);
    return area.below(rows + 1);
  }

  /// Numbers of everything; the load goes first when there is no room.
  private static Line summary(DashRows sight, int width) {
    var counts = Line.of("NODES ", Style.HEADING).plus(sight.nodes().size() + ": " + nodes(sight));
    long running = 0;
    long starting = 0;
    long failed = 0;
    for (var row : sight.services()) {
      running += row.running();
      starting += row.starting();
      failed += row.failed();
    }
    counts = counts.plus("  TASKS ", Style.HEADING).plus(running + " run");
    if (starting > 0) {
      counts = counts.plus(" %d start".formatted(starting), Style.WARN);
    }
    counts = failed > 0 ? counts.plus(" %d FAILED".formatted(failed), Style.BAD) : counts;
    int count = sight.services().size();
    long fine = sight.services().stream().filter(row -> row.state().isSettled()).count();
    var line =
        counts
            .plus("  SERVICES ", Style.HEADING)
            .plus("%d of %d ok".formatted(fine, count), fine == count ? Style.PLAIN : Style.WARN);
    var usage = sight.swarm().usage().history(SwarmUsage.SWARM);
    for (var load : List.of(load("  CPU ", usage.cpu()), load("  MEM ", usage.memory()))) {
      line = line.width() + load.width() <= width ? line.plus(load) : line;
    }
    return line;
  }

  /// `6 ready 1 drain`
  private static String nodes(DashRows sight) {
    var words =
        sight.nodes().stream()
            .collect(
                Collectors.groupingBy(
                    row -> row.word().toLowerCase(Locale.ROOT),
                    TreeMap::new,
                    Collectors.counting()));
    return words.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .map(entry -> entry.getValue() + " " + entry.getKey())
        .collect(Collectors.joining(" "));
  }

  /// The last samples as bars, and the newest as a number; nothing while there are none.
  private static Line load(String title, List<Double> samples) {
    if (samples.isEmpty()) {
      return Line.EMPTY;
    }
    var shown = samples.subList(Math.max(0, samples.size() - SAMPLES), samples.size());
    return Line.of(title, Style.HEADING)
        .plus(Amounts.spark(shown, 100), Style.ACCENT)
        .plus(" %.0f%%".formatted(samples.getLast()));
  }

  private static void sideBySide(Frame frame, Area area, DashModel model, DashRows sight) {
    // What the lists do not need is for events, and the other way round.
    int eventRows = sight.swarm().events().size() + HEAD;
    int least = Math.clamp(eventRows, 4, Math.clamp(area.height() / 4, 5, 12));
    int listed = Math.max(sight.services().size(), sight.nodes().size()) + HEAD + 1;
    int events = Math.clamp((long) area.height() - listed, least, Math.max(least, eventRows));
    int upper = area.height() - events;
    int middle = area.width() * 55 / 100;
    var services = new Area(0, area.y(), middle + 1, upper + 1);
    var nodes = new Area(middle, area.y(), area.width() - middle, upper + 1);
    frame.horizontal(0, area.width() - 1, area.y());
    frame.horizontal(0, area.width() - 1, area.y() + upper);
    frame.vertical(middle, area.y(), area.y() + upper);
    if (sight.services().isEmpty()) {
      ListScreen.title(frame, services, model, sight, SERVICES, Style.HEADING);
      tour(frame, services.inset(1, 1), model);
    } else {
      pane(frame, services, model, sight, SERVICES);
    }
    pane(frame, nodes, model, sight, NODES);
    pane(frame, new Area(0, area.y() + upper, area.width(), events + 1), model, sight, EVENTS);
  }

  /// The pane with the focus, else the services; the names of the others stand beside its own.
  /// Nodes stand below the services if there is room for all of both.
  private static void single(Frame frame, Area area, DashModel model, DashRows sight) {
    int shown = Math.max(SERVICES, model.here().focus());
    int upper = sight.services().size() + HEAD;
    boolean isBoth =
        shown != EVENTS
            && !sight.services().isEmpty()
            && upper + sight.nodes().size() + HEAD < area.height();
    frame.horizontal(0, area.width() - 1, area.y());
    int x = 0;
    for (int i = SERVICES; i <= EVENTS; i++) {
      if (!isBoth || i != NODES) {
        var title = new Area(x, area.y(), area.width() - x, 1);
        boolean isShown = i == shown || (isBoth && i == SERVICES);
        x = ListScreen.title(frame, title, model, sight, i, isShown ? Style.HEADING : Style.DIM);
      }
    }
    if (isBoth) {
      // With a row for what does not fit of the service with the cursor.
      int y = area.y() + upper + 1;
      var services = new Area(1, area.y() + 1, area.width() - 2, upper);
      DashView.pane(frame, services, model, sight, SERVICES);
      frame.horizontal(0, area.width() - 1, y);
      pane(frame, new Area(0, y, area.width(), area.bottom() - y + 1), model, sight, NODES);
      return;
    }
    var inner = new Area(0, area.y(), area.width(), area.height() + 1).inset(1, 1);
    if (shown == SERVICES && sight.services().isEmpty()) {
      tour(frame, inner, model);
    } else {
      DashView.pane(frame, inner, model, sight, shown);
    }
  }

  /// In place of the services while there are none.
  private static void tour(Frame frame, Area area, DashModel model) {
    frame.put(area.x() + 2, area.y() + 1, area.right(), "Nothing runs here yet.", Style.STRONG);
    int y = area.y() + 3;
    for (var line : Tour.lines(model.keys())) {
      line.draw(frame, area.x(), y++, area.right());
    }
  }

  /// @param area with the lines around it
  static void pane(Frame frame, Area area, DashModel model, DashRows sight, int index) {
    ListScreen.title(frame, area, model, sight, index, Style.HEADING);
    DashView.pane(frame, area.inset(1, 1), model, sight, index);
  }
}
