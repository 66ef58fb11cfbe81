package skep.tui.screens;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.client.SwarmStatus;
import skep.tui.cells.Area;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.model.DashModel;
import skep.tui.model.LogBook;
import skep.tui.model.LogBook.LogEntry;
import skep.tui.model.LogPreview;
import skep.tui.model.Pane;
import skep.tui.model.Place;
import skep.tui.model.RecoveryAdvice;
import skep.tui.model.Texts;
import skep.tui.model.View;
import skep.view.DisplayWidth;
import skep.view.QuorumText;
import skep.watch.SwarmView.DaemonConnection;

/// The whole screen.
public final class DashView {
  /// Below this there is one line only.
  public static final Size SMALLEST = new Size(60, 15);

  private static final int FOOT = 4;

  private DashView() {}

  /// @param isPlain whether only ASCII may be drawn
  public static Frame draw(DashModel model, boolean isPlain) {
    var size = model.size();
    var frame = new Frame(size, isPlain);
    var sight = model.sight();
    if (size.width() < SMALLEST.width() || size.height() < SMALLEST.height()) {
      tiny(frame, model, sight);
      return frame;
    }
    var whole = Area.of(size);
    frame.box(whole);
    Header.draw(frame, model, sight);
    var content = new Area(0, 1, size.width(), size.height() - 1 - FOOT);
    int logRows = LogPreview.hasPane(model) ? content.height() / 4 + 1 : 0;
    content(frame, content.above(logRows), model, sight);
    if (logRows > 0) {
      LogPane.preview(frame, content.below(content.height() - logRows), model, sight);
    }
    Footer.draw(frame, whole, model, sight);
    Popups.draw(frame, content, model);
    return frame;
  }

  private static void content(Frame frame, Area area, DashModel model, DashRows sight) {
    var here = model.here();
    boolean isOver = here.view() == View.OVERVIEW && !here.isZoomed();
    boolean isPast = sight.time().isPast();
    if (sight.swarm().objects().isEmpty()) {
      LoadingScreen.draw(frame, area, model);
    } else if (isOver && !isPast && !RecoveryAdvice.of(sight.swarm(), model.settings()).isEmpty()) {
      QuorumLostScreen.draw(frame, area, model, sight);
      return;
    } else if (isOver) {
      OverviewScreen.draw(frame, area, model, sight);
    } else {
      ListScreen.draw(frame, area, model, sight);
    }
    if (!isPast && (isStale(sight) || model.swarm().isSilent(model.now()))) {
      frame.fade(area);
    }
  }

  /// What is drawn of a pane without its frame.
  static void pane(Frame frame, Area area, DashModel model, DashRows sight, int index) {
    Place here = model.here();
    Pane pane = here.view().panes().get(index);
    if (sight.time().isPast() && !pane.isRecorded()) {
      Line.of("not recorded; the overview, projects, services and nodes have a past", Style.DIM)
          .draw(frame, area.x() + 2, area.y(), area.right());
    } else if (pane == Pane.TROUBLES) {
      TroublePane.draw(frame, area, model, sight);
    } else if (pane == Pane.TEXT) {
      TextPane.draw(frame, area, model);
    } else if (pane == Pane.MAP) {
      MapPane.draw(frame, area, model, sight);
    } else if (pane == Pane.LOGS) {
      LogPane.draw(frame, area, model, sight);
    } else {
      TablePane.draw(frame, area, model, sight, index);
    }
  }

  /// Whether what is shown may not be so any more.
  static boolean isStale(DashRows sight) {
    return sight.swarm().connection() instanceof DaemonConnection.Lost
        || sight.swarm().isWithoutQuorum();
  }

  private static void tiny(Frame frame, DashModel model, DashRows sight) {
    var line = Header.brief(sight);
    line.draw(frame, 0, 0, frame.size().width());
    if (frame.size().height() > 1) {
      Line.of(
              "enlarge the terminal to %d x %d (now %d x %d), or press q"
                  .formatted(
                      SMALLEST.width(),
                      SMALLEST.height(),
                      model.size().width(),
                      model.size().height()),
              Style.DIM)
          .draw(frame, 0, 1, frame.size().width());
    }
  }

