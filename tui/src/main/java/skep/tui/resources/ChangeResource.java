package skep.tui.resources;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.health.HistoryText;
import skep.model.HistoryEntry;
import skep.protocol.ChangeHistory;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.tui.lists.TimelineTable;

/// The changes and failures, newest first, as `skep changes` has them.
public final class ChangeResource implements Resource {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss");

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return Optional.of("change");
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE);
  }

  public static Table<HistoryEntry> of(DashRows rows) {
    var fetched = rows.fetched().to(new Fetched.Request.Changes(""));
    return table(rows, fetched, true)
        .withFootnote(
            fetched.gap().isEmpty()
                ? fetched.history().map(history -> beginning(rows, history)).orElse("")
                : fetched.gap());
  }

  public static Table<HistoryEntry> ofService(DashRows rows, Ref service) {
    var fetched = rows.fetched().to(new Fetched.Request.Changes(service.id()));
    var table = table(rows, fetched, false);
    return table.size() == 0 ? table : table.withFootnote(fetched.gap());
  }

  private static Table<HistoryEntry> table(DashRows rows, Fetched fetched, boolean hasNames) {
    var columns = new ArrayList<Column<HistoryEntry>>();
    columns.add(
        Column.text("WHEN", 7, 0, (HistoryEntry entry) -> Cell.dim(rows.relative(entry.time())))
            .sortedBy(Comparator.comparing(HistoryEntry::time).reversed()));
    columns.add(Column.text("WHO", 6, 1, entry -> Cell.of(entry.who())));
    columns.add(Column.text("ACTION", 6, 0, ChangeResource::action));
    if (hasNames) {
      columns.add(Column.text("OBJECT", 12, 0, entry -> Cell.of(object(entry))));
    }
    columns.add(
        Column.wide("DETAILS", 12, 0, entry -> Cell.of(String.join("; ", details(rows, entry)))));
    var entries = fetched.history().map(ChangeHistory::entries).orElse(List.of());
    return Table.of(columns, entries.reversed(), entry -> new Ref(Ref.Kind.CHANGE, entry.id()))
        .whenEmpty(fetched.gap().isEmpty() ? "nothing is recorded" : hasNames ? "" : fetched.gap());
  }

  public static Optional<HistoryEntry> find(DashRows rows, String id) {
    return rows.fetched().history().stream()
        .flatMap(history -> history.entries().stream())
        .filter(entry -> entry.id().equals(id))
        .findFirst();
  }

  static List<String> details(DashRows rows, HistoryEntry entry) {
    var lines = new ArrayList<>(HistoryText.shortDetails(entry));
    var where = entry.nodes().isEmpty() ? "" : " on " + String.join(", ", entry.nodes());
    if (entry.count() > 1) {
      lines.add(
          "%d times%s, last %s".formatted(entry.count(), where, rows.relative(entry.lastTime())));
    } else if (!where.isEmpty()) {
      lines.add(where.strip());
    }
    return lines;
  }

  static String object(HistoryEntry entry) {
    return HistoryText.kind(entry) + " " + entry.name();
  }

  static String time(DashRows rows, Instant at) {
    return TIME.format(at.atZone(rows.clock().zone()));
  }

  private static Cell action(HistoryEntry entry) {
    return new Cell(
        TimelineTable.action(entry),
        entry.type() == HistoryEntry.EntryType.FAILURE ? Style.BAD : Style.PLAIN);
  }

  private static String beginning(DashRows rows, ChangeHistory history) {
    if (history.omitted() > 0) {
      return "%d older entries: `skep changes` shows them".formatted(history.omitted());
    }
    return history
        .changesSince()
        .map(changes ->
            history
                .failuresSince()
                .filter(failures -> !failures.equals(changes))
                .map(failures ->
                    "changes since %s, failures since %s"
                        .formatted(time(rows, changes), time(rows, failures)))
                .orElse("the history begins at " + time(rows, changes)))
        .orElse("");
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    find(dashRows, ref.id()).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, HistoryEntry entry, Describe text) {
    text.add("Time", time(dashRows, entry.time()));
    text.add("Who", entry.who());
    text.add("Action", TimelineTable.action(entry));
    text.add("Object", object(entry));
    text.add("Project", entry.stack());
    text.line("");
    text.lines(details(dashRows, entry));
  }
}
