package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.base.text.ShellWords;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.protocol.NodeUsage;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request.Rehearse;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.tui.lists.TroubleTable;

/// The nodes: their columns, keys and actions.
public final class NodeResource implements Resource {
  private static final int SPARK = 8;
  private static final double FULL = 100;

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return Optional.of(dashRows.swarm().objects().nodeName(ref.id()));
  }

  /// Returns the node's host name, or its id if that name is not unique.
  @Override
  public String name(DashRows dashRows, Ref ref) {
    var name = dashRows.swarm().objects().node(ref.id()).map(Node::hostname).orElse(ref.id());
    long same = dashRows.nodes().stream().filter(row -> row.node().hostname().equals(name)).count();
    return same == 1 ? name : ref.id();
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return Optional.of(ResourcePage.NODE.of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.WHY);
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        MenuAction.of(
                'd',
                "drain: its tasks move elsewhere",
                it -> hasDataToMove(it) ? moveAndDrain(it) : drain(it))
            .refusedIf(all(Availability.DRAIN), "is drained"),
        MenuAction.of('s', "drain, and stop the services of its volumes", NodeResource::drain)
            .when(NodeResource::hasDataToMove)
            .refusedIf(all(Availability.DRAIN), "is drained"),
        MenuAction.of('p', "pause: no new tasks", NodeResource::pause)
            .refusedIf(all(Availability.PAUSE), "is paused"),
        MenuAction.of('a', "activate: tasks again", NodeResource::activate)
            .refusedIf(all(Availability.ACTIVE), "is active"),
        MenuAction.of('m', "promote to manager", NodeResource::promote)
            .refusedIf(all(NodeRole.MANAGER), "is a manager"),
        MenuAction.of('w', "demote to worker", NodeResource::demote)
            .refusedIf(all(NodeRole.WORKER), "is a worker"),
        MenuAction.of('l', "add a label ...", NodeResource::label)
            .asking(MenuField.of("label key=value").completedAfter("node update {} --label-add ")),
        MenuAction.of('b', "reboot its host, and keep services running", NodeResource::reboot)
            .refusedBy(SwarmResource::refusalInDemo),
        MenuAction.of('x', "exchange its host for a new one ...", NodeResource::replace)
            .when(Selection::isOne)
            .refusedBy(SwarmResource::refusalInDemo)
            .asking(MenuField.of("the new host, as USER@HOST").completedAfter("bootstrap add ")),
        MenuAction.of('r', "remove from the swarm", NodeResource::remove));
  }

  public static Table<NodeHealth> of(DashRows dashRows) {
    return Table.of(columns(dashRows), dashRows.nodes(), Ref::of)
        .labelled(row -> row.node().spec().labels());
  }

  /// Returns the table with only the columns that fit beside the applications.
  public static Table<NodeHealth> brief(DashRows dashRows) {
    var columns = new ArrayList<>(columns(dashRows).subList(0, 6));
    columns.set(0, Column.text("NAME", 4, 0, row -> Cell.of(row.name())));
    columns.set(3, Column.number("TASKS", 5, 4, NodeResource::tasks, row -> row.running()));
    return Table.of(columns, dashRows.nodes(), Ref::of).labelled(row -> row.node().spec().labels());
  }

  private static List<Column<NodeHealth>> columns(DashRows dashRows) {
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.text("ROLE", 7, 1, row -> role(row.role())),
        Column.text("STATE", 7, 0, row -> new Cell(row.word(), Style.of(row.tone()))),
        Column.number("TASKS", 5, 0, NodeResource::tasks, row -> row.running()),
        Column.amount("CPU", 4, 1, row -> cpu(row, dashRows), Amounts::percent),
        Column.amount("MEM", 4, 1, row -> memory(row, dashRows), Amounts::percent),
        Column.text("LOAD", 8, 4, row -> Cell.dim(spark(row, dashRows))),
        Column.number("CPUS", 4, 4, NodeResource::cpus, NodeResource::nanoCpus),
        Column.number("MEMORY", 7, 4, NodeResource::size, NodeResource::memoryBytes),
        Column.text("ADDRESS", 10, 2, row -> Cell.of(row.node().status().addr())),
        Column.text("ENGINE", 8, 5, row -> Cell.dim(engine(row))),
        Column.wide("NOTE", 10, 3, NodeResource::note));
  }

  static Cell role(String role) {
    return switch (role) {
      case "leader" -> new Cell(role, Style.STRONG);
      case "worker" -> Cell.dim(role);
      default -> Cell.of(role);
    };
  }

  private static Cell tasks(NodeHealth row) {
    return row.others() == 0
        ? Cell.of(row.running())
        : new Cell(row.running() + "+" + row.others(), Style.WARN);
  }

  private static Optional<NodeUsage> usage(NodeHealth row, DashRows dashRows) {
    return dashRows.swarm().usage().node(row.node().id());
  }

  private static double cpu(NodeHealth row, DashRows dashRows) {
    return usage(row, dashRows).map(NodeUsage::cpuPercent).orElse(-1.0);
  }

  /// Used memory in per cent; negative if unknown.
  private static double memory(NodeHealth row, DashRows dashRows) {
    return usage(row, dashRows)
        .filter(usage -> usage.memoryTotalBytes() > 0 && usage.memoryBytes() > 0)
        .map(usage -> 100.0 * usage.memoryBytes() / usage.memoryTotalBytes())
        .orElse(-1.0);
  }

  private static String spark(NodeHealth row, DashRows dashRows) {
    var history = dashRows.swarm().usage().history(row.node().id()).cpu();
    return Amounts.spark(
        history.subList(Math.max(0, history.size() - SPARK), history.size()), FULL);
  }

  private static Cell cpus(NodeHealth row) {
    return Cell.dim(String.valueOf(Math.round(nanoCpus(row) / 1e9)));
  }

  private static double nanoCpus(NodeHealth row) {
    return row.node().description().resources().nanoCpus();
  }

  private static Cell size(NodeHealth row) {
    return Cell.dim(Amounts.bytes(row.node().description().resources().memoryBytes()));
  }

  private static double memoryBytes(NodeHealth row) {
    return row.node().description().resources().memoryBytes();
  }

  private static String engine(NodeHealth row) {
    return row.node().description().engine().engineVersion();
  }

  /// Shows the node's problem, or the user's labels if it has none.
  private static Cell note(NodeHealth row) {
    if (!row.reason().isEmpty()) {
      return new Cell(row.reason(), row.isReady() ? Style.WARN : Style.BAD);
    }
    return Cell.dim(
        row.node().spec().labels().entrySet().stream()
            .filter(label -> !label.getKey().startsWith("skep."))
            .map(label -> label.getKey() + "=" + label.getValue())
            .collect(Collectors.joining(" ")));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    dashRows.swarm().objects().node(ref.id()).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, Node node, Describe text) {
    var row = dashRows.health().node(node.id());
    text.add("Name", node.name());
    text.add("ID", node.id());
    text.add("Role", row.map(NodeHealth::role).orElse(""));
    text.add("State", row.map(NodeHealth::word).orElse(""));
    text.add("Message", node.status().message());
    text.add("Availability", node.spec().availability().wire());
    text.add("Address", node.status().addr());
    for (var manager : node.managerStatus().stream().toList()) {
      text.add("Manager", manager.addr());
      text.add("Raft", manager.raftAddr() + " as " + manager.raftId());
      text.add("Obstacle", manager.message());
    }
    var description = node.description();
    text.add("Engine", description.engine().engineVersion());
    text.add("skep", description.skepVersion().orElse(""));
    text.add("Platform", description.platform().os() + "/" + description.platform().architecture());
    text.add("CPUs", String.valueOf(description.resources().nanoCpus() / 1_000_000_000));
    text.add("Memory", Amounts.bytes(description.resources().memoryBytes()));
    text.labels("Labels", node.spec().labels());
    text.labels("Engine labels", description.engine().labels());
    for (var volume : dashRows.swarm().data().volumes()) {
      volume
          .copyOn(node.id())
          .ifPresent(copy -> text.add("Volume", volume.name() + ", " + copy.role().wire()));
    }
    text.add("In the swarm", "for " + dashRows.age(node.createdAt()));
    text.tasks(dashRows.health().tasksOnNode(node.id()));
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    var node = dashRows.swarm().objects().node(ref.id());
    node.ifPresent(it -> text.add("State", NodeHealth.stateWord(it)));
    node.ifPresent(it -> text.add("Reason", it.status().message()));
    node.flatMap(Node::managerStatus).ifPresent(it -> text.add("No vote because", it.message()));
    var name = dashRows.swarm().objects().nodeName(ref.id());
    for (var problem : dashRows.problemList()) {
      if (TroubleTable.ref(problem).equals(ref)
          || (problem.subject() == Problem.Subject.MANAGER && problem.name().equals(name))) {
        text.add("Problem", problem.text());
        text.add("Fix", problem.fix());
      }
    }
  }

  private static Predicate<Selection> all(NodeRole role) {
    return it -> it.nodes().stream().allMatch(row -> row.node().spec().role() == role);
  }

  private static Predicate<Selection> all(Availability wanted) {
    return it -> it.nodes().stream().allMatch(row -> row.node().spec().availability() == wanted);
  }

  /// Whether volumes hold tasks on these nodes, while another node could take them.
  private static boolean hasDataToMove(Selection chosen) {
    var dashRows = chosen.dashRows();
    return chosen.nodes().stream().anyMatch(row -> !dashRows.dataOn(row).heldTasks().isEmpty())
        && dashRows.nodes().stream()
            .anyMatch(row -> row.isReady() && !chosen.targets().contains(Ref.of(row)));
  }

  private static ProposedAction drain(Selection chosen) {
    var effects = NodeEffects.drain(chosen);
    return chosen
        .oneByOne("drain", effects, "node update --availability drain")
        .previewing(new Rehearse(chosen.targets().stream().map(Ref::id).toList(), true));
  }

  private static ProposedAction moveAndDrain(Selection chosen) {
    var effects = new ArrayList<String>();
    var services = chosen.dashRows().services().stream().map(ServiceHealth::service).toList();
    for (var data : chosen.nodes().stream().map(chosen.dashRows()::dataOn).toList()) {
      effects.addAll(data.jobEffects(services));
      if (!data.heldTasks().isEmpty()) {
        effects.add(
            "volume %s moves to another node, and %s stops until its last changes are copied"
                .formatted(
                    String.join(", ", data.holdingVolumes()), String.join(", ", data.heldTasks())));
      }
    }
    effects.add("then the other tasks move");
    return plain(
            "move the volumes of %s, and drain it".formatted(chosen.list()),
            effects,
            List.of("node drain --move-volumes " + chosen.list()))
        .watched();
  }

  private static ProposedAction pause(Selection chosen) {
    var effects = NodeEffects.pause(chosen);
    return chosen.oneByOne("pause", effects, "node update --availability pause");
  }

  private static ProposedAction activate(Selection chosen) {
    var effects = List.of("new tasks may come; running ones elsewhere stay where they are");
    return chosen.oneByOne("activate", effects, "node update --availability active");
  }

  private static ProposedAction promote(Selection chosen) {
    return chosen.together("promote", NodeEffects.promote(chosen), "node promote");
  }

  private static ProposedAction demote(Selection chosen) {
    return chosen.together("demote", NodeEffects.demote(chosen), "node demote");
  }

  private static ProposedAction label(Selection chosen) {
    require(chosen.typed().matches("[^=].*"), "the key is missing; type key=value");
    return plain(
        "label " + chosen.list() + " with " + chosen.typed(),
        List.of("services with a constraint on it may move"),
        chosen.each("node update --label-add " + ShellWords.quoted(chosen.typed())));
  }

  private static ProposedAction remove(Selection chosen) {
    var commands = new ArrayList<String>();
    for (var row : chosen.nodes()) {
      boolean isDown = row.node().status().state() == NodeState.DOWN;
      var name = Resource.nameOf(chosen.dashRows(), Ref.of(row));
      commands.add("node rm " + (isDown ? "" : "--force ") + name);
    }
    return chosen.removal(NodeEffects.remove(chosen), commands);
  }

  private static ProposedAction replace(Selection chosen) {
    require(!chosen.typed().contains(" "), "one host takes its place; type one USER@HOST");
    return SwarmResource.planned(
        "replace %s with %s".formatted(chosen.list(), chosen.typed()),
        "the new host takes its role and labels, and %s leaves the swarm".formatted(chosen.list()),
        "bootstrap replace %s %s".formatted(chosen.list(), SwarmResource.hosts(chosen.typed())));
  }

  private static ProposedAction reboot(Selection chosen) {
    return SwarmResource.planned(
        "reboot " + chosen.list(),
        "tasks that can move leave first; a service with data there stops meanwhile",
        "bootstrap reboot " + chosen.list());
  }
}