  /// Before the first response.
  static final class LoadingScreen {
    private LoadingScreen() {}

    static void draw(Frame frame, Area area, DashModel model) {
      var lines =
          switch (model.swarm().connection()) {
            case DaemonConnection.Live live when !live.withheld().isEmpty() ->
                List.of(
                    Line.of("This node may not show the swarm", Style.STRONG),
                    Line.of(live.withheld(), Style.BAD));
            case DaemonConnection.Opening _, DaemonConnection.Live _ ->
                List.of(Line.of("connecting ...", Style.DIM));
            case DaemonConnection.Lost lost ->
                unanswered(lost, model.settings().hint(), area.width() - 8);
          };
      int y = area.y() + Math.max(1, (area.height() - lines.size()) / 2);
      for (var line : lines) {
        int x = area.x() + Math.max(2, (area.width() - line.width()) / 2);
        line.draw(frame, x, y++, area.right() - 2);
      }
    }

    private static List<Line> unanswered(DaemonConnection.Lost lost, String hint, int width) {
      var lines = new ArrayList<Line>();
      lines.add(Line.of("No swarm answers here yet", Style.STRONG));
      TablePane.wrapped(lost.why(), width).forEach(text -> lines.add(Line.of(text, Style.BAD)));
      lines.add(Line.EMPTY);
      if (!lost.isAnswered()) {
        TablePane.wrapped(hint, width).forEach(text -> lines.add(Line.of(text, Style.ACCENT)));
      }
      lines.add(
          Line.of("Press : to type a command. This screen keeps trying; q leaves.", Style.DIM));
      return lines;
    }
  }

  /// Lines of text, from one on.
  static final class TextPane {
    private TextPane() {}

    static void draw(Frame frame, Area area, DashModel model) {
      var lines = Texts.lines(model);
      var list = model.here().list();
      int first = Math.clamp(list.index(), 0, Math.max(0, lines.size() - area.height()));
      var wanted = list.filter().highlight();
      for (int i = 0; i < area.height() && first + i < lines.size(); i++) {
        var text = lines.get(first + i).replace('\t', ' ');
        int y = area.y() + i;
        Line.of(text).draw(frame, area.x() + 1, y, area.right());
        wanted.ifPresent(
            pattern -> {
              var matcher = pattern.matcher(text);
              while (matcher.find() && matcher.end() > matcher.start()) {
                int x = area.x() + 1 + DisplayWidth.of(text.substring(0, matcher.start()));
                for (int k = 0; k < DisplayWidth.of(matcher.group()); k++) {
                  if (x + k < area.right()) {
                    frame.restyle(x + k, y, Style.MATCH);
                  }
                }
              }
            });
      }
      if (lines.size() > area.height()) {
        var where = "%d-%d of %d".formatted(first + 1, first + area.height(), lines.size());
        frame.put(area.right() - where.length() - 1, area.bottom() - 1, where, Style.DIM);
      }
    }
  }

  /// When nothing can be changed: what is known and how old it is, what still works, the ways out
  /// in order of safety.
  static final class QuorumLostScreen {
    private QuorumLostScreen() {}

