package skep.tui.logs;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.DisplayWidth;
import skep.tui.lists.Ref;

/// The log that is open: the lines in memory, the user's position, and what is being read.
///
/// @param subject empty: no log is open
/// @param marks releases, crashes and restarts, which are shown between the lines
/// @param isSample whether a search has read only the last lines of each task
/// @param stream brings new lines, which are only counted while the window is not at the end
/// @param page brings lines at an edge of the window, or finds a match beyond it
/// @param serial of the last fetch
/// @param arrived number of new lines since the user stopped following
/// @param newest the last line that was counted
/// @param sourceWidth of the longest [#source] so far
/// @param services that have had lines so far, in the order in which they appeared
/// @param state why no lines come; empty: they do
@RecordBuilder
public record LogBook(
    Optional<LogSubject> subject,
    LogFilter filter,
    LogWindow window,
    NavigableMap<LineId, LogEntry> marks,
    boolean isSample,
    LogPosition position,
    Optional<LogFetch> stream,
    Optional<LogFetch> page,
    long serial,
    long arrived,
    LineId newest,
    int sourceWidth,
    List<String> services,
    String state)
    implements LogBookBuilder.With {

  /// The most tasks whose logs are followed without being asked.
  public static final int TASKS_ON_PAGE = 20;

  public static final LogBook CLOSED =
      LogBookBuilder.builder()
          .filter(LogFilter.NONE)
          .window(LogWindow.UNKNOWN)
          .marks(Collections.emptyNavigableMap())
          .position(LogPosition.START)
          .newest(LineId.FIRST)
          .services(List.of())
          .state("")
          .build();

  /// The first guess of how far back a page reaches comes from this many lines.
  private static final int SAMPLED = LogScanner.PAGE_LINES / 5;

  public LogBook closed() {
    return CLOSED.withSerial(serial);
  }

  /// Another log, of which nothing is read yet. The same object keeps its filter and layout.
  public LogBook of(LogSubject other) {
    var book = closed().withSubject(Optional.of(other));
    return subject
            .filter(it -> it.about().equals(other.about()) && it.use() == other.use())
            .isEmpty()
        ? book
        : book.withFilter(filter).withPosition(position.following());
  }

  public Optional<Ref> about() {
    return subject.map(LogSubject::about);
  }

  public boolean isPast() {
    return subject.flatMap(LogSubject::minute).isPresent();
  }

  public boolean isFollowing() {
    return position.cursor().isEmpty();
  }

  /// Whether the log may not be read.
  public boolean isRefused() {
    return !window.isKnown() && stream.isEmpty();
  }

  /// `web.3`; in a search, where lines are of all nodes, `web.3 on n2`.
  public String source(LogEntry entry) {
    boolean isSearch = about().filter(ref -> ref.kind() == Ref.Kind.SEARCH).isPresent();
    return isSearch && entry.isWritten() ? entry.task() + " on " + entry.node() : entry.task();
  }

  // Rows: the lines and the marks, in one order.

  /// The first row at or after a place.
  public Optional<LogEntry> from(LineId id) {
    var start = id.orLater(window.from());
    return Stream.of(window.lines(), marks)
        .flatMap(rows -> Stream.ofNullable(rows.ceilingEntry(start)))
        .map(Map.Entry::getValue)
        .filter(entry -> entry.id().isBefore(end()))
        .min(Comparator.comparing(LogEntry::id));
  }

  /// The last row before a place.
  public Optional<LogEntry> before(LineId id) {
    return Stream.of(window.lines(), marks)
        .flatMap(rows -> Stream.ofNullable(rows.lowerEntry(id.orEarlier(end()))))
        .map(Map.Entry::getValue)
        .filter(entry -> window.covers(entry.id()))
        .max(Comparator.comparing(LogEntry::id));
  }

  public Optional<LogEntry> beside(LogEntry entry, boolean isDown) {
    return isDown ? from(entry.id().next()) : before(entry.id());
  }

  /// The rows from one on, upwards or downwards.
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  public Stream<LogEntry> rows(Optional<LogEntry> first, boolean isDown) {
    return Stream.iterate(first, Optional::isPresent, row -> beside(row.orElseThrow(), isDown))
        .map(Optional::orElseThrow);
  }

  /// The row with the cursor, or the newest one.
  public Optional<LogEntry> current() {
    return position.cursor().flatMap(this::from).or(() -> before(LineId.LAST));
  }

  /// The ends of the selected range, or twice the current row; empty if there is no row.
  public Optional<Range> selection() {
    return current()
        .map(LogEntry::id)
        .map(id -> {
          var anchor = position.anchor().orElse(id);
          return new Range(anchor.orEarlier(id), anchor.orLater(id));
        });
  }

  /// Rows from `first` to `last`, both included.
  public record Range(LineId first, LineId last) {
    public boolean has(LogEntry entry) {
      return !entry.id().isBefore(first) && !last.isBefore(entry.id());
    }
  }

  /// Whether later lines exist that are not in memory, and would be shown.
  public boolean hasLater() {
    return window.to().isBefore(position.heldAt().orElse(LineId.LAST));
  }

  private LineId end() {
    return window.to().orEarlier(position.heldAt().orElse(LineId.LAST));
  }

  private LineId focus() {
    return position.cursor().orElse(end());
  }

  // Moving.

  /// With the cursor on a row that is in memory.
  public LogBook at(LineId id, int row) {
    return withPosition(position.withCursor(Optional.of(id)).withRow(row))
        .withPage(page.filter(fetch -> fetch.part().wanted().isEmpty()));
  }

  /// With the cursor at any place of the log. The lines around it are loaded if need be.
  public LogBook jumped(LineId id, int row) {
    return window.covers(id) && !isSample ? at(id, row) : emptiedAt(id).at(id, row);
  }

  /// Without lines. Those around the place are loaded next.
  public LogBook emptiedAt(LineId id) {
    return withWindow(LogWindow.empty(id, id))
        .withPage(Optional.empty())
        .withIsSample(false)
        .withPosition(position.withHeldAt(Optional.empty()));
  }

  /// At the newest line, which is kept in sight.
  public LogBook following() {
    var book = at(LineId.LAST, 0).withPosition(position.following()).withArrived(0);
    return window.isAtEnd() && stream.isPresent() ? book : book.reopened();
  }

  private LogBook reopened() {
    return withWindow(LogWindow.UNKNOWN).withPage(Optional.empty()).streaming(Optional.empty());
  }

  /// With another filter. The cursor stays at its place, also if its line is hidden.
  public LogBook filtered(LogFilter other) {
    var book = withFilter(other).withArrived(0).withPage(Optional.empty());
    if (filter.hidesNothing() && window.isKnown()) {
      var narrow = book.withWindow(window.filtered(other));
      var last = window.lines().isEmpty() ? window.from() : window.lines().lastKey();
      boolean isLive = window.isAtEnd() && stream.isPresent();
      return isLive ? narrow.resuming(last.time()) : narrow.withStream(Optional.empty());
    }
    return isFollowing()
        ? book.withPosition(position.following()).reopened()
        : book.emptiedAt(focus()).withStream(Optional.empty());
  }

  /// Looks for a match beyond the window; see [#with].
  public LogBook seeking(String wanted, boolean isDown) {
    return paging(isDown ? later(wanted) : earlier(wanted));
  }

  // Reading.

  /// Holds the log still or lets it go on, and asks for the lines that the user is getting near to.
  ///
  /// @param height rows of the screen
  public LogBook settled(int height, boolean isHeld) {
    if (!window.isKnown()) {
      return this;
    }
    if (isHeld && position.heldAt().isEmpty() && window.isAtEnd()) {
      var end = before(LineId.LAST).map(last -> last.id().next());
      if (end.isPresent()) {
        return withPosition(position.withHeldAt(end)).settled(height, true);
      }
    } else if (!isHeld && position.heldAt().isPresent()) {
      var book = withPosition(position.withHeldAt(Optional.empty()));
      return (isFollowing() ? book.following() : book).settled(height, false);
    }
    boolean isView = subject.orElseThrow().use() == LogSubject.Use.VIEW;
    if (page.isPresent() || !(isView || isPast())) {
      return this;
    }
    int near = Math.clamp(2L * height, 1, LogWindow.NEAR - 1);
    int above = window.countBefore(focus());
    if (isView && hasLater() && window.lines().size() - above < near) {
      return paging(later(""));
    }
    return !window.isAtStart() && above < near ? paging(earlier("")) : this;
  }

  private LogFetch.Part earlier(String wanted) {
    var known = Duration.between(window.from().time(), window.inside(true, SAMPLED));
    var span = known.multipliedBy(LogScanner.PAGE_LINES / SAMPLED).plusSeconds(1);
    return new LogFetch.Before(window.from(), overlap(true), span, wanted);
  }

  private LogFetch.Part later(String wanted) {
    return new LogFetch.After(window.to(), overlap(false), wanted);
  }

  /// How far a page reaches into the window, so that it has the context of the matches at its edge.
  private Instant overlap(boolean isAtTop) {
    int lines = filter.selects() && filter.context() > 0 ? filter.context() + 1 : 0;
    return lines <= window.lines().size()
        ? window.inside(isAtTop, lines)
        : (isAtTop ? window.to() : window.from()).time();
  }

  private LogBook paging(LogFetch.Part part) {
    // A key that is held down passes many minutes.
    boolean isNew = isPast() && window.from().equals(window.to());
    return withPage(fetch(part, isNew)).withSerial(serial + 1);
  }

  private LogBook resuming(Instant since) {
    return streaming(Optional.of(since.minus(LogScanner.LATENESS)));
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private LogBook streaming(Optional<Instant> since) {
    boolean isPreview = subject.orElseThrow().use() == LogSubject.Use.PREVIEW;
    return withStream(fetch(new LogFetch.Follow(since), isPreview)).withSerial(serial + 1);
  }

  private Optional<LogFetch> fetch(LogFetch.Part part, boolean isDelayed) {
    return Optional.of(new LogFetch(serial + 1, subject.orElseThrow(), filter, part, isDelayed));
  }

  /// After a response. A match that was looked for gets the cursor, in row `middle`.
  public LogBook with(LogFetch fetch, LogBatch batch, int middle) {
    boolean isStream = stream.equals(Optional.of(fetch));
    if (!isStream && !page.equals(Optional.of(fetch))) {
      return this;
    }
    int widest =
        batch.entries().stream().mapToInt(it -> DisplayWidth.of(source(it))).max().orElse(0);
    var seen =
        batch.entries().stream()
            .filter(LogEntry::isWritten)
            .map(it -> LogMarks.serviceOf(it.task()));
    var book =
        withState(batch.failure())
            .withSourceWidth(Math.max(sourceWidth, widest))
            .withServices(Stream.concat(services.stream(), seen).distinct().toList());
    if (!batch.failure().isEmpty()) {
      return book;
    } else if (isStream) {
      return book.streamed(batch);
    }
    var done = book.withPage(Optional.empty());
    return fetch.part().wanted().isEmpty()
        ? done.paged(batch)
        : batch.entries().stream().findAny().map(it -> done.jumped(it.id(), middle)).orElse(done);
  }

  private LogBook streamed(LogBatch batch) {
    var last = newest;
    long count = 0;
    for (var entry : batch.entries()) {
      count += entry.isWritten() && newest.isBefore(entry.id()) ? 1 : 0;
      last = entry.isWritten() ? last.orLater(entry.id()) : last;
    }
    var known = window.isKnown() ? window : LogWindow.empty(batch.from(), LineId.LAST);
    return withWindow(known.plus(batch.entries(), focus()))
        .withIsSample(window.isKnown() ? isSample : known.isAtStart())
        .withNewest(last)
        .withArrived(isFollowing() && position.heldAt().isEmpty() ? 0 : arrived + count);
  }

  private LogBook paged(LogBatch batch) {
    // New lines may have pushed the window on while the page was read.
    if (batch.to().isBefore(window.from()) || window.to().isBefore(batch.from())) {
      return this;
    }
    var wider = window.widened(batch.from(), batch.isEnd() ? LineId.LAST : batch.to());
    var book = withWindow(wider.plus(batch.entries(), focus()));
    // The stream's lines were dropped meanwhile, so it begins again where the page ends.
    return batch.isEnd() && !isPast()
        ? book.withNewest(newest.orLater(batch.to())).resuming(batch.to().time())
        : book;
  }
}
