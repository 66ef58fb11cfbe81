package skep.tui.model;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.protocol.LogPattern;
import skep.text.Failures;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.logs.LineId;
import skep.tui.logs.LogBook;
import skep.tui.logs.LogEntry;
import skep.tui.logs.LogFilter;
import skep.tui.logs.LogPosition;
import skep.tui.logs.LogText;
import skep.tui.model.DashUpdate.DashStep;

/// Keys and mouse of the log view. A key that means nothing here keeps its meaning elsewhere.
final class LogKeys {
  /// Keys of `less`. They count unless the keymap gives them to another action of the log.
  private static final Map<String, Action> OF_LESS =
      Map.of(
          "Ctrl-E", Action.Move.DOWN,
          "Ctrl-Y", Action.Move.UP,
          "Ctrl-V", Action.Move.PAGE_DOWN,
          "Alt-v", Action.Move.PAGE_UP,
          "Alt-<", Action.Move.TOP,
          "Alt->", Action.Move.BOTTOM);

  private static final List<Integer> CONTEXTS = List.of(0, 3, 10);

  /// Some terminals drop more than 100,000 characters of base64.
  private static final int COPIED_CHARS = 70_000;

  private static final DateTimeFormatter SAVED_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSXXX");

  private LogKeys() {}

  static boolean hasKeys(DashModel model) {
    return model.here().pane() == Pane.LOGS
        && model.popup() instanceof Popup.None
        && !model.isTooSmall()
        && !model.logs().isRefused();
  }

  /// Empty for a key that is not the log's.
  static Optional<DashStep> pressed(DashModel model, Key key) {
    if (!hasKeys(model) || model.keys().commands().containsKey(key)) {
      return Optional.empty();
    }
    return model
        .keys()
        .action(key)
        .flatMap(action -> act(model, action))
        .or(() -> Optional.ofNullable(OF_LESS.get(key.name())).flatMap(it -> act(model, it)));
  }

  private static Optional<DashStep> act(DashModel before, Action action) {
    // A message about the last key would be false after this one.
    var model = before.echo().command().isEmpty() ? before.saying("", Style.PLAIN) : before;
    return switch (action) {
      case Action.Do.COPY_NAME -> Optional.of(copied(model));
      case Action.ListAct.SAVE -> Optional.of(saved(model));
      case Action.Log.COMMAND -> Optional.of(command(model));
      case Action.Go.BACK -> back(model).map(DashStep::of);
      default -> changed(model, action).map(DashStep::of);
    };
  }

  private static Optional<DashModel> changed(DashModel model, Action action) {
    var book = model.logs();
    var filter = book.filter();
    var position = book.position();
    return switch (action) {
      case Action.Move move -> Optional.of(moved(model, move));
      case Action.ListAct.MARK -> Optional.of(moved(model, Action.Move.PAGE_DOWN));
      case Action.ListAct.FOLLOW ->
          Optional.of(book.isFollowing() ? pinned(model) : following(model));
      case Action.ListAct.WRAP ->
          Optional.of(with(model, position.withIsWrapped(!position.isWrapped())));
      case Action.ListAct.TIME -> {
        boolean hadTimes = position.hasTimes() || model.settings().isAbsolute();
        yield Optional.of(
            with(model, position.withHasTimes(false))
                .withSettings(model.settings().withIsAbsolute(!hadTimes)));
      }
      case Action.ListAct.SPLIT, Action.ListAct.MARK_RANGE -> Optional.of(selecting(pinned(model)));
      case Action.ListAct.NEXT_MATCH -> Optional.of(toMatch(model, true));
      case Action.ListAct.PREVIOUS_MATCH -> Optional.of(toMatch(model, false));
      case Action.ListAct.TROUBLES ->
          Optional.of(filtered(model, filter.withIsTroubles(!filter.isTroubles())));
      case Action.Go.OPEN -> Optional.of(opened(model));
      case Action.Log.FILTER ->
          Optional.of(
              model.withPopup(new Popup.LogPrompt(false, EditLine.of(filter.pattern()), "")));
      case Action.Log.TIME ->
          Optional.of(model.withPopup(new Popup.LogPrompt(true, EditLine.EMPTY, "")));
      case Action.Log.CONTEXT -> Optional.of(withContext(model));
      case Action.Log.TASK -> Optional.of(ofOneTask(model));
      default -> Optional.empty();
    };
  }

