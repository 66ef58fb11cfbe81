package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.health.Advice;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.ModelJson;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.SharedCells;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The named volumes of all nodes: their columns, keys and actions. An action that gives up data
/// needs the volume's name typed.
public final class VolumeResource implements Resource {

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.WHY);
  }

  @Override
  public List<MenuAction> menu() {
    var notLocal = refusal(it -> it.type() == VolumeType.LOCAL ? "" : "is " + it.type().wire());
    Predicate<VolumeInfo> hasOld = it -> it.copies().stream().anyMatch(CopyInfo::isPrunable);
    var used =
        refusal(it -> it.services().isEmpty() ? "" : "in use by " + it.services().getFirst());
    return List.of(
        MenuAction.of('m', "move it to another node ...", it -> move(it.list(), node(it)))
            .refusedBy(notLocal)
            .asking(MenuField.of("node (empty: skep chooses)").completedAfter("volume mv {} ")),
        MenuAction.of('b', "back it up ...", it -> backUp(it.list(), it.typed()))
            .refusedBy(notLocal)
            .asking(
                MenuField.of("tar file to write (empty: to its repository)")
                    .completedAfter("volume backup {} ")),
        MenuAction.of('s', "continue from its standby copy", VolumeResource::promote)
            .refusedBy(refusal(it -> it.standby().isEmpty() ? "has none" : ""))
            .refusedBy(
                refusal(it -> StandbyText.isPromotable(it) ? "" : "only when its home is lost")),
        MenuAction.of('h', "choose its home ...", VolumeResource::chooseHome)
            .refusedBy(notLocal)
            .asking(MenuField.of("node with the right copy").completedAfter("volume home {} ")),
        MenuAction.of('p', "prune: delete the copies set aside", VolumeResource::prune)
            .refusedBy(refusal(it -> hasOld.test(it) ? "" : "none to delete")),
        MenuAction.of('r', "remove it, and delete its data", VolumeResource::remove)
            .refusedBy(used));
  }

  public static Table<VolumeInfo> of(DashRows rows) {
    var volumes = rows.swarm().data().volumes();
    var columns = new ArrayList<Column<VolumeInfo>>();
    columns.add(Column.text("NAME", 8, 0, row -> Cell.of(row.name())));
    columns.add(Column.text("HOME", 6, 0, VolumeResource::home));
    ToDoubleFunction<VolumeInfo> size = row -> (double) VolumeText.sizeBytes(row).orElse(-1L);
    columns.add(Column.number("SIZE", 6, 1, VolumeResource::size, size));
    columns.add(Column.text("STATE", 7, 0, VolumeResource::state));
    if (volumes.stream().anyMatch(volume -> volume.standby().isPresent())) {
      columns.add(Column.text("STANDBY", 7, 0, row -> SharedCells.standby(row, rows)));
    }
    if (volumes.stream().anyMatch(volume -> volume.backup().isPresent())) {
      columns.add(Column.text("BACKUP", 6, 0, row -> SharedCells.backup(row, rows)));
    }
    columns.add(Column.text("USED BY", 8, 2, row -> Cell.of(String.join(" ", row.services()))));
    columns.add(Column.wide("OTHER COPIES", 12, 1, VolumeResource::otherCopies));
    return Table.of(columns, volumes, row -> Ref.volume(row.name())).labelled(VolumeInfo::labels);
  }

  private static Cell size(VolumeInfo volume) {
    return Cell.of(VolumeText.sizeBytes(volume).map(Amounts::bytes).orElse("-"));
  }

  private static Cell state(VolumeInfo volume) {
    return new Cell(VolumeText.shownState(volume), Style.of(VolumeText.tone(volume)));
  }

  private static Cell home(VolumeInfo volume) {
    var homes = VolumeText.homes(volume);
    return homes.isEmpty()
        ? Cell.dim(volume.type() == VolumeType.LOCAL ? "-" : volume.type().wire())
        : Cell.of(homes);
  }

  private static Cell otherCopies(VolumeInfo volume) {
    return new Cell(
        VolumeText.shownCopies(volume),
        volume.copies(CopyRole.LEFTOVER).isEmpty() ? Style.DIM : Style.WARN);
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    var volume = dashRows.swarm().data().volume(ref.id());
    volume.ifPresent(
        it -> text.lines(VolumeText.description(it, advice(dashRows, it), dashRows.now())));
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    describe(dashRows, ref, text);
  }

  @Override
  public List<String> whyCommand(DashRows dashRows, Ref ref) {
    return List.of("volume", "inspect", "--pretty", ref.id());
  }

  @Override
  public List<String> yaml(DashRows dashRows, Ref ref) {
    var json = dashRows.swarm().data().volume(ref.id()).map(ModelJson::write);
    return json.map(Describe::yaml).orElseGet(() -> Describe.of(dashRows, ref));
  }

  private static Advice advice(DashRows rows, VolumeInfo volume) {
    var nodes = rows.swarm().objects().nodes().values();
    return Advice.ofVolume(
        volume, rows.swarm().data().volumes(), rows.services(), nodes, rows.now());
  }

  private static Optional<VolumeInfo> volume(Selection chosen) {
    return chosen.dashRows().swarm().data().volume(chosen.first().id());
  }

  /// Returns the typed node. Like the commands, it takes a name or the start of an id.
  private static String node(Selection chosen) {
    var typed = chosen.typed();
    var nodes = chosen.dashRows().swarm().objects().nodes().values();
    require(
        nodes.stream().anyMatch(it -> it.names().contains(typed) || it.id().startsWith(typed)),
        "there is no node %s; Tab completes the names".formatted(typed));
    return typed.isEmpty() ? "" : ShellWords.quoted(typed);
  }

  private static Function<Selection, String> refusal(Function<VolumeInfo, String> reason) {
    return it ->
        it.isOne() ? volume(it).map(reason).orElse("no longer exists") : "one volume at a time";
  }

  /// @param node empty if the leader chooses
  private static ProposedAction move(String name, String node) {
    return plain(
            "move %s to %s".formatted(name, node.isEmpty() ? "another node" : node),
            List.of(
                "its services stop until its last changes are copied, and then run there",
                "the old copy is set aside, not deleted"),
            List.of(("volume mv " + quoted(name) + " " + node).strip()))
        .watched();
  }

  /// @param file empty for the repository of the volume's backup plan
  private static ProposedAction backUp(String name, String file) {
    require(!file.startsWith("-"), "not the name of a file; type one such as data.tar");
    var where = file.isEmpty() ? "its repository" : file + " on this machine";
    var effects =
        List.of("its files are saved to " + where, "its tasks may be frozen for a moment");
    var words = quoted(name) + (file.isEmpty() ? "" : " " + ShellWords.quoted(file));
    return plain("back up " + name, effects, List.of("volume backup " + words)).watched();
  }

  /// The command says what is lost, and asks for the name.
  private static ProposedAction chooseHome(Selection chosen) {
    require(!chosen.typed().isEmpty(), "type the name of a node; Tab completes it");
    var name = chosen.list();
    return plain(
        "make %s the home of %s".formatted(chosen.typed(), name),
        effects(chosen, "tasks continue from its copy; the others are set aside", _ -> true),
        List.of("volume home %s %s".formatted(quoted(name), node(chosen))));
  }

  /// The command says what is lost, and asks for the name.
  private static ProposedAction promote(Selection chosen) {
    var name = chosen.list();
    return plain(
        "promote the standby copy of " + name,
        volume(chosen).flatMap(it -> StandbyText.offer(it, chosen.dashRows().now())).stream()
            .toList(),
        List.of("volume promote " + quoted(name)));
  }

  private static ProposedAction prune(Selection chosen) {
    var name = chosen.list();
    return new ProposedAction(
        "prune " + name,
        effects(chosen, "these copies are deleted for good", CopyInfo::isPrunable),
        List.of("volume prune --yes " + quoted(name)),
        name);
  }

  private static ProposedAction remove(Selection chosen) {
    var name = chosen.list();
    return new ProposedAction(
        "delete " + name,
        effects(chosen, "its data is deleted for good, on all nodes", _ -> true),
        List.of("volume rm --yes " + quoted(name)),
        name);
  }

  /// Names come from the nodes, and a plugin's may contain any character.
  private static String quoted(String name) {
    return name.matches("\\w[\\w.-]*") ? name : "-- " + ShellWords.quoted(name);
  }

  private static List<String> effects(
      Selection chosen, String first, Predicate<CopyInfo> isAffected) {
    var copies = volume(chosen).map(VolumeInfo::copies).orElse(List.of());
    var lines =
        copies.stream().filter(isAffected).map(it -> VolumeText.copy(it, chosen.dashRows().now()));
    return Stream.concat(Stream.of(first), lines).toList();
  }
}
