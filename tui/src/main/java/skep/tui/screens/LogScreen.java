package skep.tui.screens;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.health.DisplayWidth;
import skep.health.ServiceHealth;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Ellipsis;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Filter;
import skep.tui.lists.Ref;
import skep.tui.logs.LogBook;
import skep.tui.logs.LogEntry;
import skep.tui.logs.LogMarks;
import skep.tui.logs.LogScanner;
import skep.tui.logs.LogText;
import skep.tui.logs.Severity;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.LogUpdate;
import skep.tui.model.Pane;
import skep.tui.model.Popup;
import skep.tui.model.Texts;
import skep.tui.screens.KeyHints.Hint;

/// Draws a log: as a view of its own, below the lists, and on a service's page.
final class LogScreen {
  /// Colours of names. Neighbours differ also on a terminal with 16 colours.
  private static final List<Style> NAMES =
      List.of(
          Style.BLUE,
          Style.GREEN,
          Style.MAGENTA,
          Style.ORANGE,
          Style.CYAN,
          Style.VIOLET,
          Style.LIME,
          Style.PINK,
          Style.YELLOW);

  private LogScreen() {}

  /// The log view. Its command stands in the line above the area, and its state in the last row.
  static void draw(Frame frame, Area area, DashModel model) {
    lines(frame, area.above(1), model);
    status(model).draw(frame, area.x() + 1, area.bottom() - 1, area.right() - 1);
    var command = LogUpdate.command(model).filter(_ -> !model.logs().isRefused());
    if (command.isPresent()) {
      var line = Line.of(" " + CommandRuns.abridged(model, command.get()) + " ", Style.DIM);
      int left = area.x() + " ─ Logs ─".length();
      line.draw(
          frame, Math.max(left, area.right() - 1 - line.width()), area.y() - 1, area.right() - 1);
    }
  }

  /// The newest lines of the row under the cursor, with the line above them.
  static void preview(Frame frame, Area area, DashModel model) {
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
    if (book.current().isEmpty()) {
      var text =
          book.about().isPresent()
              ? "no lines yet"
              : "Select a project, service or task with at most %d tasks."
                  .formatted(LogBook.TASKS_ON_PAGE);
      frame.put(2, inner.y(), inner.right(), text, Style.DIM);
    }
    lines(frame, inner, model);
  }

  /// The rows that fit into the area.
  static void lines(Frame frame, Area area, DashModel model) {
    var book = model.logs();
    boolean isView = model.here().pane() == Pane.LOGS;
    int width = area.width() - 2;
    var rows = LogUpdate.layout(model, width, area.height()).page().rows();
    var selection = book.selection().filter(_ -> isView && !book.isFollowing());
    var wanted = isView ? marked(model) : Optional.<Pattern>empty();
    var services = services(model);
    for (int i = 0; i < rows.size(); i++) {
      var row = rows.get(i);
      var entry = row.entry();
      int y = area.y() + i;
      var head = head(model, entry, width, services);
      int x = area.x() + 1;
      if (row.isFirst()) {
        x = head.draw(frame, x, y, area.right());
      } else if (row.from() > 0) {
        x += head.width();
      }
      var text = body(entry).part(row.from(), row.to());
      text.draw(frame, x, y, area.right());
      frame.highlight(x, y, area.right(), text.text(), wanted);
      var whole = new Area(area.x(), y, area.width(), 1);
      if (isView && book.window().covers(entry.id()) && (row.isFirst() || row.from() > 0)) {
        frame.click(whole, new ClickTarget.ListRow(0, entry.id().toString()));
        selection.filter(range -> range.has(entry)).ifPresent(_ -> frame.choose(whole));
      }
    }
  }

  /// What was searched for, or else filtered by.
  private static Optional<Pattern> marked(DashModel model) {
    return model
        .here()
        .list()
        .filter()
        .highlight()
        .or(new Filter(model.logs().filter().pattern())::highlight);
  }

  /// The names of the services that can have lines in the log. Removed ones come last.
  private static List<String> services(DashModel model) {
    var about = model.logs().about().orElse(Ref.service(""));
    var rows =
        switch (about.kind()) {
          case STACK -> model.dashRows().servicesOfStack(about.id());
          case SEARCH -> model.dashRows().services();
          default -> List.<ServiceHealth>of();
        };
    return Stream.concat(rows.stream().map(ServiceHealth::name), model.logs().services().stream())
        .distinct()
        .toList();
  }

  private static Line head(DashModel model, LogEntry entry, int width, List<String> services) {
    var time = Line.of(LogUpdate.time(model, entry.id().time()), Style.DIM);
    if (!entry.isWritten()) {
      // A note is about a moment, so it always has its time.
      return time.width() > 0 ? time : Line.of(when(model, entry) + " ", Style.DIM);
    }
    // Each service has a colour. In the log of one service, each of its slots has.
    var service = LogMarks.serviceOf(entry.task());
    int colour =
        services.size() == 1
            ? entry.task().substring(service.length()).hashCode() - ".1".hashCode()
            : services.indexOf(service);
    int room = LogUpdate.sourceWidth(model, width);
    // The slot and the node get their room first, so that the tasks of one service differ too.
    var rest = model.logs().source(entry).substring(service.length());
    var end = Ellipsis.among(rest, List.of(), Math.max(room / 2, room - DisplayWidth.of(service)));
    var name = Ellipsis.among(service, model.logs().services(), room - DisplayWidth.of(end)) + end;
    return time.plus(Line.of(name, NAMES.get(Math.floorMod(colour, NAMES.size()))).to(room))
        .plus(" │ ", entry.kind() == LogEntry.Kind.ERR ? Style.WARN : Style.DIM);
  }

