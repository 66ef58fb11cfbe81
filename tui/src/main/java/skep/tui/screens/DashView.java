package skep.tui.screens;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import skep.client.SwarmStatus;
import skep.health.Quorum;
import skep.health.QuorumText;
import skep.health.ServiceHealth;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.model.DashModel;
import skep.tui.model.DemoTour;
import skep.tui.model.LogPreview;
import skep.tui.model.Pane;
import skep.tui.model.Place;
import skep.tui.model.Popup;
import skep.tui.model.RecoveryAdvice;
import skep.tui.model.Texts;
import skep.tui.model.View;

/// The whole screen.
public final class DashView {

  private static final int FOOT = 4;

  /// The views that show something while no swarm answers.
  private static final List<View> WITHOUT_SWARM = List.of(View.CONTEXTS, View.VIEWS, View.OUTPUT);

  private DashView() {}

  /// @param isPlain whether only ASCII may be drawn
  public static Frame draw(DashModel model, boolean isPlain) {
    var size = model.size();
    var frame = new Frame(size, isPlain);
    var dashRows = model.dashRows();
    if (model.isTooSmall()) {
      tiny(frame, model, dashRows);
      return frame;
    }
    var whole = Area.of(size);
    frame.box(whole);
    Header.draw(frame, model, dashRows);
    var tour = DemoTour.line(model);
    var content =
        new Area(0, 1, size.width(), model.usableHeight() - 1 - FOOT - (tour.isPresent() ? 1 : 0));
    // The overview and a project's page have more lists that need the room.
    int share = List.of(View.OVERVIEW, View.STACK).contains(model.here().view()) ? 7 : 4;
    int logRows = LogPreview.hasPane(model) ? content.height() / share + 1 : 0;
    content(frame, content.above(logRows), model, dashRows);
    if (logRows > 0) {
      LogScreen.preview(frame, content.below(content.height() - logRows), model);
    }
    tour.ifPresent(line -> tourLine(frame, line, content.bottom()));
    Footer.draw(frame, whole, model);
    if (model.popup() instanceof Popup.None) {
      ViewRow.draw(frame, model);
    }
    Popups.draw(frame, content, model);
    return frame;
  }

  private static void tourLine(Frame frame, Line line, int y) {
    var row = new Area(1, y, frame.size().width() - 2, 1);
    frame.clear(row);
    line.to(row.width()).draw(frame, row.x(), y, row.right());
    frame.choose(row);
  }

  private static void content(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var here = model.here();
    boolean isOver = here.view() == View.OVERVIEW && !here.isZoomed();
    boolean isPast = dashRows.time().isPast();
    if (dashRows.swarm().objects().isEmpty() && !WITHOUT_SWARM.contains(here.view())) {
      StartScreen.draw(frame, area, model);
      return;
    } else if (showsWaysOut(model)) {
      QuorumLostScreen.draw(frame, area, model, dashRows);
      return;
    } else if (isOver) {
      OverviewScreen.draw(frame, area, model, dashRows);
    } else {
      ListScreen.draw(frame, area, model, dashRows);
    }
    if (!isPast
        && here.view() != View.CONTEXTS
        && (isStale(dashRows) || model.swarm().isSilent(model.now()))) {
      frame.fade(area);
    }
  }

  static boolean showsWaysOut(DashModel model) {
    return model.here().view() == View.OVERVIEW
        && !model.here().isZoomed()
        && !model.time().isPast()
        && !RecoveryAdvice.of(model.dashRows().swarm(), model.settings()).isEmpty();
  }

  /// What is drawn of a pane without its frame.
  static void pane(Frame frame, Area area, DashModel model, DashRows dashRows, int index) {
    Place here = model.here();
    Pane pane = here.view().panes().get(index);
    if (dashRows.time().isPast() && !pane.isRecorded() && here.view() != View.LINE) {
      Line.of("not recorded; the overview, projects, services and nodes have a past", Style.DIM)
          .draw(frame, area.x() + 2, area.y(), area.right());
    } else if (pane == Pane.TROUBLES) {
      TroublePane.draw(frame, area, model, dashRows);
    } else if (pane == Pane.TEXT) {
      TextPane.draw(frame, area, model);
    } else if (pane == Pane.MAP) {
      MapPane.draw(frame, area, model, dashRows);
    } else if (pane == Pane.LOGS) {
      LogScreen.draw(frame, area, model);
    } else {
      TablePane.draw(frame, area, model, dashRows, index);
    }
  }

  /// Whether what is shown may not be so any more.
  static boolean isStale(DashRows dashRows) {
    return dashRows.swarm().connection() instanceof DaemonConnection.Lost
        || dashRows.swarm().isWithoutQuorum();
  }

  private static void tiny(Frame frame, DashModel model, DashRows dashRows) {
    if (model.popup() instanceof Popup.Leave) {
      frame.put(0, 0, frame.size().width(), "y stops running commands and leaves", Style.WARN);
      return;
    }
    var line = model.isWelcome() ? Line.of("no swarm yet") : Header.brief(dashRows);
    line.draw(frame, 0, 0, frame.size().width());
    if (frame.size().height() > 1) {
      var least = "%d x %d".formatted(DashModel.SMALLEST.width(), DashModel.SMALLEST.height());
      var now = "%d x %d".formatted(model.size().width(), model.size().height());
      Line.of("enlarge the terminal to %s (now %s), or press q".formatted(least, now), Style.DIM)
          .draw(frame, 0, 1, frame.size().width());
    }
  }

  /// Lines of text, from one on.
  static final class TextPane {
    private TextPane() {}

