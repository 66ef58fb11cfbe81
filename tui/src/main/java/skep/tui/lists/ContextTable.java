package skep.tui.lists;

import java.util.List;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The swarms that this machine knows.
public final class ContextTable {
  private ContextTable() {}

  public static Table<Fetched.Context> of(DashRows dashRows) {
    return Table.<Fetched.Context>of(
            List.of(
                Column.text("NAME", 10, 0, row -> Cell.of(row.name())),
                Column.text(
                    "IN USE", 6, 0, row -> new Cell(row.isInUse() ? "yes" : "", Style.STRONG)),
                Column.wide("MANAGERS", 12, 0, row -> Cell.dim(row.managers()))),
            dashRows.fetched().to(new Fetched.Request.Contexts()).contexts(),
            row -> new Ref(Ref.Kind.CONTEXT, row.name()))
        .whenEmpty("loading ...")
        .withFootnote("Enter switches this dashboard to the swarm.");
  }
}