    static void draw(Frame frame, Area area, DashModel model, DashRows sight) {
      int y = area.y();
      var status = sight.swarm().status().orElseThrow();
      for (var manager : status.managers()) {
        manager(manager, status).draw(frame, 2, y++, area.right() - 2);
      }
      y++;
      var lost = sight.swarm().servicesOutOfReach();
      if (!lost.isEmpty()) {
        var text = "PROBABLY DOWN, with all tasks on unreachable nodes: " + String.join(", ", lost);
        y = paragraph(frame, area, y, text, Style.BAD);
      }
      var frozen =
          "Tasks on hosts that run are not stopped. Nothing is scheduled, scaled or failed over until %d of %d managers answer."
              .formatted(status.quorum(), status.voters());
      y = paragraph(frame, area, y, frozen, Style.STRONG);
      frame.put(2, y++, "Ways out, safest first:", Style.HEADING);
      for (var way : RecoveryAdvice.of(sight.swarm(), model.settings())) {
        y = way(frame, area, y, way);
      }
      var rest = area.below(y - area.y());
      frame.horizontal(0, area.width() - 1, rest.y());
      if (rest.height() > 1) {
        services(frame, rest, sight, status, lost);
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
            .plus("%-13s".formatted(isSelf ? "this side" : "answers"), Style.GOOD)
            .plus(
                "%-10s term %d  idx %s%s"
                    .formatted(
                        isSelf ? status.role() : manager.role(),
                        status.term(),
                        manager.lastIndex().map(String::valueOf).orElse("?"),
                        contact));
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
        Frame frame, Area area, DashRows sight, SwarmStatus status, List<String> lost) {
      var age = sight.age(status.asOf());
      frame.put(2, area.y(), " Services (stale, %s) ".formatted(age), Style.DIM);
      int y = area.y() + 1;
      for (var row : sight.services()) {
        if (y >= area.bottom()) {
          return;
        }
        var nodes =
            sight.health().tasksOfService(row.service().id()).stream()
                .filter(task -> task.isCurrent() && !task.node().isEmpty())
                .map(task -> task.node())
                .distinct()
                .collect(Collectors.joining(" "));
        var style = lost.contains(row.name()) ? Style.BAD : Style.DIM;
        Line.of(row.name() + " ", style)
            .to(15)
            .plus("?/%d  ".formatted(row.desired()), style)
            .plus(nodes.isEmpty() ? "" : "last known on " + nodes, Style.DIM)
            .draw(frame, 2, y++, area.right() - 2);
      }
    }
  }

  /// Logs, each task's lines under its name in a colour of its own. What was searched for stands
  /// out; while they are followed the newest line is the last one.
  static final class LogPane {
    private static final List<Style> NAMES =
        List.of(Style.ACCENT, Style.GOOD, Style.WARN, Style.TITLE, Style.KEY, Style.HEADING);

    private LogPane() {}

    static void draw(Frame frame, Area area, DashModel model, DashRows sight) {
      var book = model.logs();
      var text = area.above(1);
      if (book.entries().isEmpty()) {
        var why = book.state().isEmpty() ? "no lines yet" : "";
        frame.put(area.x() + 1, area.y(), area.right(), why, Style.DIM);
      }
      int count = book.entries().size();
      int last = book.isFollowing() ? count - 1 : Math.min(count - 1, model.here().list().index());
      entries(frame, text, last, model.here().list().filter().highlight(), model, sight);
      foot(frame, area, model, last);
    }

    /// The newest lines of the row under the cursor, with the line above them.
    static void preview(Frame frame, Area area, DashModel model, DashRows sight) {
      var book = model.logs();
      var key = model.keys().key(Action.ListAct.LOG_PANE);
      frame.horizontal(0, area.width() - 1, area.y());
      Line.of(
              " Log " + book.about().map(ref -> "of " + Texts.nameOf(model, ref) + " ").orElse(""),
              Style.HEADING)
          .plus(key.isEmpty() ? "" : "(" + key + " hides it) ", Style.DIM)
          .plus(book.state().isEmpty() ? "" : " " + book.state() + " ", Style.WARN)
          .draw(frame, 2, area.y(), area.right() - 2);
      var inner = new Area(1, area.y() + 1, area.width() - 2, area.height() - 1);
      if (book.entries().isEmpty()) {
        var text =
            book.about().isPresent()
                ? "no lines yet"
                : "Select a project, service or task with at most %d tasks."
                    .formatted(LogBook.TASKS_ON_PAGE);
        frame.put(2, inner.y(), inner.right(), text, Style.DIM);
      }
      entries(frame, inner, book.entries().size() - 1, Optional.empty(), model, sight);
    }

