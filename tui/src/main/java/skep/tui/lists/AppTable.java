package skep.tui.lists;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.health.NaturalOrder;
import skep.health.PlotUnit;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.Tone;
import skep.health.VolumeText;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.ReleaseText;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsPoint;
import skep.protocol.model.SeriesKind;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The applications, now or in a past minute: each project with its services below it, then the
/// services of no project.
public final class AppTable {
  private static final Cell NONE = Cell.of("");

  private final DashRows dashRows;
  private Optional<List<String>> broken = Optional.empty();

  private AppTable(DashRows dashRows) {
    this.dashRows = dashRows;
  }

  /// A project or a service.
  ///
  /// @param stack of a project, its name
  /// @param live its services as they are now; empty in the past
  public record AppRow(
      SeriesKind kind,
      String name,
      String stack,
      long running,
      long wanted,
      Cell state,
      String image,
      List<ServiceHealth> live) {
    public boolean isProject() {
      return kind == SeriesKind.STACK;
    }
  }

  public static Table<AppRow> of(DashRows dashRows) {
    return of(dashRows, _ -> true);
  }

  public static Table<AppRow> ofStack(DashRows dashRows, String stack) {
    return of(dashRows, row -> !row.isProject() && row.stack().equals(stack));
  }

  public static Table<AppRow> of(DashRows dashRows, Predicate<AppRow> isWanted) {
    var table = new AppTable(dashRows);
    var rows = table.rows().stream().filter(isWanted).toList();
    return Table.of(table.columns(rows.stream().anyMatch(AppRow::isProject)), rows, table::ref)
        .labelled(AppTable::labels)
        .whenEmpty(dashRows.whenEmpty());
  }

  private Ref ref(AppRow row) {
    if (row.isProject()) {
      return Ref.stack(row.name());
    }
    return row.live().isEmpty()
        ? dashRows.current(Ref.service(row.name()))
        : Ref.of(row.live().getFirst());
  }

  private static SortedMap<String, String> labels(AppRow row) {
    return row.isProject() || row.live().isEmpty()
        ? Collections.emptySortedMap()
        : row.live().getFirst().service().spec().labels();
  }

  private List<AppRow> rows() {
    var services =
        dashRows.time().isPast()
            ? dashRows.time().state().stream()
                .flatMap(minute -> minute.services().stream())
                .sorted(Comparator.comparing(PastService::name, NaturalOrder.ORDER))
                .map(AppTable::row)
            : dashRows.services().stream().map(AppTable::row);
    var stacks = new TreeMap<String, List<AppRow>>(NaturalOrder.ORDER);
    services.forEach(row -> stacks.computeIfAbsent(row.stack(), _ -> new ArrayList<>()).add(row));
    var loose = stacks.getOrDefault("", List.of());
    stacks.remove("");
    var rows = new ArrayList<AppRow>();
    stacks.forEach((name, members) -> {
      rows.add(project(name, members));
      rows.addAll(members);
    });
    rows.addAll(loose);
    return rows;
  }

  private static AppRow row(ServiceHealth service) {
    return new AppRow(
        SeriesKind.SERVICE,
        service.name(),
        service.service().stack(),
        service.running(),
        service.desired(),
        new Cell(service.word(), Style.of(service.tone())),
        SharedCells.image(service),
        List.of(service));
  }

  private static AppRow row(PastService service) {
    var state =
        Arrays.stream(ServiceState.values())
            .filter(known -> known.name().equals(service.state()))
            .map(known -> new Cell(known.word(), Style.of(known.tone())))
            .findFirst()
            .orElse(Cell.of(service.state().toLowerCase(Locale.ROOT)));
    return new AppRow(
        SeriesKind.SERVICE,
        service.name(),
        service.stack(),
        service.running(),
        service.wanted(),
        state,
        service.image(),
        List.of());
  }

  /// It has the state of its worst service. Jobs that have ended do not count as replicas.
  private static AppRow project(String name, List<AppRow> members) {
    var order = List.of(Style.GOOD, Style.WARN, Style.BAD);
    var active = members.stream().filter(row -> row.state().style() != Style.DIM).toList();
    return new AppRow(
        SeriesKind.STACK,
        name,
        name,
        active.stream().mapToLong(AppRow::running).sum(),
        active.stream().mapToLong(AppRow::wanted).sum(),
        Collections.max(members, Comparator.comparingInt(row -> order.indexOf(row.state().style())))
            .state(),
        "",
        members.stream().flatMap(row -> row.live().stream()).toList());
  }

