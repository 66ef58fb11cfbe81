package skep.tui.logs;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import skep.health.DisplayWidth;

/// Which rows of a log are on the screen, and how they move.
///
/// @param room columns for the text of a line
/// @param height rows of the screen
public record LogLayout(LogBook book, int room, int height) {

  /// One row of the screen: the characters of an entry from `from` up to before `to`.
  public record Row(LogEntry entry, int from, int to, boolean isFirst) {}

  /// @param cursor index of the first row of the current entry
  public record Page(List<Row> rows, int cursor) {}

  /// The page is full whenever there are enough rows.
  public Page page() {
    var current = book.current();
    var below = new ArrayList<Row>();
    for (var row = current;
        row.isPresent() && below.size() <= height;
        row = book.beside(row.get(), true)) {
      below.addAll(rows(row.get()));
    }
    var above = new ArrayDeque<Row>();
    var previous = current.flatMap(entry -> book.beside(entry, false));
    for (var row = previous;
        row.isPresent() && above.size() <= height;
        row = book.beside(row.get(), false)) {
      rows(row.get()).reversed().forEach(above::addFirst);
    }
    int own = current.map(entry -> rows(entry).size()).orElse(0);
    if (book.subject().filter(it -> it.use() == LogSubject.Use.VIEW).isPresent()
        && book.window().isKnown()) {
      above.addFirst(edge(topEdge()));
      if (book.hasLater()) {
        own += below.size() == own ? 1 : 0;
        below.add(edge("later lines are being loaded"));
      }
    }
    int wanted =
        book.isFollowing() ? height : Math.max(book.position().row(), previous.isEmpty() ? 1 : 0);
    int cursor =
        Math.clamp(
            Math.max(Math.min(wanted, height - own), height - below.size()), 0, above.size());
    var rows = new ArrayList<>(above.stream().skip(above.size() - cursor).toList());
    rows.addAll(below.subList(0, Math.clamp(height - cursor, 0, below.size())));
    return new Page(rows, cursor);
  }

  /// Says what is before the first row.
  public String topEdge() {
    if (!book.window().isAtStart()) {
      return "earlier lines are being loaded";
    }
    return book.isSample()
        ? "the last %d lines of each task were searched; Up searches all"
            .formatted(LogScanner.SEARCHED)
        : "no earlier lines" + (book.filter().hidesNothing() ? " are kept" : " match");
  }

  private static Row edge(String text) {
    var note = LogEntry.note(Instant.EPOCH, LogEntry.Kind.NOTE, text);
    return new Row(note, 0, note.text().length(), false);
  }

  private List<Row> rows(LogEntry entry) {
    var text = entry.text();
    if (!book.position().isWrapped()) {
      int from = entry.isWritten() ? Math.min(book.position().column(), text.length()) : 0;
      from += from < text.length() && Character.isLowSurrogate(text.charAt(from)) ? 1 : 0;
      // More characters than fit make the row end with an ellipsis.
      return List.of(new Row(entry, from, fitting(text, from, 2 * room), true));
    }
    var rows = new ArrayList<Row>();
    int from = 0;
    do {
      int to = fitting(text, from, room);
      int space = text.lastIndexOf(' ', to - 1) + 1;
      to = to < text.length() && space > (from + to) / 2 ? space : to;
      rows.add(new Row(entry, from, to, from == 0));
      from = to;
    } while (from < text.length() && rows.size() < height);
    return List.copyOf(rows);
  }

  /// The end of the characters that fit into some columns.
  private static int fitting(String text, int from, int columns) {
    int to = from;
    for (int left = columns; to < text.length(); to += Character.charCount(text.codePointAt(to))) {
      left -= DisplayWidth.ofCodePoint(text.codePointAt(to));
      if (left < 0) {
        break;
      }
    }
    return to;
  }

  /// With the cursor fixed at the line and the row at which it is drawn.
  public LogBook pinned() {
    return book.current().map(entry -> book.at(entry.id(), page().cursor())).orElse(book);
  }

  /// Moves the cursor by one entry. The page moves only if the cursor would leave it.
  public LogBook stepped(boolean isDown) {
    var current = book.current().orElseThrow();
    return book.beside(current, isDown)
        .map(next -> {
          int rows = isDown ? rows(current).size() : -rows(next).size();
          return book.at(next.id(), page().cursor() + rows);
        })
        .orElseGet(this::pinned);
  }

  /// Moves the page by at most this many rows, downwards if positive. The cursor keeps its row.
  public LogBook scrolled(int rows) {
    var entry = book.current().orElseThrow();
    int left = Math.abs(rows);
    for (var next = book.beside(entry, rows > 0);
        next.isPresent();
        next = book.beside(entry, rows > 0)) {
      boolean isFirst = left == Math.abs(rows);
      left -= rows(rows > 0 ? entry : next.get()).size();
      if (left < 0 && !isFirst) {
        break;
      }
      entry = next.get();
    }
    return book.at(entry.id(), page().cursor());
  }
}
