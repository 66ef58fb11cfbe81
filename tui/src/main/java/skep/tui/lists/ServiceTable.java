package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.CauseText;
import skep.view.ScheduleText;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.TaskHealth;
import skep.watch.SwarmUsage.LoadHistory;

/// The list of services.
public final class ServiceTable {
  private static final String TRAFFIC = "TRAFFIC";
  private static final int BAR = 6;
  private static final int SAMPLES = 8;
  private static final double CORE = 100;

  private ServiceTable() {}

  public static Table<ServiceHealth> of(DashRows sight, List<ServiceHealth> rows) {
    var columns = new ArrayList<>(columns(sight));
    if (sight.swarm().ports().isEmpty() && sight.swarm().routes().isEmpty()) {
      columns.removeIf(column -> column.title().equals(TRAFFIC));
    }
    return Table.of(columns, rows, Ref::of).labelled(row -> row.service().spec().labels());
  }

  private static List<Column<ServiceHealth>> columns(DashRows sight) {
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.number("READY", 5, 0, ServiceTable::replicas, row -> (double) row.running()),
        Column.text("STATE", 8, 0, row -> new Cell(row.word(), Style.of(row.tone()))),
        Column.text("IMAGE", 10, 2, row -> Cell.of(image(row))),
        Column.number(
            TRAFFIC,
            7,
            2,
            row ->
                ServiceFacts.traffic(sight, row)
                    .map(rate -> Cell.of(Amounts.rate(rate) + "/s"))
                    .orElse(Cell.dim("-")),
            row -> ServiceFacts.traffic(sight, row).orElse(-1.0)),
        Column.number(
            "CPU",
            4,
            3,
            row -> last(load(row, sight).cpu(), cpu -> Math.round(cpu) + "%"),
            row -> newest(load(row, sight).cpu())),
        Column.number(
            "MEM",
            5,
            3,
            row -> last(load(row, sight).memory(), bytes -> Amounts.bytes(bytes.longValue())),
            row -> newest(load(row, sight).memory())),
        Column.text("LOAD", SAMPLES, 4, row -> Cell.dim(spark(load(row, sight).cpu()))),
        Column.text("MODE", 10, 5, row -> Cell.dim(mode(row))),
        Column.wide("PORTS/NOTE", 18, 1, row -> note(row, sight)));
  }

  private static LoadHistory load(ServiceHealth row, DashRows sight) {
    return sight.swarm().usage().history(row.service().id());
  }

  private static double newest(List<Double> samples) {
    return samples.isEmpty() ? 0 : samples.getLast();
  }

  private static Cell last(List<Double> samples, Function<Double, String> text) {
    return samples.isEmpty() ? Cell.dim("-") : Cell.of(text.apply(samples.getLast()));
  }

  /// The last samples; a full column is a core, or the most that was used if that is more.
  private static String spark(List<Double> cpu) {
    double most = cpu.stream().mapToDouble(value -> value).max().orElse(0);
    return Amounts.spark(
        cpu.subList(Math.max(0, cpu.size() - SAMPLES), cpu.size()), Math.max(CORE, most));
  }

  private static Cell replicas(ServiceHealth row) {
    var text = row.running() + "/" + row.desired();
    return new Cell(text, row.running() == row.desired() ? Style.PLAIN : Style.of(row.tone()));
  }

  private static String addresses(ServiceHealth row, DashRows sight) {
    return Stream.concat(ServiceFacts.urls(sight, row).stream(), Stream.of(row.ports()))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining(", "));
  }

  private static String mode(ServiceHealth row) {
    var mode = row.service().spec().mode();
    return mode.isJob() ? "job" : mode.isReplicated() ? "replicated" : "global";
  }

  /// How far its update is; empty without one.
  static Optional<String> progress(ServiceHealth row) {
    var bar = Amounts.bar(row.updated(), row.desired(), BAR);
    return row.state() == ServiceState.UPDATING || row.state() == ServiceState.PAUSED
        ? Optional.of("%s %d of %d new".formatted(bar, row.updated(), row.desired()))
        : Optional.empty();
  }

  /// Why it is not as it should be comes first.
  private static Cell note(ServiceHealth row, DashRows sight) {
    var nodes = sight.swarm().objects().nodes().values();
    var cause = CauseText.behindLink(row, nodes).orElseGet(() -> CauseText.of(row));
    var progress = progress(row);
    if (progress.isPresent()) {
      return new Cell(progress.get() + (cause.isEmpty() ? "" : " " + cause), Style.WARN);
    }
    var calm =
        row.service()
            .scheduleStatus()
            .map(ScheduleText::summary)
            .orElseGet(() -> addresses(row, sight));
    return cause.isEmpty() ? Cell.of(calm) : new Cell(cause, Style.of(row.tone()));
  }

  /// Names the old image too while only tasks of that one run, as after a failed update.
  static String image(ServiceHealth row) {
    var running =
        row.tasks().stream()
            .filter(TaskHealth::isRunning)
            .map(task -> ServiceHealth.image(task.task().spec().containerSpec().image()))
            .toList();
    boolean isOld =
        row.service().rollout().isPaused() && !running.isEmpty() && !running.contains(row.image());
    return isOld ? running.getFirst() + ", not " + row.image() : row.image();
  }
}