  private List<Column<AppRow>> columns(boolean isTree) {
    var columns = new ArrayList<Column<AppRow>>();
    columns.add(
        Column.text("NAME", 8, 0, (AppRow row) -> name(row, isTree))
            .sortedBy(Comparator.comparing(AppRow::name, NaturalOrder.ORDER)));
    columns.add(Column.number("READY", 5, 0, AppTable::replicas, row -> (double) row.running()));
    columns.add(Column.text("STATE", 8, 0, this::state));
    columns.add(Column.text("RELEASE", 7, 3, this::release));
    boolean hasRequests =
        (!dashRows.time().isPast() && !dashRows.swarm().routes().isEmpty())
            || dashRows
                .time()
                .numbers(SeriesKind.SWARM, "")
                .flatMap(StatsPoint::requests)
                .isPresent();
    if (hasRequests || (!dashRows.time().isPast() && !dashRows.swarm().ports().isEmpty())) {
      columns.add(
          Column.number(
              "TRAFFIC",
              7,
              1,
              row ->
                  figures(row)
                      .traffic()
                      .map(rate -> Cell.of(Amounts.rate(rate) + "/s"))
                      .orElse(NONE),
              row -> figures(row).traffic().orElse(-1.0)));
    }
    if (hasRequests) {
      columns.add(
          Column.number(
              "ERRORS",
              6,
              0,
              row -> figures(row).errorPercent().map(Amounts::errorShare).orElse(NONE),
              row -> figures(row).errorPercent().orElse(-1.0)));
      columns.add(
          Column.number(
              "P95",
              5,
              4,
              row ->
                  figures(row)
                      .p95Millis()
                      .map(ms -> Cell.of(PlotUnit.MILLISECONDS.format(ms)))
                      .orElse(NONE),
              row -> figures(row).p95Millis().orElse(-1.0)));
    }
    columns.add(
        dashRows.time().isPast()
            ? Column.wide("USAGE", 18, 0, this::usage)
            : Column.wide("ADDRESS/DATA", 22, 0, this::note));
    return columns;
  }

  private static Cell name(AppRow row, boolean isTree) {
    return row.isProject()
        ? new Cell(row.name(), Style.STRONG)
        : Cell.of(isTree && !row.stack().isEmpty() ? "  " + row.name() : row.name());
  }

  private static Cell replicas(AppRow row) {
    boolean isCalm = row.running() == row.wanted() && row.state().style() != Style.DIM;
    return new Cell(row.running() + "/" + row.wanted(), isCalm ? Style.PLAIN : row.state().style());
  }

  /// Tasks that run are not green while their route or their data has a problem.
  private Cell state(AppRow row) {
    if (row.state().style() != Style.GOOD) {
      return row.state();
    }
    var names =
        dashRows.time().isPast()
            ? dashRows.time().state().stream()
                .flatMap(minute -> minute.services().stream())
                .filter(one -> (row.isProject() ? one.stack() : one.name()).equals(row.name()))
                .map(PastService::name)
                .toList()
            : row.live().stream().map(ServiceHealth::name).toList();
    return names.stream().anyMatch(broken()::contains)
        ? new Cell("PROBLEM", Style.BAD)
        : row.state();
  }

  /// Names of the services that an error affects. Computed once, and only for rows that are drawn.
  private List<String> broken() {
    if (broken.isEmpty()) {
      broken =
          Optional.of(
              dashRows.problemList().stream()
                  .filter(problem -> problem.isError())
                  .flatMap(problem -> problem.services().stream())
                  .toList());
    }
    return broken.get();
  }

  /// Of a project its commit or revision, of a service its image without the registry.
  private Cell release(AppRow row) {
    if (!row.isProject()) {
      return Cell.dim(row.image().replaceAll("\\S*/", ""));
    }
    var time = dashRows.time().shown().map(minute -> minute.plusSeconds(60));
    var revisions = dashRows.time().data().revisions().getOrDefault(row.name(), List.of());
    var made =
        revisions.stream().filter(it -> time.filter(it.createdAt()::isAfter).isEmpty()).toList();
    return made.isEmpty() ? NONE : release(RevisionInfo.lastJudged(made), revisions);
  }

  /// A release that has not succeeded has its verdict in place of its age, and the name of the
  /// revision that serves instead.
  private Cell release(RevisionInfo revision, List<RevisionInfo> all) {
    var serving = all.reversed().stream().filter(it -> !it.serving().isEmpty()).findFirst();
    var named =
        dashRows.time().isPast() || revision.hasSucceeded() ? revision : serving.orElse(revision);
    // The past shows no verdict, so it names the commit that ran after a release was taken back.
    var commit =
        dashRows.time().isPast() && named.source().isRollback()
            ? named.source().shortCommit()
            : ReleaseText.of(named, all, dashRows.now()).commit();
    var name = commit.isEmpty() ? "no. " + named.number() : commit;
    if (dashRows.time().isPast()) {
      return Cell.of(name);
    }
    var next = named.equals(revision) ? ", " : ", next ";
    var verdict =
        revision.deployment().map(Deployment::verdict).orElse(DeploymentVerdict.SUCCEEDED);
    return switch (verdict) {
      case SUCCEEDED -> Cell.of(name + ", " + dashRows.age(revision.createdAt()) + " ago");
      case RUNNING -> {
        boolean isCanary = revision.deployment().filter(Deployment::isInCanary).isPresent();
        yield new Cell(
            name + (isCanary ? ", canary" : next + "deploying"), SharedCells.style(verdict));
      }
      case FAILED, ROLLED_BACK, REPLACED ->
          new Cell(name + next + verdict.wire().replace('-', ' '), SharedCells.style(verdict));
    };
  }