  /// Ends a search for a match, the selection, the marking and the filters, one after the other.
  private static Optional<DashModel> back(DashModel model) {
    var book = model.logs();
    if (book.page().filter(fetch -> !fetch.part().wanted().isEmpty()).isPresent()) {
      return Optional.of(model.withLogs(book.withPage(Optional.empty())));
    } else if (book.position().anchor().isPresent()) {
      return Optional.of(selecting(model));
    }
    return book.filter().hidesNothing() || !model.here().list().filter().isAll()
        ? Optional.empty()
        : Optional.of(filtered(model, LogFilter.NONE));
  }

  // Moving.

  private static DashModel moved(DashModel model, Action.Move move) {
    var book = model.logs();
    int height = LogUpdate.height(model);
    return switch (move) {
      case UP ->
          book.isFollowing() && book.current().isPresent() ? pinned(model) : stepped(model, false);
      case DOWN -> stepped(model, true);
      case PAGE_UP -> scrolled(model, -height);
      case PAGE_DOWN -> scrolled(model, height);
      case HALF_UP -> scrolled(model, -height / 2);
      case HALF_DOWN -> scrolled(model, height / 2);
      case TOP -> model.withLogs(book.jumped(LineId.FIRST, 0));
      case BOTTOM ->
          book.isPast() || book.position().anchor().isPresent()
              ? scrolled(model, Integer.MAX_VALUE)
              : following(model);
      case LEFT, RIGHT -> {
        int step = LogUpdate.layout(model).room() / 2;
        int longest =
            LogUpdate.layout(model).page().rows().stream()
                .mapToInt(row -> row.entry().text().length())
                .max()
                .orElse(0);
        int column = book.position().column() + (move == Action.Move.LEFT ? -step : step);
        yield with(
            model, book.position().withColumn(Math.clamp(column, 0, Math.max(0, longest - step))));
      }
      case PANE, PANE_BACK -> model;
    };
  }

  private static DashModel stepped(DashModel model, boolean isDown) {
    return isAtEdge(model.logs(), isDown)
        ? beyond(model, isDown)
        : model.withLogs(LogUpdate.layout(model).stepped(isDown));
  }

  /// @param rows downwards if positive
  static DashModel scrolled(DashModel model, int rows) {
    boolean isDown = rows > 0;
    if (isAtEdge(model.logs(), isDown)) {
      return beyond(model, isDown);
    }
    var after = model.withLogs(LogUpdate.layout(model).scrolled(rows));
    return isDown && isAtEdge(after.logs(), true) ? beyond(after, true) : after;
  }

  private static boolean isAtEdge(LogBook book, boolean isDown) {
    return book.current().flatMap(entry -> book.beside(entry, isDown)).isEmpty();
  }

  /// Below the newest line, the log is followed again. Above a search's first match, all lines are
  /// searched. At other edges, more lines are on their way already.
  private static DashModel beyond(DashModel model, boolean isDown) {
    var book = model.logs();
    if (!isDown && book.isSample()) {
      var place = book.current().map(LogEntry::id).orElse(LineId.at(model.now()));
      return model.withLogs(book.jumped(place, LogUpdate.height(model) / 2));
    }
    boolean follows =
        isDown
            && book.window().isAtEnd()
            && !book.isPast()
            && book.position().anchor().isEmpty()
            && model.held().isEmpty();
    return follows ? following(model) : model;
  }

  private static DashModel following(DashModel model) {
    return model.logs().isPast()
        ? TimeKeys.refused(model).model()
        : model.withLogs(model.logs().following());
  }

  private static DashModel pinned(DashModel model) {
    return model.withLogs(LogUpdate.layout(model).pinned());
  }

  private static DashModel with(DashModel model, LogPosition position) {
    return model.withLogs(model.logs().withPosition(position));
  }

  /// A click puts the cursor on a line, and a click on the cursor's line opens it.
  static DashModel clicked(DashModel model, ClickTarget.ListRow target) {
    var book = model.logs();
    var rows = LogUpdate.layout(model).page().rows();
    var seen =
        rows.stream().filter(row -> row.entry().id().toString().equals(target.row())).findFirst();
    if (seen.isEmpty()) {
      return model;
    }
    var id = seen.get().entry().id();
    return book.position().cursor().equals(Optional.of(id))
        ? opened(model)
        : model.withLogs(book.at(id, rows.indexOf(seen.get())));
  }

  // Searching.

