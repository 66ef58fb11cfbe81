package skep.tui.screens;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.base.OtherSwarm;
import skep.health.NodeHealth;
import skep.health.problems.PastMinute;
import skep.health.problems.SwarmUsage;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashModel;
import skep.tui.model.DemoTour;
import skep.tui.model.Panes;

/// What is wrong, then the applications with the nodes beside them, plots, and the time line. What
/// finds no room is a tab of the applications' pane.
final class OverviewScreen {
  /// Rows that are left for the other panes, however much is wrong.
  private static final int LEAST_ROWS = 5;

  /// From this many rows on, a long list leaves room for plots.
  private static final int PLOTS_FROM = 28;

  /// From this many rows on, the nodes are always shown.
  private static final int STRIP_FROM = 16;

  /// Below this height, the plots get only the rows that the lists do not need.
  private static final int LISTS_FIRST_BELOW = 20;

  private static final int PLOT_ROWS = 8;
  private static final int TOUR_ROWS = 11;
  private static final int TOUR_WIDTH = 60;
  private static final int TIMELINE_WIDTH = 90;
  private static final int LEAST_MOMENTS = 5;

  /// Indexes of panes.
  private static final int APPS = 1;

  private static final int NODES = 2;
  private static final int TIMELINE = 3;

  /// Rows of a pane that are not rows of its list: its title and the headings.
  private static final int HEAD = 2;

