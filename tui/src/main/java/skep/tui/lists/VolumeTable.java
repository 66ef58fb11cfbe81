package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.model.VolumeInfo.VolumeType;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.BackupText;
import skep.view.StandbyText;
import skep.view.VolumeText;

/// The named volumes of all nodes.
public final class VolumeTable {
  private VolumeTable() {}

  public static Table<VolumeInfo> of(DashRows rows) {
    var volumes = rows.swarm().data().volumes();
    var columns =
        new ArrayList<Column<VolumeInfo>>(
            List.of(
                Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
                Column.text("HOME", 6, 0, VolumeTable::home),
                Column.number(
                    "SIZE",
                    6,
                    1,
                    row -> Cell.of(VolumeText.sizeBytes(row).map(Amounts::bytes).orElse("-")),
                    row -> (double) VolumeText.sizeBytes(row).orElse(-1L)),
                Column.text(
                    "STATE",
                    7,
                    0,
                    row -> new Cell(VolumeText.shownState(row), Style.of(VolumeText.tone(row))))));
    if (volumes.stream().anyMatch(volume -> volume.standby().isPresent())) {
      columns.add(Column.text("STANDBY", 7, 0, row -> standby(row, rows)));
    }
    if (volumes.stream().anyMatch(volume -> volume.backup().isPresent())) {
      columns.add(Column.text("BACKUP", 6, 0, row -> backup(row, rows)));
    }
    columns.add(Column.text("USED BY", 8, 2, row -> Cell.of(String.join(" ", row.services()))));
    columns.add(Column.wide("OTHER COPIES", 12, 1, VolumeTable::otherCopies));
    return Table.of(columns, volumes, row -> Ref.volume(row.name())).labelled(VolumeInfo::labels);
  }

  static Cell standby(VolumeInfo volume, DashRows rows) {
    boolean isWrong = StandbyText.trouble(volume, rows.now()).isPresent();
    return new Cell(StandbyText.brief(volume, rows.now()), isWrong ? Style.WARN : Style.PLAIN);
  }

  static Cell backup(VolumeInfo volume, DashRows rows) {
    boolean isWrong = !BackupText.problems(volume, rows.now()).isEmpty();
    return new Cell(BackupText.last(volume, rows.now()), isWrong ? Style.WARN : Style.PLAIN);
  }

  private static Cell home(VolumeInfo volume) {
    var homes = VolumeText.homes(volume);
    return homes.isEmpty()
        ? Cell.dim(volume.type() == VolumeType.LOCAL ? "-" : volume.type().wire())
        : Cell.of(homes);
  }

  private static Cell otherCopies(VolumeInfo volume) {
    return new Cell(
        VolumeText.otherCopies(volume),
        volume.copies(CopyRole.LEFTOVER).isEmpty() ? Style.DIM : Style.WARN);
  }
}