  /// After Enter in the search field: to the first match from the cursor on, else to the one
  /// before.
  static DashModel searched(DashModel model) {
    var book = model.logs();
    var wanted = model.here().list().filter().highlight();
    if (!hasKeys(model) || wanted.isEmpty()) {
      return model;
    }
    return match(book.rows(book.current(), true), wanted.get())
        .map(entry -> centred(model, entry, wanted.get()))
        .orElseGet(() -> {
          boolean isAbove = match(book.rows(book.current(), false), wanted.get()).isPresent();
          return toMatch(model, !isAbove && book.hasLater());
        });
  }

  /// A match that is not in memory is looked for in the rest of the log. At an end of the log, the
  /// search goes on from the other end of the lines in memory.
  private static DashModel toMatch(DashModel model, boolean isDown) {
    var book = model.logs();
    var highlight = model.here().list().filter().highlight();
    if (highlight.isEmpty()) {
      return model;
    }
    var wanted = highlight.get();
    var found =
        match(book.rows(book.current().flatMap(it -> book.beside(it, isDown)), isDown), wanted);
    if (found.isPresent()) {
      return centred(model, found.get(), wanted);
    } else if (isDown ? book.hasLater() : book.window().isKnown() && !book.window().isAtStart()) {
      try {
        var _ = LogPattern.of(wanted.pattern());
        return model.withLogs(book.seeking(wanted.pattern(), isDown));
      } catch (IllegalArgumentException e) {
        return model.saying(Failures.message(e), Style.BAD);
      }
    }
    var other = isDown ? book.from(LineId.FIRST) : book.before(LineId.LAST);
    return match(book.rows(other, isDown), wanted)
        .map(entry ->
            centred(model, entry, wanted)
                .saying(
                    "no %s match; went round".formatted(isDown ? "later" : "earlier"), Style.DIM))
        .orElse(model.saying("no %s match".formatted(isDown ? "later" : "earlier"), Style.WARN));
  }

  private static Optional<LogEntry> match(Stream<LogEntry> rows, Pattern wanted) {
    var pattern = new LogPattern(wanted);
    return rows.filter(entry -> LogFilter.isIn(pattern, entry.text())).findFirst();
  }

  /// Also scrolls sideways if the match would be out of sight.
  private static DashModel centred(DashModel model, LogEntry entry, Pattern wanted) {
    int room = LogUpdate.layout(model).room();
    int start = new LogPattern(wanted).marked(entry.text(), "\0", "").indexOf('\0');
    var book = model.logs().at(entry.id(), LogUpdate.height(model) / 2);
    return model.withLogs(
        book.withPosition(
            book.position().withColumn(start < room - room / 8 ? 0 : start - room / 2)));
  }

  // Narrowing down.

  static DashModel typed(DashModel model, Popup.LogPrompt prompt, Key key) {
    var closed = model.withPopup(Popup.NONE);
    if (key.equals(Key.ESC) || !hasKeys(closed)) {
      return closed;
    } else if (!key.equals(Key.ENTER)) {
      return model.withPopup(new Popup.LogPrompt(prompt.isTime(), prompt.line().typed(key), ""));
    }
    var text = prompt.line().text();
    try {
      if (prompt.isTime()) {
        return model
            .withPopup(Popup.NONE)
            .withLogs(LogUpdate.at(model, model.logs(), place(model, text.strip())));
      }
      var filter = model.logs().filter().withPattern(text.equals("!") ? "" : text);
      var _ = filter.expression();
      return filtered(closed, filter);
    } catch (IllegalArgumentException e) {
      return model.withPopup(
          new Popup.LogPrompt(prompt.isTime(), prompt.line(), Failures.message(e)));
    }
  }

  private static LineId place(DashModel model, String text) {
    Instant time;
    try {
      time = model.lines().time(text, model.now(), model.settings().zone());
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException _) {
      throw new IllegalArgumentException("no time: write 14:03, 2h or 2026-11-22T14:03");
    }
    if (time.isAfter(model.now()) || time.isBefore(Instant.EPOCH)) {
      throw new IllegalArgumentException("not a past time");
    }
    return LineId.at(time);
  }

  private static DashModel filtered(DashModel model, LogFilter filter) {
    var book = model.logs().isFollowing() ? model.logs() : LogUpdate.layout(model).pinned();
    return filter.equals(book.filter()) ? model : model.withLogs(book.filtered(filter));
  }

  private static DashModel withContext(DashModel model) {
    var filter = model.logs().filter();
    int next = CONTEXTS.get((CONTEXTS.indexOf(filter.context()) + 1) % CONTEXTS.size());
    return filter.selects()
        ? filtered(model, filter.withContext(next))
        : model.saying(
            "no lines are hidden; %s filters them".formatted(model.keys().key(Action.Log.FILTER)),
            Style.DIM);
  }

