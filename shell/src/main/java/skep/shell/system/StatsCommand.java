package skep.shell.system;

import static skep.shell.command.Command.Option.value;
import static skep.shell.command.ProjectScope.admits;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import skep.base.text.ClosestWord;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.health.Plot;
import skep.health.PlotUnit;
import skep.model.ModelJson;
import skep.protocol.StatsHistory;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.ProjectScope;
import skep.shell.flags.TimeFlag;
import skep.shell.format.Listing;
import skep.shell.names.ShortNames;
import skep.shell.output.OutputFlags;
import skep.shell.terminal.Terminals;
import skep.text.JsonText;

/// `skep stats`: recorded numbers as a table of totals and as plots.
public record StatsCommand(CommandContext context, Arguments arguments) {
  private static final int PLOT_HEIGHT = 7;

  /// One plot.
  private record Curve(
      String title, PlotUnit unit, Function<StatsPoint, Optional<? extends Number>> value) {}

  private static final Curve MEMORY = new Curve("MEMORY", PlotUnit.BYTES, StatsPoint::memoryBytes);
  private static final Curve DISK_FREE =
      new Curve("DISK FREE", PlotUnit.BYTES, StatsPoint::diskFreeBytes);
  private static final List<Curve> CURVES =
      List.of(
          new Curve("CPU", PlotUnit.PERCENT, StatsPoint::cpuPercent),
          MEMORY,
          new Curve("RESTARTS", PlotUnit.COUNT, StatsPoint::restarts),
          new Curve("MEMORY KILLS", PlotUnit.COUNT, StatsPoint::memoryKills),
          new Curve("REQUESTS/S", PlotUnit.RATE, StatsPoint::requestsPerSecond),
          new Curve("ERRORS", PlotUnit.PERCENT, StatsPoint::errorPercent),
          new Curve("LATENCY P95", PlotUnit.MILLISECONDS, StatsPoint::p95Millis),
          DISK_FREE);

  public static Command command() {
    return Command.of("stats", "Show recorded CPU, memory, restarts, requests, errors and latency")
        .takes(Positionals.optional("[STACK|SERVICE|NODE|ROUTE]"))
        .flags(
            OutputFlags.FORMAT,
            value(
                "--since",
                "string",
                "Begin at a time, or a duration ago (default 1h before the end)"),
            value("--until", "string", "End at a time, or a duration ago (default now)"))
        .examples(
            "skep stats --since 12h",
            "skep stats shop_web --since 02:30 --until 03:30",
            "skep stats shop --format json")
        .reads()
        .runs((context, arguments) -> new StatsCommand(context, arguments).run());
  }

  private Exit run() {
    var now = context.pacer().now();
    var zone = context.pacer().zone();
    var begin = arguments.parsed("--since", text -> TimeFlag.parse(text, now, zone));
    var until =
        arguments.parsed("--until", text -> TimeFlag.parseEnd(text, begin, now, zone)).orElse(now);
    var since = begin.orElse(until.minus(Duration.ofHours(1)));
    if (!since.isBefore(until)) {
      throw UserError.usage(
          "the range is empty: %s is not before %s".formatted(local(since), local(until)),
          "give an earlier --since");
    }
    var name = arguments.positionals().stream().findFirst().orElse("");
    var history = read(name, since, until, StatsHistory.MAX_POINTS);
    history.notes().forEach(context::warn);
    if (history.recordedSince().isEmpty()) {
      context.warn("Nothing is recorded yet. Numbers are stored at the end of each minute.");
    } else if (history.recordedSince().get().isAfter(since.plusSeconds(59))) {
      context.warn("The record begins at %s.".formatted(local(history.recordedSince().get())));
    }
    if (history.series().isEmpty() && history.recordedSince().isPresent()) {
      requireKnown(name, since, until);
    }
    if (history.series().isEmpty() && !name.isEmpty()) {
      requirePresent(name);
    }
    show(history, name);
    return Exit.OK;
  }

  private StatsHistory read(String name, Instant since, Instant until, int points) {
    var all = context.get(SystemApi.stats(name, since, until, points));
    var own = all.series().stream().filter(it -> admits(arguments, it.stack())).toList();
    if (own.isEmpty() && arguments.has(ProjectScope.NAME.name())) {
      ShortNames.requireDeployed(context, arguments.text(ProjectScope.NAME.name()));
    }
    return new StatsHistory(
        all.since(), all.until(), all.step(), all.recordedSince(), all.notes(), own);
  }

  /// A name without numbers is an error if other names have some.
  private void requireKnown(String name, Instant since, Instant until) {
    var known = read("", since, until, 1).series().stream().map(StatsSeries::name).toList();
    var range = "from %s to %s".formatted(local(since), local(until));
    if (known.isEmpty()) {
      context.warn("Nothing is recorded %s.".formatted(range));
      return;
    }
    throw new UserError(
        Exit.NOT_FOUND,
        "no stack, service, node or route called %s has numbers %s".formatted(name, range),
        ClosestWord.of(name, known.stream().filter(it -> !it.isEmpty()).toList())
            .map(close -> "did you mean " + close + "?")
            .orElse("`skep stats` lists those that have; a new one is there after a minute"));
  }

