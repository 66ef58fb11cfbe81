package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.NetworkHealth;
import skep.health.NetworkHealth.ServiceInNetwork;
import skep.health.NetworkHealth.TaskInNetwork;
import skep.model.ClusterObject;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The overlay networks: their columns, keys and actions, and the services and tasks in one.
public final class SwarmNetworkResource implements Resource {

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return dashRows.object(ref).map(ClusterObject::name);
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return Optional.of(ResourcePage.NETWORK.of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.WHY);
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        MenuAction.of('r', "remove", SwarmNetworkResource::remove)
            .refusedBy(SwarmNetworkResource::used));
  }

  public static Table<NetworkHealth> networks(DashRows dashRows) {
    return Table.<NetworkHealth>of(
            List.of(
                Column.text("NAME", 8, 0, row -> Cell.of(row.network().name())),
                Column.text("SUBNET", 13, 0, row -> Cell.of(row.subnets())),
                Column.count("SERVICES", 8, 0, row -> row.services().size()),
                Column.count("TASKS", 5, 0, row -> row.tasks().size()),
                Column.count("NODES", 5, 1, row -> row.network().members().size()),
                Column.wide("NOTE", 10, 1, row -> note(row, dashRows))),
            dashRows.networks(),
            row -> Ref.network(row.network().id()))
        .labelled(row -> row.network().labels());
  }

  public static Table<ServiceInNetwork> services(NetworkHealth network) {
    return Table.of(
        List.of(
            Column.text("SERVICE", 8, 0, row -> Cell.of(row.service().name())),
            Column.text("ADDRESS", 13, 0, SwarmNetworkResource::address),
            Column.number("BACKENDS", 8, 0, SwarmNetworkResource::backends, row -> row.backends()),
            Column.wide("ALSO CALLED", 11, 1, row -> Cell.of(aliases(row)))),
        network.services(),
        row -> Ref.of(row.service()));
  }

  public static Table<TaskInNetwork> tasks(NetworkHealth network) {
    return Table.of(
        List.of(
            Column.text("TASK", 10, 0, (TaskInNetwork row) -> Cell.of(row.task().name())),
            Column.text("ADDRESS", 13, 0, row -> Cell.of(row.addresses())),
            Column.text("NODE", 8, 0, row -> TaskResource.node(row.task())),
            Column.wide("STATE", 9, 0, row -> TaskResource.state(row.task()))),
        network.tasks(),
        row -> Ref.of(row.task()));
  }

  private static Cell note(NetworkHealth row, DashRows dashRows) {
    var problems = dashRows.problems(row.network());
    return problems.isEmpty()
        ? Cell.dim(String.join(" ", row.options()))
        : new Cell(String.join("; ", problems), Style.WARN);
  }

  private static String aliases(ServiceInNetwork row) {
    return String.join(" ", row.names().subList(1, row.names().size()));
  }

  private static Cell address(ServiceInNetwork row) {
    return row.address().isEmpty() ? Cell.dim("its tasks'") : Cell.of(row.address());
  }

  private static Cell backends(ServiceInNetwork row) {
    return new Cell(
        row.backends() + "/" + row.service().desired(),
        row.backends() == 0 && row.service().desired() > 0
            ? Style.BAD
            : row.backends() < row.service().desired() ? Style.WARN : Style.PLAIN);
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    dashRows.network(ref.id()).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, NetworkHealth row, Describe text) {
    var network = row.network();
    text.add("Name", network.name());
    text.add("ID", network.id());
    text.add("Subnet", row.subnets());
    text.add("Options", String.join(", ", row.options()));
    text.add("VXLAN id", String.valueOf(network.vxlanId()));
    text.labels("Labels", network.labels());
    text.add("Created", dashRows.age(network.createdAt()) + " ago");
    dashRows.problems(network).forEach(problem -> text.add("Problem", problem));
    text.line("");
    text.line("Nodes, and where each resolves names: " + network.members().size());
    for (var member : network.members().entrySet()) {
      var node = dashRows.swarm().objects().nodeName(member.getKey());
      text.line("  %-16s %s".formatted(node, String.join(" ", member.getValue().legs())));
    }
    text.line("");
    text.line("Services: " + row.services().size());
    for (var it : row.services()) {
      text.line("  %-16s %-16s %s".formatted(it.service().name(), it.address(), aliases(it)));
    }
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    dashRows.network(ref.id()).ifPresent(row -> text.lines(dashRows.problems(row.network())));
  }

  private static ProposedAction remove(Selection chosen) {
    return chosen.removal(
        List.of("no service and no task is in it"), List.of("network rm " + chosen.list()));
  }

  /// Names a service or task that uses one of the networks, or returns an empty text.
  private static String used(Selection chosen) {
    return chosen.targets().stream()
        .flatMap(ref -> chosen.dashRows().network(ref.id()).stream())
        .flatMap(row ->
            Stream.concat(
                row.services().stream().map(each -> each.service().name()),
                row.tasks().stream().map(each -> each.task().name())))
        .findFirst()
        .map(name -> "in use by " + name)
        .orElse("");
  }
}