  private static Line body(LogEntry entry) {
    return switch (entry.kind()) {
      case OUT, ERR -> LogText.coloured(entry).orElseGet(() -> Line.of(entry.text(), style(entry)));
      case CONTEXT -> Line.of(entry.text(), Style.DIM);
      case FAULT -> Line.of(entry.text(), Style.BAD);
      case NOTE -> Line.of(entry.text(), Style.WARN);
      case CHANGE -> Line.of(entry.text(), Style.ACCENT);
    };
  }

  private static Style style(LogEntry entry) {
    return switch (Severity.of(entry.text())) {
      case ERROR -> Style.RED;
      case WARNING -> Style.YELLOW;
      case INFO, UNKNOWN -> Style.PLAIN;
    };
  }

  private static Line status(DashModel model) {
    var book = model.logs();
    var filter = book.filter();
    var parts = new ArrayList<Line>();
    if (!book.state().isEmpty()) {
      parts.add(Line.of(book.state(), Style.WARN));
    } else if (book.page().filter(fetch -> !fetch.part().wanted().isEmpty()).isPresent()) {
      parts.add(Line.of("searching ...", Style.WARN));
    } else if (!book.window().isKnown()) {
      parts.add(Line.of("loading ...", Style.DIM));
    } else if (book.isFollowing()) {
      parts.add(Line.of(model.held().isPresent() ? "paused" : "following", Style.DIM));
    } else {
      book.current().ifPresent(entry -> parts.add(Line.of("at " + when(model, entry), Style.DIM)));
    }
    if (book.arrived() > 0) {
      parts.add(
          Line.of(
              book.arrived() + (book.arrived() == 1 ? " new line" : " new lines"), Style.ACCENT));
    }
    var only = new ArrayList<String>();
    filter.task().ifPresent(task -> only.add(task.name()));
    if (filter.isTroubles()) {
      only.add("warnings and errors");
    }
    if (!filter.pattern().isEmpty()) {
      only.add((filter.isInverted() ? "without " : "with ") + filter.expression().pattern());
    }
    if (!only.isEmpty()) {
      var around =
          filter.selects() && filter.context() > 0
              ? ", and %d lines around".formatted(filter.context())
              : "";
      parts.add(Line.of("only " + String.join(", ", only) + around, Style.KEY));
    }
    if (book.isSample()) {
      parts.add(
          Line.of(
              "found in the last %d lines of each task".formatted(LogScanner.SEARCHED), Style.DIM));
    }
    return parts.stream().reduce((left, right) -> left.plus("  ").plus(right)).orElse(Line.EMPTY);
  }

  private static String when(DashModel model, LogEntry entry) {
    var time = entry.id().time();
    return "%s:%02d"
        .formatted(model.dashRows().minute(time), time.atZone(model.settings().zone()).getSecond());
  }

  /// The keys for the last line of the screen, the most useful first.
  static List<Hint> hints(DashModel model) {
    var hints = new ArrayList<Hint>();
    BiConsumer<String, String> fixed = (keys, text) -> hints.add(new Hint(keys, text));
    if (!(model.popup() instanceof Popup.None)) {
      if (!(model.popup() instanceof Popup.LogPrompt prompt)) {
        fixed.accept("Enter", "go to the match");
      } else if (prompt.isTime()) {
        fixed.accept("Enter", "go to 14:03, 2h (ago) or 2026-11-22T14:03");
      } else {
        fixed.accept("Enter", "hide the other lines");
        fixed.accept("!", "not");
      }
      fixed.accept("Esc", "cancel");
      return hints;
    }
    var book = model.logs();
    var actions = new LinkedHashMap<Action, String>();
    if (!book.isPast()) {
      CommandRuns.offer(model).ifPresent(text -> actions.put(Action.Do.OUTPUT, text));
    }
    actions.put(Action.Go.BACK, "back");
    if (book.position().anchor().isPresent()) {
      actions.put(Action.Do.COPY_NAME, "copy the range");
      actions.put(Action.ListAct.SAVE, "save it");
    } else if (!book.isFollowing()) {
      actions.put(
          book.isPast() ? Action.Time.NOW : Action.ListAct.FOLLOW,
          book.isPast() ? "now" : "follow");
    }
    if (!model.here().list().filter().isAll()) {
      actions.put(Action.ListAct.NEXT_MATCH, "next");
      actions.put(Action.ListAct.PREVIOUS_MATCH, "previous");
    }
    if (book.filter().selects()) {
      actions.put(Action.Log.CONTEXT, "context");
    }
    actions.put(Action.ListAct.FILTER, "search");
    actions.put(Action.Log.FILTER, "filter");
    actions.put(Action.ListAct.TROUBLES, "errors");
    actions.put(Action.Log.TASK, "task");
    actions.put(Action.Log.TIME, "time");
    actions.put(Action.Go.OPEN, "line");
    actions.put(Action.ListAct.SPLIT, "select");
    actions.putIfAbsent(Action.Do.COPY_NAME, "copy");
    actions.put(Action.ListAct.WRAP, "wrap");
    actions.putIfAbsent(Action.ListAct.SAVE, "save");
    actions.put(Action.ListAct.TIME, "times");
    actions.put(Action.Do.HELP, "help");
    actions.forEach((action, text) ->
        hints.add(new Hint(model.keys().key(action), text, action == Action.Do.HELP)));
    hints.removeIf(hint -> hint.keys().isEmpty());
    return hints;
  }
}
