package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.health.OldCopy;
import skep.health.Remedy;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.RepairStep;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The old copies of all volumes. The menu runs the remedies that each [OldCopy] has.
public final class OldCopyResource implements Resource {
  public static Table<OldCopy> of(DashRows rows) {
    return Table.of(
        List.of(
            Column.text("VOLUME", 8, 0, row -> Cell.of(row.volume())),
            Column.text("NODE", 6, 0, row -> Cell.of(row.node())),
            Column.text("KIND", 9, 0, row -> new Cell(row.kind().word(), style(row))),
            Column.text(
                "ONLY WRITES", 11, 0, row -> Cell.of(row.mayHoldOnlyWrites() ? "possibly" : "no")),
            Column.text("LAST WRITE", 10, 0, row -> Cell.of(row.lastWrite(rows.now()))),
            Column.number("SIZE", 6, 1, OldCopyResource::size, row -> row.sizeBytes().orElse(-1L))),
        rows.swarm().data().oldCopies(),
        OldCopyResource::ref);
  }

  private static Style style(OldCopy copy) {
    return copy.kind() == OldCopy.Kind.SET_ASIDE ? Style.DIM : Style.WARN;
  }

  private static Cell size(OldCopy copy) {
    return Cell.of(copy.sizeBytes().map(Amounts::bytes).orElse("-"));
  }

  private static Ref ref(OldCopy copy) {
    return new Ref(Ref.Kind.OLD_COPY, copy.volume() + "/" + copy.id());
  }

  private static Optional<OldCopy> find(DashRows rows, Ref ref) {
    return rows.swarm().data().oldCopies().stream().filter(it -> ref(it).equals(ref)).findFirst();
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE);
  }

  @Override
  public void describe(DashRows rows, Ref ref, Describe text) {
    find(rows, ref).ifPresent(copy -> text.lines(copy.description()));
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        action('s', "save it to a file", copy -> Optional.of(copy.save())),
        action('u', "use it as the volume's data", OldCopy::use),
        action('r', "delete it", copy -> Optional.of(copy.delete())));
  }

  /// Returns the menu action for a remedy. The dashboard asks for confirmation even if the command
  /// asks too, so that the user first sees what the remedy loses.
  private static MenuAction action(char key, String label, Function<OldCopy, Optional<Remedy>> of) {
    Function<Selection, Optional<OldCopy>> copy = it -> find(it.dashRows(), it.first());
    Function<Selection, Optional<RepairStep>> step =
        it -> copy.apply(it).flatMap(of).map(remedy -> RepairStep.of(remedy, Optional.empty()));
    return MenuAction.of(
            key, label, it -> ProposedAction.of(step.apply(it).orElseThrow(), it.list()).watched())
        .refusedIf(it -> !it.isOne(), "one copy at a time")
        .refusedIf(it -> step.apply(it).isEmpty(), "not for this copy")
        .refusedIf(it -> !copy.apply(it).orElseThrow().isReachable(), "its node is away");
  }
}