  private OverviewScreen() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var summary =
        dashRows.time().isPast()
            ? pastSummary(dashRows)
            : summary(model, dashRows, area.width() - 4);
    summary.draw(frame, 2, area.y(), area.right() - 2);
    var rest = area.below(1 + troubleRows(area.below(1), model, dashRows));
    if (Layout.of(rest, model, dashRows).hasNodes()
        || dashRows.time().isPast()
        || area.height() < STRIP_FROM) {
      panes(frame, troubles(frame, area.below(1), model, dashRows), model, dashRows);
      return;
    }
    NodeStrip.draw(frame, new Area(2, area.y() + 1, area.width() - 4, 1), dashRows);
    panes(frame, troubles(frame, area.below(2), model, dashRows), model, dashRows);
  }

  /// What is wrong comes first, and takes the rows that it needs, with its title.
  private static int troubleRows(Area area, DashModel model, DashRows dashRows) {
    if (TroubleTable.isEmpty(dashRows)) {
      return 0;
    }
    int wanted = TroublePane.height(model, dashRows, area.width() - 2);
    return 1 + Math.clamp(wanted, 1, Math.max(1, area.height() - 1 - LEAST_ROWS));
  }

  /// Returns the area below.
  private static Area troubles(Frame frame, Area area, DashModel model, DashRows dashRows) {
    return list(frame, area, troubleRows(area, model, dashRows), model, dashRows, 0);
  }

  /// Numbers of everything; the load goes first when there is no room.
  private static Line summary(DashModel model, DashRows dashRows, int width) {
    if (dashRows.swarm().connection() instanceof DaemonConnection.Lost lost) {
      return Line.of(OtherSwarm.in(lost.why()).orElse(lost.why()), Style.BAD);
    }
    if (!model.swarm().isCurrent(model.now())) {
      return Line.of("NODES ", Style.HEADING)
          .plus(dashRows.nodes().size() + ": unknown", Style.WARN)
          .plus("  SERVICES ", Style.HEADING)
          .plus(dashRows.services().size() + ": unknown", Style.WARN);
    }
    var counts =
        Line.of("NODES ", Style.HEADING).plus(dashRows.nodes().size() + ": " + nodes(dashRows));
    long running = dashRows.nodes().stream().mapToLong(NodeHealth::running).sum();
    long starting = 0;
    long failed = 0;
    for (var row : dashRows.services()) {
      starting += row.starting();
      failed += row.failed();
    }
    counts = counts.plus("  TASKS ", Style.HEADING).plus(running + " run");
    if (starting > 0) {
      counts = counts.plus(" %d start".formatted(starting), Style.WARN);
    }
    counts = failed > 0 ? counts.plus(" %d FAILED".formatted(failed), Style.BAD) : counts;
    int count = dashRows.services().size();
    long fine = dashRows.services().stream().filter(row -> row.state().isSettled()).count();
    var line =
        counts
            .plus("  SERVICES ", Style.HEADING)
            .plus("%d of %d ok".formatted(fine, count), fine == count ? Style.PLAIN : Style.WARN);
    var usage = dashRows.swarm().usage();
    if (usage.nodes().isEmpty()) {
      return line;
    }
    var all = usage.history(SwarmUsage.SWARM);
    var loaded =
        line.plus("  CPU ", Style.HEADING)
            .plus(Math.round(all.cpu().getLast()) + "%")
            .plus("  MEM ", Style.HEADING)
            .plus(Math.round(all.memory().getLast()) + "%");
    return loaded.width() <= width ? loaded : line;
  }

  /// What the record of the minute lacks.
  private static Line pastSummary(DashRows dashRows) {
    var time = dashRows.time();
    if (time.state().isEmpty()) {
      var begins =
          time.recordedSince()
              .filter(first -> time.shown().filter(first::isAfter).isPresent())
              .map(first -> "; the record begins at " + dashRows.minute(first));
      return Line.of(time.gap() + begins.orElse(""), Style.WARN);
    }
    PastMinute minute = time.state().get();
    var silent = String.join(", ", minute.silentNodes());
    return Line.of("The swarm as it was recorded in this minute.", Style.DIM)
        .plus(minute.leader().isEmpty() ? " No leader: states are as last known." : "", Style.WARN)
        .plus(silent.isEmpty() ? "" : " No numbers from " + silent + ".", Style.WARN);
  }

  /// `6 ready 1 DRAIN`
  private static String nodes(DashRows dashRows) {
    var words =
        dashRows.nodes().stream()
            .collect(Collectors.groupingBy(NodeHealth::word, TreeMap::new, Collectors.counting()));
    return words.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .map(entry -> entry.getValue() + " " + entry.getKey())
        .collect(Collectors.joining(" "));
  }

  /// The rows of each part. Nodes stand beside the applications only if that cuts nothing
  /// important, else beside the time line or by themselves.
  ///
  /// @param nodesAtTop the width of the nodes beside the applications; 0 if they are not there
  /// @param nodesAtBottom the same beside the time line
  /// @param below the rows of the nodes by themselves
  private record Layout(
      int top, int nodesAtTop, int below, int band, int timeline, int nodesAtBottom) {
    /// Hands out the rows in the order of importance.
    static Layout of(Area area, DashModel model, DashRows dashRows) {
      var here = model.here();
      var plots = new PlotBand(model, dashRows, Optional.empty());
      boolean isTour = isTour(dashRows);
      int appsWidth = isTour ? TOUR_WIDTH : TablePane.width(Panes.all(dashRows, here, APPS));
      int nodesWidth = TablePane.width(Panes.all(dashRows, here, NODES)) + 3;
      boolean isBeside = appsWidth + 2 + nodesWidth <= area.width();
      int nodes = HEAD + Math.max(1, Panes.count(dashRows, here, NODES));
      var room = area.left(area.width() - 2 - (isBeside ? nodesWidth - 1 : 0)).below(HEAD);
      int wrapped = TablePane.wrappedHeight(Panes.all(dashRows, here, APPS), room);
      int apps =
          isTour ? TOUR_ROWS : HEAD + Math.max(wrapped, Panes.count(dashRows, here, APPS) + 1);
      int reserved = area.height() >= PLOTS_FROM ? plots.height(area.width(), PLOT_ROWS) : 0;
      int top = Math.min(isBeside ? Math.max(apps, nodes + 1) : apps, area.height() - reserved);
      int free = area.height() - top;
      int forPlots = area.height() < LISTS_FIRST_BELOW ? 0 : PLOT_ROWS;
      free -= plots.height(area.width(), Math.min(free, forPlots));
      boolean isBelow = !isBeside && nodes <= free;
      boolean isAtBottom = isBelow && area.width() - nodesWidth >= TIMELINE_WIDTH;
      int below = isBelow && !isAtBottom ? nodes : 0;
      free -= below;
      int moments = Math.clamp(Panes.count(dashRows, here, TIMELINE), 1, LEAST_MOMENTS);
      int least =
          free > HEAD ? Math.min(free, Math.max(HEAD + moments, isAtBottom ? nodes : 0)) : 0;
      int band = plots.height(area.width(), area.height() - top - below - least);
      int timeline = least == 0 ? 0 : area.height() - top - below - band;
      top = area.height() - below - band - timeline;
      return new Layout(
          top, isBeside ? nodesWidth : 0, below, band, timeline, isAtBottom ? nodesWidth : 0);
    }

    boolean hasNodes() {
      return nodesAtTop + below + nodesAtBottom > 0;
    }
  }

  private static void panes(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var layout = Layout.of(area, model, dashRows);
    var first = row(frame, area.top(layout.top()), layout.nodesAtTop(), model, dashRows);
    tabs(frame, first, model, dashRows, !layout.hasNodes(), layout.timeline() == 0);
    var rest = list(frame, area.below(layout.top()), layout.below(), model, dashRows, NODES);
    if (layout.band() > 0) {
      new PlotBand(model, dashRows, Optional.empty()).draw(frame, rest.top(layout.band()));
    }
    if (layout.timeline() > 0) {
      var last = row(frame, rest.below(layout.band()), layout.nodesAtBottom(), model, dashRows);
      pane(frame, last, model, dashRows, TIMELINE);
    }
  }

  /// Draws the line above an area, and the nodes at its right unless their width is 0. Returns the
  /// rest, with the lines around it.
  private static Area row(
      Frame frame, Area area, int nodesWidth, DashModel model, DashRows dashRows) {
    var framed = new Area(0, area.y(), area.width(), area.height() + 1);
    frame.horizontal(0, area.width() - 1, area.y());
    if (nodesWidth == 0) {
      return framed;
    }
    int middle = area.width() - nodesWidth;
    frame.vertical(middle, area.y(), area.bottom());
    pane(frame, framed.rightOf(middle), model, dashRows, NODES);
    return framed.left(middle + 1);
  }

  private static boolean isTour(DashRows dashRows) {
    return dashRows.services().isEmpty() && !dashRows.time().isPast();
  }

  /// The applications, or the pane with the focus if that has no place of its own.
  private static void tabs(
      Frame frame,
      Area area,
      DashModel model,
      DashRows dashRows,
      boolean hasNodes,
      boolean hasTimes) {
    int focus = model.here().focus();
    int shown = (focus == NODES && hasNodes) || (focus == TIMELINE && hasTimes) ? focus : APPS;
    int x = 0;
    for (int i = APPS; i <= TIMELINE; i++) {
      if (i == APPS || (i == NODES ? hasNodes : hasTimes)) {
        var title = new Area(x, area.y(), area.width() - x, 1);
        x =
            ListScreen.title(
                frame, title, model, dashRows, i, i == shown ? Style.HEADING : Style.DIM);
      }
    }
    if (shown == APPS && isTour(dashRows)) {
      tour(frame, area.inset(1, 1), model);
    } else {
      DashView.pane(frame, area.inset(1, 1), model, dashRows, shown);
    }
  }

  /// In place of the services while there are none.
  private static void tour(Frame frame, Area area, DashModel model) {
    boolean isForming = DemoTour.isForming(model);
    var title = isForming ? "A sample shop starts here in a moment." : "Nothing runs here yet.";
    frame.put(area.x() + 2, area.y() + 1, area.right(), title, Style.STRONG);
    int y = area.y() + 3;
    for (var line : Tour.lines(model.keys(), !isForming)) {
      if (y < area.bottom()) {
        line.draw(frame, area.x(), y++, area.right());
      }
    }
  }

  /// A list across the screen, with the line above it. Returns the area below.
  ///
  /// @param height with that line; 0: it is not shown
  static Area list(
      Frame frame, Area area, int height, DashModel model, DashRows dashRows, int index) {
    int rows = Math.min(height, area.height());
    if (rows > 0) {
      frame.horizontal(0, area.width() - 1, area.y());
      pane(frame, new Area(0, area.y(), area.width(), rows + 1), model, dashRows, index);
    }
    return area.below(rows);
  }

  /// @param area with the lines around it
  static void pane(Frame frame, Area area, DashModel model, DashRows dashRows, int index) {
    ListScreen.title(frame, area, model, dashRows, index, Style.HEADING);
    DashView.pane(frame, area.inset(1, 1), model, dashRows, index);
  }
}