    static void draw(Frame frame, Area area, DashModel model) {
      var lines = Texts.rows(model);
      var list = model.here().list();
      int height = area.height() - (lines.size() > area.height() ? 1 : 0);
      int first = Math.clamp(list.index(), 0, Math.max(0, lines.size() - height));
      for (int i = 0; i < height && first + i < lines.size(); i++) {
        var text = lines.get(first + i);
        Line.of(text).draw(frame, area.x() + 1, area.y() + i, area.right());
        frame.highlight(area.x() + 1, area.y() + i, area.right(), text, list.filter().highlight());
      }
      if (lines.size() > area.height()) {
        var where = "%d-%d of %d".formatted(first + 1, first + height, lines.size());
        frame.put(area.right() - where.length() - 1, area.bottom() - 1, where, Style.DIM);
      }
    }
  }

  /// When nothing can be changed: what is known and how old it is, what still works, the ways out
  /// in order of safety.
  static final class QuorumLostScreen {
    private QuorumLostScreen() {}

    static void draw(Frame frame, Area area, DashModel model, DashRows dashRows) {
      int y = area.y();
      var status = dashRows.swarm().status().orElseThrow();
      for (var manager : status.managers()) {
        manager(manager, status).draw(frame, 2, y++, area.right() - 2);
      }
      y++;
      var lost = dashRows.swarm().servicesOutOfReach();
      if (!lost.isEmpty()) {
        var text =
            "PROBABLY DOWN, with no task running on a reachable node: " + String.join(", ", lost);
        y = paragraph(frame, area, y, text, Style.BAD);
      }
      var frozen =
          "Tasks on hosts that run are not stopped. Nothing is scheduled, scaled or failed over until %d of %d managers answer."
              .formatted(status.quorum(), status.voters());
      var instead =
          QuorumText.withoutRecovery(
              new Quorum(status.voters(), status.reachable()), status.distantLeader());
      y = paragraph(frame, area, y, instead.orElse(frozen), Style.STRONG);
      frame.put(2, y++, "Ways out, safest first:", Style.HEADING);
      for (var way : RecoveryAdvice.of(dashRows.swarm(), model.settings())) {
        y = way(frame, area, y, way);
      }
      var rest = area.below(y - area.y());
      frame.horizontal(0, area.width() - 1, rest.y());
      if (rest.height() > 1) {
        services(frame, rest, dashRows, status, lost);
      }
    }

    /// Draws at most three rows, so that the ways out stay on the screen. Returns the next row.
    private static int paragraph(Frame frame, Area area, int from, String text, Style style) {
      int y = from;
      for (var line : TablePane.wrapped(text, area.width() - 4).stream().limit(3).toList()) {
        frame.put(2, y++, area.right() - 2, line, style);
      }
      return y;
    }

    private static Line manager(SwarmStatus.Manager manager, SwarmStatus status) {
      boolean isSelf = manager.id().equals(status.self());
      var name = "%-12s ".formatted(manager.name());
      if (isSelf || manager.reachable()) {
        var contact =
            status.leaderlessMs() > 0
                ? "  no leader for " + QuorumText.age(Duration.ofMillis(status.leaderlessMs()))
                : "";
        return Line.of(name, Style.STRONG)
            .plus("answers      ", Style.GOOD)
            .plus(manager.addr(), Style.DIM)
            .plus(contact);
      }
      var seen =
          manager
              .lastContact()
              .map(at -> "last seen " + QuorumText.age(Duration.between(at, status.now())) + " ago")
              .orElse("not seen since %s started".formatted(status.source()));
      return Line.of(name, Style.STRONG)
          .plus("UNREACHABLE  ", Style.BAD)
          .plus(manager.addr() + "  ", Style.DIM)
          .plus(seen, Style.WARN);
    }

    private static int way(Frame frame, Area area, int from, RecoveryAdvice.Way way) {
      int y = from;
      var lines = TablePane.wrapped(way.text(), area.width() - 9);
      for (int i = 0; i < lines.size(); i++) {
        if (i == 0) {
          frame.put(3, y, String.valueOf(way.number()), Style.KEY);
        }
        frame.put(6, y++, area.right() - 2, lines.get(i), Style.PLAIN);
      }
      if (!way.command().isEmpty()) {
        frame.put(8, y++, area.right() - 2, "skep " + way.command(), Style.ACCENT);
      }
      return y;
    }

    private static void services(
        Frame frame, Area area, DashRows dashRows, SwarmStatus status, List<String> lost) {
      var age = dashRows.age(status.asOf());
      frame.put(2, area.y(), " Services (stale, %s) ".formatted(age), Style.DIM);
      int y = area.y() + 1;
      var downFirst = Comparator.comparing((ServiceHealth row) -> !lost.contains(row.name()));
      for (var row : dashRows.services().stream().sorted(downFirst).toList()) {
        if (y >= area.bottom()) {
          return;
        }
        var nodes =
            dashRows.health().tasksOfService(row.service().id()).stream()
                .filter(task -> task.isCurrent() && !task.node().isEmpty())
                .map(task -> task.node())
                .distinct()
                .collect(Collectors.joining(" "));
        var style = lost.contains(row.name()) ? Style.BAD : Style.DIM;
        boolean wasDown = lost.contains(row.name()) && row.nodes().isEmpty();
        Line.of(row.name() + " ", style)
            .to(15)
            .plus((wasDown ? "0/%d  was already down  " : "?/%d  ").formatted(row.desired()), style)
            .plus(nodes.isEmpty() ? "" : "last known on " + nodes, Style.DIM)
            .draw(frame, 2, y++, area.right() - 2);
      }
    }
  }
}
