package skep.tui.resources;

import static skep.tui.resources.ProposedAction.plain;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.client.SwarmStatus;
import skep.client.SwarmStatus.Manager;
import skep.health.QuorumText;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The managers: their columns and actions. The keys of a row show the manager's node.
public final class ManagerResource implements Resource {

  @Override
  public String name(DashRows dashRows, Ref ref) {
    return dashRows.swarm().status().map(status -> status.nameOf(ref.id())).orElse(ref.id());
  }

  @Override
  public Ref inspected(DashRows dashRows, Ref ref) {
    return node(dashRows, ref).orElse(ref);
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return node(dashRows, ref).map(ResourcePage.NODE::of);
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        MenuAction.of('t', "transfer the leadership to it", ManagerResource::lead)
            .refusedIf(ManagerResource::leads, "is the leader"));
  }

  public static Table<Manager> of(DashRows dashRows) {
    var status = dashRows.swarm().status();
    var rows = status.map(SwarmStatus::managers).orElse(List.of());
    var now = status.map(SwarmStatus::now).orElse(dashRows.now());
    var self = status.map(SwarmStatus::self).orElse("");
    return Table.of(columns(now, self), rows, manager -> new Ref(Ref.Kind.MANAGER, manager.id()));
  }

  private static List<Column<Manager>> columns(Instant now, String self) {
    return List.of(
        Column.text("MANAGER", 8, 0, manager -> Cell.of(manager.name() + mark(manager, self))),
        Column.text("ROLE", 7, 0, ManagerResource::role),
        Column.text("ANSWERS", 11, 0, ManagerResource::answers),
        Column.number(
            "INDEX", 7, 1, manager -> number(manager.lastIndex()), m -> value(m.lastIndex())),
        Column.number("LAG", 4, 0, ManagerResource::lag, manager -> value(manager.lag())),
        Column.text("LAST CONTACT", 12, 1, manager -> contact(manager, now)),
        Column.text("ADDRESS", 12, 2, manager -> Cell.dim(manager.addr())),
        Column.number(
            "CLOCK", 6, 3, ManagerResource::skew, manager -> value(manager.clockSkewMs())),
        Column.wide("CERTIFICATE", 8, 4, manager -> certificate(manager, now)));
  }

  private static String mark(Manager manager, String self) {
    return !self.isEmpty() && manager.id().equals(self) ? " *" : "";
  }

  private static Cell role(Manager manager) {
    var style =
        switch (manager.role()) {
          case "leader" -> Style.STRONG;
          case "stopped" -> Style.BAD;
          case "learner" -> Style.WARN;
          default -> Style.PLAIN;
        };
    return new Cell(manager.role(), style);
  }

  private static Cell answers(Manager manager) {
    return manager.reachable() ? new Cell("● yes", Style.GOOD) : new Cell("✖ NO", Style.BAD);
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Cell number(Optional<Long> number) {
    return Cell.of(number.map(String::valueOf).orElse("-"));
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static double value(Optional<Long> number) {
    return number.map(Long::doubleValue).orElse(-1.0);
  }

  private static Cell lag(Manager manager) {
    long lag = manager.lag().orElse(0L);
    return new Cell(
        manager.lag().map(String::valueOf).orElse("-"), lag > 100 ? Style.WARN : Style.PLAIN);
  }

  private static Cell contact(Manager manager, Instant now) {
    var text =
        manager
            .lastContact()
            .map(at -> Duration.between(at, now))
            .map(age -> age.toMillis() < 100 ? "now" : QuorumText.age(age) + " ago")
            .orElse("never");
    return new Cell(text, manager.reachable() ? Style.DIM : Style.BAD);
  }

  private static Cell skew(Manager manager) {
    return manager
        .clockSkewMs()
        .map(ms -> new Cell(ms + "ms", Math.abs(ms) > 5000 ? Style.BAD : Style.DIM))
        .orElse(Cell.dim("-"));
  }

  private static Cell certificate(Manager manager, Instant now) {
    return manager
        .certificateExpires()
        .map(end ->
            end.isBefore(now)
                ? new Cell("EXPIRED", Style.BAD)
                : Cell.dim("for " + QuorumText.age(Duration.between(now, end))))
        .orElse(Cell.dim("-"));
  }

  private static ProposedAction lead(Selection chosen) {
    return plain(
        "make " + chosen.list() + " the leader",
        List.of("changes wait for a moment while the leadership moves"),
        List.of("swarm transfer-leader " + chosen.list()));
  }

  private static boolean leads(Selection chosen) {
    var leader = chosen.dashRows().swarm().status().flatMap(SwarmStatus::leader);
    return leader.equals(Optional.of(chosen.first().id()));
  }

  private static Optional<Ref> node(DashRows dashRows, Ref manager) {
    var raftId = Optional.of(manager.id());
    return dashRows.nodes().stream()
        .filter(row -> row.node().managerStatus().map(it -> it.raftId()).equals(raftId))
        .map(Ref::of)
        .findFirst();
  }
}