  /// Where nothing is recorded, only the swarm can tell a wrong name from a new one.
  private void requirePresent(String name) {
    var present = new TreeSet<String>();
    for (var service : context.get(ServicesApi.list())) {
      present.addAll(List.of(service.name(), service.stack()));
    }
    context.get(NodesApi.list()).forEach(node -> present.add(node.name()));
    context.get(IngressApi.routes()).forEach(route -> present.add(route.route()));
    present.remove("");
    if (!present.contains(name)) {
      throw new UserError(
          Exit.NOT_FOUND,
          "no such stack, service, node or route: " + name,
          ClosestWord.of(name, List.copyOf(present))
              .map(close -> "did you mean " + close + "?")
              .orElse("`skep service ls`, `skep node ls` and `skep route ls` list them"));
    }
  }

  private void show(StatsHistory history, String name) {
    var format = arguments.text("--format");
    if (!Listing.isTable(format) && !format.equals("name")) {
      var document = OutputFlags.withAge(context, JsonText.read(ModelJson.write(history)));
      context.console().data(OutputFlags.document(format, StatsHistory.class, document));
      return;
    }
    if (history.series().isEmpty()) {
      return;
    }
    OutputFlags.list(context, arguments, table(history.series()));
    if (history.series().stream().anyMatch(series -> series.total().isPartial())) {
      context.warn(
          "* Minutes or nodes are missing%s; true numbers may be higher."
              .formatted(incomplete(history)));
    }
    if (format.isEmpty()) {
      history.series().stream()
          .filter(series -> series.name().equals(name))
          .forEach(series -> CURVES.forEach(curve -> plot(history, series, curve)));
    }
  }

  /// From the first to the last step in which the first series, the widest, is not whole.
  private String incomplete(StatsHistory history) {
    var whole =
        history.values(
            history.series().getFirst(), point -> Optional.of(0).filter(_ -> !point.isPartial()));
    var recorded = history.recordedSince().orElse(history.since());
    var starts =
        IntStream.range(0, whole.size())
            .filter(index -> whole.get(index).isEmpty())
            .mapToObj(index -> history.since().plus(history.step().multipliedBy(index)))
            .filter(start -> start.plus(history.step()).isAfter(recorded))
            .toList();
    return starts.isEmpty()
        ? ""
        : " between %s and %s"
            .formatted(local(starts.getFirst()), local(starts.getLast().plus(history.step())));
  }

  private static Listing<StatsSeries> table(List<StatsSeries> series) {
    return Listing.of(series)
        .column("Name", one -> one.kind() == SeriesKind.SWARM ? "(all)" : one.name())
        .marked("Partial", one -> one.total().isPartial())
        .column("Kind", one -> one.kind().wire())
        .column("CPU", cell(PlotUnit.PERCENT, StatsPoint::cpuPercent))
        .column("Memory", StatsCommand::memory)
        .column("Restarts", count(StatsPoint::restarts))
        .column("MemoryKills", "OOM", count(StatsPoint::memoryKills))
        .column("Requests", count(StatsPoint::requests))
        .column("Errors", count(StatsPoint::errors))
        .wide("P50", cell(PlotUnit.MILLISECONDS, StatsPoint::p50Millis))
        .column("P95", cell(PlotUnit.MILLISECONDS, StatsPoint::p95Millis))
        .wide("DiskFree", cell(PlotUnit.BYTES, StatsPoint::diskFreeBytes))
        .wide("Minutes", one -> String.valueOf(one.total().minutes()));
  }

  private static Function<StatsSeries, String> cell(
      PlotUnit unit, Function<StatsPoint, Optional<? extends Number>> value) {
    return series ->
        unit.format(value.apply(series.total()).map(Number::doubleValue).orElse(Double.NaN));
  }

  private static Function<StatsSeries, String> count(Function<StatsPoint, Optional<Long>> value) {
    return series -> value.apply(series.total()).map(String::valueOf).orElse("-");
  }

  private static String memory(StatsSeries series) {
    return cell(PlotUnit.BYTES, StatsPoint::memoryBytes).apply(series)
        + series
            .total()
            .memoryLimitBytes()
            .map(limit -> "/" + PlotUnit.BYTES.format(limit))
            .orElse("");
  }

  /// Leaves out what was never measured, and events that never happened.
  private void plot(StatsHistory history, StatsSeries series, Curve curve) {
    var values = history.values(series, curve.value());
    boolean isLowest = curve.equals(DISK_FREE);
    var peak =
        values.stream()
            .flatMap(Optional::stream)
            .max(isLowest ? Comparator.reverseOrder() : Comparator.<Double>naturalOrder());
    if (peak.isEmpty() || (peak.get() == 0 && curve.unit() == PlotUnit.COUNT)) {
      return;
    }
    var plot =
        Plot.of(
            history.since(),
            history.step(),
            values.stream().map(value -> value.orElse(Double.NaN)).toList(),
            curve.unit());
    if (curve.equals(MEMORY)) {
      plot = plot.withLimit(series.total().memoryLimitBytes().orElse(0L));
    }
    var peakTime = history.since().plus(history.step().multipliedBy(values.indexOf(peak)));
    var console = context.console();
    int width = console.width();
    context.line("");
    context.line(
        "%s of %s, %s %s at %s"
            .formatted(
                curve.title(),
                series.kind() == SeriesKind.SWARM
                    ? "the swarm"
                    : series.kind().wire() + " " + series.name(),
                isLowest ? "lowest" : "highest",
                curve.unit().format(peak.get()),
                local(peakTime)));
    boolean isAscii = !Terminals.isUnicode(console.environment());
    plot.lines(width == 0 ? 80 : Math.min(width, 200), PLOT_HEIGHT, context.pacer().zone(), isAscii)
        .forEach(context::line);
  }

  private String local(Instant time) {
    return DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT)
        .format(time.atZone(context.pacer().zone()));
  }
}