  private Figures figures(AppRow row) {
    return new Figures(dashRows, row.kind(), row.name(), row.live());
  }

  private Cell usage(AppRow row) {
    var point = figures(row).recorded();
    long kills = point.flatMap(StatsPoint::memoryKills).orElse(0L);
    long restarts = point.flatMap(StatsPoint::restarts).orElse(0L);
    var parts = new ArrayList<String>();
    if (kills > 0) {
      parts.add(kills + " OOM-killed");
    } else if (restarts > 0) {
      parts.add(restarts + " failed");
    }
    var limit = point.flatMap(StatsPoint::memoryLimitBytes).map(all -> " of " + Amounts.bytes(all));
    point
        .flatMap(StatsPoint::memoryBytes)
        .ifPresent(bytes -> parts.add("memory " + Amounts.bytes(bytes) + limit.orElse("")));
    point
        .flatMap(StatsPoint::cpuPercent)
        .ifPresent(cpu -> parts.add("CPU " + Math.round(cpu) + "%"));
    return new Cell(String.join(", ", parts), kills + restarts > 0 ? Style.BAD : Style.DIM);
  }

  /// Causes are in the list of problems, so they do not displace the address here.
  private Cell note(AppRow row) {
    var urls = urls(row.live());
    var address = urls.isEmpty() ? "" : urls.getFirst();
    address += urls.size() > 1 ? " +" + (urls.size() - 1) : "";
    boolean isInMaintenance = ServiceFacts.isInMaintenance(dashRows, row.live());
    address = isInMaintenance ? "maintenance: " + address : address;
    if (row.isProject()) {
      return new Cell(address, isInMaintenance ? Style.WARN : Style.ACCENT);
    }
    var service = row.live().getFirst();
    var progress = SharedCells.progress(service);
    if (progress.isPresent()) {
      return new Cell(progress.get(), Style.WARN);
    }
    // The project's row has its only URL.
    boolean isAbove =
        !row.stack().isEmpty() && urls(dashRows.servicesOfStack(row.stack())).size() < 2;
    var data = data(service);
    var text =
        List.of(isAbove ? "" : address, service.ports(), data.text(), nextRun(service)).stream()
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("  "));
    return new Cell(text, data.style());
  }

  private String nextRun(ServiceHealth service) {
    return service
        .service()
        .scheduleStatus()
        .map(status ->
            status
                .nextRun()
                .map(time -> "next run " + dashRows.relative(time))
                .orElse("schedule stopped"))
        .orElse("");
  }

  private List<String> urls(List<ServiceHealth> services) {
    return services.stream().flatMap(one -> ServiceFacts.urls(dashRows, one).stream()).toList();
  }

  /// Where the data is and how it is protected; of several volumes, the worst off.
  private Cell data(ServiceHealth service) {
    return dashRows.swarm().data().volumesOf(service.name()).stream()
        .filter(volume -> volume.type() != VolumeType.SCRATCH)
        .max(
            Comparator.comparing((VolumeInfo volume) -> data(volume).style() == Style.BAD)
                .thenComparing(volume -> data(volume).style() == Style.WARN)
                .thenComparing(volume -> volume.backup().isEmpty()))
        .map(this::data)
        .orElse(NONE);
  }

  private Cell data(VolumeInfo volume) {
    var tone = VolumeText.tone(volume);
    var parts = new ArrayList<Cell>();
    if (tone != Tone.GOOD) {
      parts.add(new Cell(VolumeText.shownState(volume), Style.of(tone)));
    }
    if (volume.standby().isPresent()) {
      var standby = SharedCells.standby(volume, dashRows);
      parts.add(new Cell(VolumeText.standbyAge(volume, dashRows.now()), standby.style()));
    }
    var backup = SharedCells.backup(volume, dashRows);
    parts.add(new Cell(VolumeText.backupAge(volume, dashRows.now()), backup.style()));
    // Last, because a narrow column cuts the end.
    parts.add(Cell.of("data " + VolumeText.location(volume)));
    boolean isWarning = parts.stream().anyMatch(part -> part.style() == Style.WARN);
    return new Cell(
        parts.stream().map(Cell::text).collect(Collectors.joining(", ")),
        tone == Tone.BAD ? Style.BAD : isWarning ? Style.WARN : Style.PLAIN);
  }
}
