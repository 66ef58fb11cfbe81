package skep.tui.resources;

import static skep.tui.resources.ProposedAction.plain;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import skep.health.OomText;
import skep.health.ServiceHealth;
import skep.health.SwarmObjects;
import skep.health.TaskHealth;
import skep.health.problems.SwarmUsage.TaskLoad;
import skep.model.Task;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.SharedCells;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The tasks: their columns and keys. A task's menu is that of its service.
public final class TaskResource implements Resource {

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return dashRows.swarm().objects().task(ref.id()).map(dashRows.swarm().objects()::taskName);
  }

  @Override
  public String name(DashRows dashRows, Ref ref) {
    return ref.id();
  }

  @Override
  public Optional<Ref> subject(DashRows dashRows, Ref ref) {
    return dashRows.swarm().objects().task(ref.id()).map(task -> Ref.service(task.serviceId()));
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return Optional.of(ResourcePage.LOGS.of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.SHELL, Inspect.WHY);
  }

  /// @param isAll whether to include tasks that have been replaced
  public static Table<TaskHealth> of(DashRows dashRows, List<TaskHealth> rows, boolean isAll) {
    var shown = isAll ? rows : current(rows);
    var swarm = dashRows.swarm().objects();
    return Table.of(columns(dashRows), shown, Ref::of).labelled(row -> labels(row, swarm));
  }

  /// Copies the list, which may have thousands of rows, only if it contains replaced tasks. A
  /// stream would take several times as long as the loop to find that out.
  private static List<TaskHealth> current(List<TaskHealth> rows) {
    for (var row : rows) {
      if (!row.isCurrent()) {
        return rows.stream().filter(TaskHealth::isCurrent).toList();
      }
    }
    return rows;
  }

  /// Tasks of a service that is updated, in half the width.
  ///
  /// @param isOld whether to list the tasks from before the update instead of the new ones
  public static Table<TaskHealth> ofRollout(DashRows dashRows, Ref service, boolean isOld) {
    var rows =
        dashRows.health().tasksOfService(service.id()).stream()
            .filter(row -> !row.task().state().isTerminal() || (row.isCurrent() && row.isFailed()))
            .filter(row -> isOutdated(dashRows.swarm().objects(), row) == isOld)
            .toList();
    return Table.of(
        List.of(
            Column.text("NAME", 10, 0, (TaskHealth row) -> Cell.of(row.name()))
                .sortedBy(TaskHealth.BY_NAME),
            Column.text("NODE", 8, 0, TaskResource::node),
            Column.text("STATE", 9, 0, TaskResource::state),
            Column.wide("NOTE", 10, 2, TaskResource::note)),
        rows,
        Ref::of);
  }

  private static boolean isOutdated(SwarmObjects swarm, TaskHealth row) {
    return swarm
        .service(row.task().serviceId())
        .filter(service -> service.isOutdated(row.task(), swarm::node))
        .isPresent();
  }

  private static List<Column<TaskHealth>> columns(DashRows dashRows) {
    Comparator<TaskHealth> byAge =
        Comparator.comparing((TaskHealth row) -> row.task().status().timestamp()).reversed();
    return List.of(
        Column.text("NAME", 10, 0, (TaskHealth row) -> nameCell(row, dashRows))
            .sortedBy(TaskHealth.BY_NAME),
        Column.text("NODE", 8, 0, TaskResource::node),
        Column.text("STATE", 9, 0, TaskResource::state),
        Column.text("SINCE", 6, 1, (TaskHealth row) -> since(row, dashRows)).sortedBy(byAge),
        Column.amount("CPU", 4, 2, usage(dashRows, TaskLoad::cpuPercent), SharedCells::cores),
        Column.amount("MEM", 5, 2, usage(dashRows, TaskLoad::memoryBytes), SharedCells::bytes),
        Column.amount("NET", 6, 4, usage(dashRows, TaskLoad::bytesPerSecond), SharedCells::bytes),
        Column.text("IMAGE", 10, 3, TaskResource::image),
        Column.wide("NOTE", 12, 1, TaskResource::note));
  }

  private static Cell nameCell(TaskHealth row, DashRows dashRows) {
    if (!row.isCurrent()) {
      return Cell.dim(" \\_ " + row.name());
    }
    boolean isFresh = dashRows.swarm().isFresh(row.task().id(), dashRows.now());
    return new Cell(row.name(), isFresh ? Style.STRONG : Style.PLAIN);
  }

  static Cell state(TaskHealth row) {
    return new Cell(
        row.mark() + " " + row.word(), row.isCurrent() ? Style.of(row.tone()) : Style.DIM);
  }

  private static Cell since(TaskHealth row, DashRows dashRows) {
    // The status of a lost task is its last report, which may be days older than the loss.
    return Cell.dim(row.isLost() ? "" : dashRows.since(row.task().status().timestamp()));
  }

  private static Cell image(TaskHealth row) {
    return Cell.dim(ServiceHealth.image(row.task().spec().containerSpec().image()));
  }

  static Cell node(TaskHealth row) {
    return Cell.of(row.node().isEmpty() ? "-" : row.node());
  }

  private static ToDoubleFunction<TaskHealth> usage(
      DashRows dashRows, ToDoubleFunction<TaskLoad> part) {
    return row ->
        dashRows.swarm().usage().task(row.task().id()).map(part::applyAsDouble).orElse(-1.0);
  }

  private static Cell note(TaskHealth row) {
    if (!row.download().isEmpty()) {
      return Cell.of(row.download());
    }
    return new Cell(
        OomText.withError(row.task()).replace('\n', ' '),
        row.task().isLive() ? Style.WARN : Style.BAD);
  }

  /// A task has its service's labels.
  private static SortedMap<String, String> labels(TaskHealth row, SwarmObjects swarm) {
    return swarm
        .service(row.task().serviceId())
        .map(service -> service.spec().labels())
        .orElseGet(() -> Collections.unmodifiableSortedMap(new TreeMap<String, String>()));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    dashRows.swarm().objects().task(ref.id()).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, Task task, Describe text) {
    var row = dashRows.health().task(task.id()).orElseThrow();
    text.add("Name", row.name());
    text.add("ID", task.id());
    text.add(
        "State", row.mark() + " " + row.word() + " for " + dashRows.age(task.status().timestamp()));
    text.add("Desired", task.desiredState().wire());
    text.add("Message", task.status().message());
    text.add("Error", OomText.withError(task));
    text.add("Node", task.nodeId().map(dashRows.swarm().objects()::nodeName).orElse("none yet"));
    text.add("Image", task.spec().containerSpec().image());
    var container = task.status().containerStatus();
    container.ifPresent(it -> text.add("Container", it.containerId()));
    container.ifPresent(it -> text.add("Exit code", Describe.positive(it.exitCode())));
    text.add("Attempt", Describe.positive(task.attempt()));
    text.add("Created", dashRows.age(task.createdAt()) + " ago");
    var others =
        dashRows.health().tasksOfService(task.serviceId()).stream()
            .filter(other -> other.isInSlotOf(task) && !other.task().id().equals(task.id()))
            .toList();
    if (!others.isEmpty()) {
      text.line("");
      text.line("Others in this slot");
      others.forEach(other -> text.line("  " + text.brief(other)));
    }
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    for (var task : dashRows.swarm().objects().task(ref.id()).stream().toList()) {
      var all = dashRows.health().tasksOfService(task.serviceId());
      text.whyTasks(all.stream().filter(row -> row.isInSlotOf(task)).toList());
    }
  }

  public static ProposedAction restarted(List<TaskHealth> rows) {
    return plain(
        "restart " + String.join(" ", rows.stream().map(TaskHealth::name).toList()),
        rows.stream()
            .map(row -> row.name() + (row.node().isEmpty() ? "" : " on " + row.node()))
            .map(task -> task + " stops, and a new task takes its place")
            .toList(),
        List.of(
            "service restart --detach "
                + String.join(" ", rows.stream().map(TaskResource::uniqueName).toList())));
  }

  /// A task of a global service is named by its node's id, since names of nodes need not be unique.
  private static String uniqueName(TaskHealth row) {
    var task = row.task();
    return task.number() > 0 ? row.name() : task.serviceName() + "." + task.nodeId().orElse("");
  }
}