    /// Draws the entries that fit, up to the one at index `last`.
    static void entries(
        Frame frame,
        Area text,
        int last,
        Optional<Pattern> wanted,
        DashModel model,
        DashRows sight) {
      var book = model.logs();
      var styles = styles(book.entries());
      boolean isSearch = isSearch(book);
      int wide =
          book.entries().stream()
              .mapToInt(entry -> DisplayWidth.of(source(entry, isSearch)))
              .max()
              .orElse(0);
      var rows = new ArrayList<Line>();
      for (int i = last; i >= 0 && rows.size() < text.height(); i--) {
        var entry = book.entries().get(i);
        var lines =
            lines(
                entry, head(entry, wide, styles, model, sight), text.width() - 2, book.isWrapped());
        for (int k = lines.size() - 1; k >= 0 && rows.size() < text.height(); k--) {
          rows.addFirst(lines.get(k));
        }
      }
      for (int i = 0; i < rows.size(); i++) {
        rows.get(i).draw(frame, text.x() + 1, text.y() + i, text.right());
        frame.highlight(text.x() + 1, text.y() + i, text.right(), rows.get(i).text(), wanted);
      }
    }

    private static void foot(Frame frame, Area area, DashModel model, int last) {
      var book = model.logs();
      var line =
          Line.of(
              isSearch(book)
                  ? "found from the last %d lines of each task on  ".formatted(LogBook.SEARCHED)
                  : "",
              Style.DIM);
      line =
          line.plus(
              book.isFollowing() && !model.time().isPast()
                  ? "following"
                  : "line %d of %d".formatted(last + 1, book.entries().size()),
              Style.DIM);
      if (!book.state().isEmpty()) {
        line = line.plus("  " + book.state(), Style.WARN);
      }
      line.draw(frame, area.x() + 1, area.bottom() - 1, area.right());
    }

    private static Line head(
        LogEntry entry, int wide, Map<String, Style> styles, DashModel model, DashRows sight) {
      var time =
          model.settings().isAbsolute() || model.time().isPast()
              ? sight.timeOfDay(entry.time()) + " "
              : "";
      if (entry.task().isEmpty()) {
        return Line.of(time, Style.DIM);
      }
      var source = source(entry, isSearch(model.logs()));
      int spaces = wide - DisplayWidth.of(source);
      return Line.of(time, Style.DIM)
          .plus(source + " ".repeat(spaces), styles.getOrDefault(entry.task(), Style.PLAIN))
          .plus(" │ ", Style.DIM);
    }

    private static boolean isSearch(LogBook book) {
      return book.about().filter(ref -> ref.kind() == Ref.Kind.SEARCH).isPresent();
    }

    /// `web.3`; in a search, where they are of all nodes, `web.3 on n2`.
    private static String source(LogEntry entry, boolean isSearch) {
      return isSearch && !entry.task().isEmpty()
          ? entry.task() + " on " + entry.node()
          : entry.task();
    }

    private static List<Line> lines(LogEntry entry, Line head, int width, boolean isWrapped) {
      var style =
          switch (entry.kind()) {
            case OUT -> Style.PLAIN;
            case ERR -> Style.WARN;
            case GAP -> Style.BAD;
            case NOTE -> Style.WARN;
            case BACK -> Style.GOOD;
          };
      var text = printable(entry.line());
      int room = Math.max(10, width - head.width());
      if (!isWrapped || DisplayWidth.of(text) <= room) {
        return List.of(head.plus(text, style));
      }
      var lines = new ArrayList<Line>();
      for (var part : TablePane.wrapped(text, room)) {
        lines.add(
            lines.isEmpty()
                ? head.plus(part, style)
                : Line.EMPTY.to(head.width()).plus(part, style));
      }
      return lines;
    }

    /// Programs write escape sequences that would be drawn as letters.
    private static String printable(String text) {
      return text.replaceAll("\u001b\\[[0-9;?]*[A-Za-z]", "").replace('\t', ' ');
    }

    private static Map<String, Style> styles(List<LogEntry> entries) {
      var names = new TreeMap<String, Style>();
      for (var entry : entries) {
        if (!names.containsKey(entry.task())) {
          names.put(entry.task(), NAMES.get(names.size() % NAMES.size()));
        }
      }
      return names;
    }
  }
}
