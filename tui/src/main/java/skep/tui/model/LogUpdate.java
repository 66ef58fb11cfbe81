package skep.tui.model;

import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Ref;
import skep.tui.lists.TimelineTable;
import skep.tui.logs.LineId;
import skep.tui.logs.LogBatch;
import skep.tui.logs.LogBook;
import skep.tui.logs.LogFetch;
import skep.tui.logs.LogLayout;
import skep.tui.logs.LogMarks;
import skep.tui.logs.LogSubject;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ChangeResource;

/// Keeps the log of the screen open, and turns what it needs into calls.
public final class LogUpdate {
  /// Rows of the screen that are not rows of the log, and the same for columns.
  private static final int ROWS_AROUND = 8;

  private static final int COLUMNS_AROUND = 4;
  private static final int LEAST_ROOM = 10;
  private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("MM-dd ");

  private LogUpdate() {}

  /// A log is open exactly while it is shown, or a view that was opened from it is.
  static DashStep settled(DashModel before, DashStep step) {
    var model = step.model();
    var wanted = wanted(model);
    var book = model.logs();
    if (wanted.isEmpty()) {
      book = book.closed();
    } else if (book.subject().filter(wanted.get()::isSameAs).isEmpty()
        || !before.user().user().equals(model.user().user())) {
      book = opened(model, wanted.get(), Optional.empty());
    } else if (hasOtherMarks(before, model)) {
      book =
          book.withMarks(
              LogMarks.of(model.dashRows(), book.subject().orElseThrow(), book.filter()));
    }
    book = book.settled(height(model), model.held().isPresent());
    var calls = new ArrayList<>(step.calls());
    if (!fetches(book).equals(fetches(before.logs()))) {
      calls.add(new DashCall.ReadLogs(fetches(book)));
    }
    return new DashStep(model.withLogs(book), calls);
  }

  private static List<LogFetch> fetches(LogBook book) {
    return Stream.concat(book.stream().stream(), book.page().stream()).toList();
  }

  /// Compares identities, because this runs for each event.
  @SuppressWarnings("ReferenceEquality")
  private static boolean hasOtherMarks(DashModel before, DashModel model) {
    return before.held().orElse(before.swarm()) != model.held().orElse(model.swarm())
        || before.time() != model.time()
        || before.logs().filter() != model.logs().filter();
  }

  private static Optional<LogSubject> wanted(DashModel model) {
    var here = model.here();
    var rows = model.dashRows();
    if (here.view() == View.SERVICE) {
      // A service's page shows its log, unless that means following very many tasks.
      return here.about()
          .filter(ref ->
              rows.health()
                  .service(ref.id())
                  .filter(it -> it.desired() <= LogBook.TASKS_ON_PAGE)
                  .isPresent())
          .map(ref -> LogSubject.of(rows, ref, LogSubject.Use.PAGE));
    }
    return LogPreview.of(model)
        .map(ref -> LogSubject.of(rows, ref, LogSubject.Use.PREVIEW))
        .or(() ->
            model.trail().crumbs().reversed().stream()
                .filter(place -> place.view() == View.LOGS)
                .findFirst()
                .flatMap(Place::about)
                .map(ref -> LogSubject.of(rows, ref, LogSubject.Use.VIEW)));
  }

  /// @param minute at which to open; empty: at the time that the dashboard shows
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static LogBook opened(DashModel model, LogSubject subject, Optional<Instant> minute) {
    var book = model.logs().of(subject);
    var refusal = model.dashRows().rights().toRead(subject.about());
    if (!refusal.isEmpty()) {
      return book.withState(refusal);
    }
    var marked = book.withMarks(LogMarks.of(model.dashRows(), subject, book.filter()));
    return minute
        .or(subject::minute)
        .map(start ->
            subject.use() == LogSubject.Use.VIEW
                ? at(model, marked, LogMarks.inMinute(marked.marks(), start))
                : marked.emptiedAt(LineId.at(start.plusSeconds(60))))
        .orElseGet(marked::following);
  }

  /// With a time in the middle of the screen.
  static LogBook at(DashModel model, LogBook book, LineId id) {
    var there = book.jumped(id, height(model) / 2);
    return there.withPosition(there.position().withHasTimes(true));
  }