  private static DashModel ofOneTask(DashModel model) {
    var book = model.logs();
    if (book.filter().task().isPresent()) {
      return filtered(model, book.filter().withTask(Optional.empty()));
    }
    return book.current()
        .filter(LogEntry::isWritten)
        .map(line -> Optional.of(new LogFilter.OneTask(line.id().task(), line.task())))
        .map(task -> filtered(model, book.filter().withTask(task)))
        .orElse(model.saying("put the cursor on a line of a task first", Style.DIM));
  }

  // Getting text out.

  private static DashModel opened(DashModel model) {
    return model
        .logs()
        .current()
        .map(entry -> {
          var source =
              entry.isWritten() ? " of %s on %s".formatted(entry.task(), entry.node()) : "";
          var title =
              "line%s at %s".formatted(source, model.dashRows().timeOfDay(entry.id().time()));
          var place = Place.of(View.LINE, new Place.Text(title, LogText.whole(entry)));
          return model.withTrail(model.trail().down(place));
        })
        .orElse(model);
  }

  private static DashModel selecting(DashModel model) {
    var position = model.logs().position();
    return with(
        model,
        position.withAnchor(position.anchor().isPresent() ? Optional.empty() : position.cursor()));
  }

  /// The selected rows, or else the current one; empty if part of them is no longer in memory.
  private static Optional<List<LogEntry>> selected(LogBook book) {
    return book.selection()
        .filter(range -> book.window().covers(range.first()) && book.window().covers(range.last()))
        .map(range -> book.rows(book.from(range.first()), true).takeWhile(range::has).toList());
  }

  private static DashStep unselectable(DashModel model) {
    return DashStep.of(
        model.saying(
            model.logs().current().isEmpty()
                ? "there is no line"
                : "the range is too long for the dashboard; `skep logs` prints it",
            Style.WARN));
  }

  /// Lines of one task are copied alone, so that they can be pasted as they are.
  private static DashStep copied(DashModel model) {
    var rows = selected(model.logs()).orElse(List.of());
    if (rows.isEmpty()) {
      return unselectable(model);
    }
    boolean isOfOne = rows.stream().map(row -> row.id().task()).distinct().count() == 1;
    var text =
        String.join(
            "\n",
            rows.stream()
                .map(row -> isOfOne ? LogText.plain(row.raw()) : written(model, row))
                .toList());
    if (text.length() > COPIED_CHARS) {
      return DashStep.of(
          model.saying(
              "too long for the clipboard; %s saves it"
                  .formatted(model.keys().key(Action.ListAct.SAVE)),
              Style.WARN));
    }
    return DashStep.of(
        with(model, model.logs().position().withAnchor(Optional.empty()))
            .saying(
                rows.size() == 1 ? "copied the line" : "copied %d lines".formatted(rows.size()),
                Style.DIM),
        new DashCall.Copy(text));
  }

  /// Saves the selected range, or else all rows that are in memory.
  private static DashStep saved(DashModel model) {
    var book = model.logs();
    boolean isAll = book.position().anchor().isEmpty();
    var rows =
        isAll
            ? book.rows(book.from(LineId.FIRST), true).toList()
            : selected(book).orElse(List.of());
    if (rows.isEmpty()) {
      return unselectable(model);
    }
    var lines = new ArrayList<String>();
    if (isAll && (book.isSample() || !book.window().isAtStart())) {
      lines.add("--- earlier lines were not loaded ---");
    }
    rows.forEach(row -> lines.add(written(model, row)));
    if (isAll && book.hasLater()) {
      lines.add("--- later lines were not loaded ---");
    }
    return DashStep.of(model, new DashCall.Save(Texts.fileName(model), lines));
  }

  private static String written(DashModel model, LogEntry row) {
    var source = row.isWritten() ? "%s@%s | ".formatted(row.task(), row.node()) : "";
    return SAVED_TIME.format(row.id().time().atZone(model.settings().zone()))
        + " "
        + source
        + LogText.plain(row.raw());
  }

  private static DashStep command(DashModel model) {
    return LogUpdate.command(model)
        .map(
            line -> DashStep.of(model.saying("copied " + line, Style.DIM), new DashCall.Copy(line)))
        .orElse(DashStep.of(model.saying("`skep logs` has no such filter", Style.WARN)));
  }
}