  /// The log at the time of an incident or of an entry of the history; empty for other rows.
  static Optional<DashModel> openedAt(DashModel model, Ref row, Action.Inspect action) {
    var rows = model.dashRows();
    boolean isOnPage = model.here().about().isPresent();
    if (action != Action.Inspect.LOGS && (action != Action.Inspect.SERVICE_LOGS || isOnPage)) {
      return Optional.empty();
    }
    return switch (row.kind()) {
      case CHANGE ->
          ChangeResource.find(rows, row.id())
              .map(entry -> opened(model, List.of(entry.name(), entry.stack()), entry.time()));
      // On a page of the past, the cursor may be on a moment long before the minute that is shown.
      case MOMENT ->
          TimelineTable.moments(rows, "").stream()
              .filter(moment -> !isOnPage && moment.ref().equals(row))
              .findFirst()
              .map(moment -> opened(model, moment.subjects(), moment.since()));
      default -> Optional.empty();
    };
  }

  /// Opens the log of the one service among the names, else of their project, else of all tasks.
  private static DashModel opened(DashModel model, List<String> names, Instant time) {
    var rows = model.dashRows();
    var services = rows.services().stream().filter(row -> names.contains(row.name())).toList();
    var stacks =
        rows.services().stream()
            .map(row -> row.service().stack())
            .filter(stack -> !stack.isEmpty() && names.contains(stack))
            .distinct()
            .toList();
    var about =
        services.size() == 1
            ? Ref.of(services.getFirst())
            : stacks.size() == 1 ? Ref.stack(stacks.getFirst()) : Ref.search("");
    var minute = Optional.of(time.truncatedTo(ChronoUnit.MINUTES));
    return model
        .withTrail(model.trail().down(Place.of(View.LOGS, about)))
        .withLogs(opened(model, LogSubject.of(rows, about, LogSubject.Use.VIEW), minute));
  }

  static DashModel logged(DashModel model, LogFetch fetch, LogBatch batch) {
    var book = model.logs();
    if (!book.isFollowing() && book.page().isEmpty()) {
      // New lines must not pull a page along that was drawn lower, to be full.
      book = layout(model).pinned();
    }
    var after = model.withLogs(book.with(fetch, batch, height(model) / 2));
    boolean isMiss =
        !fetch.part().wanted().isEmpty()
            && book.page().equals(Optional.of(fetch))
            && batch.entries().isEmpty()
            && batch.failure().isEmpty();
    return isMiss
        ? after.saying(
            "no %s match".formatted(fetch.part() instanceof LogFetch.After ? "later" : "earlier"),
            Style.WARN)
        : after;
  }

  static int height(DashModel model) {
    return Math.max(1, model.usableHeight() - ROWS_AROUND - (model.tour().isPresent() ? 1 : 0));
  }

  /// The layout of the log view.
  static LogLayout layout(DashModel model) {
    return layout(model, model.size().width() - COLUMNS_AROUND, height(model));
  }

  public static LogLayout layout(DashModel model, int width, int height) {
    // The highest line that can be on the screen has the longest time.
    var book = model.logs();
    var top = book.rows(book.current(), false).limit(height).reduce((_, higher) -> higher);
    int head =
        time(model, top.map(it -> it.id().time()).orElse(model.now())).length()
            + sourceWidth(model, width)
            + " │ ".length();
    return new LogLayout(book, Math.max(LEAST_ROOM, width - head), height);
  }

  /// Columns for the names of tasks.
  public static int sourceWidth(DashModel model, int width) {
    return Math.min(model.logs().sourceWidth(), width / 3);
  }

  /// What stands before a line: its time, with the day unless that is today. Empty if no times are
  /// shown.
  public static String time(DashModel model, Instant time) {
    var book = model.logs();
    if (!model.settings().isAbsolute() && !model.time().isPast() && !book.position().hasTimes()) {
      return "";
    }
    var zone = model.settings().zone();
    boolean isToday =
        LocalDate.ofInstant(time, zone).equals(LocalDate.ofInstant(model.now(), zone));
    return (isToday ? "" : DAY.format(time.atZone(zone))) + model.dashRows().timeOfDay(time) + " ";
  }

  /// The command that prints the lines from the top of the screen on, or follows them.
  public static Optional<String> command(DashModel model) {
    var book = model.logs();
    var since =
        book.isFollowing()
            ? Optional.<Instant>empty()
            : layout(model).page().rows().stream()
                .map(row -> row.entry().id())
                .filter(id -> id.time().isAfter(Instant.EPOCH))
                .findFirst()
                .or(book.position()::cursor)
                .map(LineId::time);
    return book.subject()
        .flatMap(subject -> subject.command(book.filter(), since))
        .map(line -> CommandRuns.pasteable(model.setup().invocation(), line));
  }
}
