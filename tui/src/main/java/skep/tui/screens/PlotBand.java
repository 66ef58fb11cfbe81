package skep.tui.screens;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.health.Plot;
import skep.health.PlotUnit;
import skep.health.problems.SwarmUsage;
import skep.protocol.StatsHistory;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Figures;
import skep.tui.lists.PlotRange;
import skep.tui.lists.Ref;
import skep.tui.lists.ShownTime.SeriesInRange;
import skep.tui.lists.TimelineTable;
import skep.tui.model.DashModel;
import skep.tui.model.View;

/// The plots of the swarm or of one object, in a grid, the most important first. They are of the
/// recorded numbers; without those, of the samples that the dashboard has taken since it opened.
/// The figure in a plot's heading is that of the tables; see [Figures].
final class PlotBand {
  /// Rows of the lowest plot, with its heading.
  private static final int LEAST_HEIGHT = 6;

  private static final int GOOD_HEIGHT = 7;
  private static final int MOST_HEIGHT = 14;
  private static final int LEAST_WIDTH = 24;
  private static final int GOOD_WIDTH = 30;
  private static final int GAP = 2;
  private static final int LEAST_POINTS = 3;

  /// After this time a new node reports whole minutes.
  private static final Duration JOINING = Duration.ofMinutes(2);

  /// How long the title names a step whose sums lack a node.
  private static final Duration GAP_NAMED = Duration.ofMinutes(5);

  private static final Line NO_FIGURE = Line.of("-");

  private record TitledPlot(String title, Line value, Plot plot) {}

  private final DashModel model;
  private final DashRows dashRows;
  private final List<TitledPlot> plots = new ArrayList<>();

  /// The titles of the plots that are zero throughout, which the heading names instead.
  private final List<String> flat = new ArrayList<>();

  private final Optional<SeriesInRange> recorded;
  private final List<Instant> deploys;
  private final boolean isTooNew;

  /// @param about empty: the swarm
  PlotBand(DashModel model, DashRows dashRows, Optional<Ref> about) {
    this.model = model;
    this.dashRows = dashRows;
    var name = about.map(dashRows::nameOf).orElse("");
    this.deploys = TimelineTable.deploys(dashRows, name);
    var kind = about.isEmpty() ? Optional.of(SeriesKind.SWARM) : dashRows.kindOfSeries(about.get());
    var series = kind.flatMap(known -> dashRows.time().series(known, name));
    this.recorded = series.flatMap(this::sinceItsStart);
    this.isTooNew = series.isPresent() && recorded.isEmpty();
    recorded.ifPresent(
        found -> addRecorded(found, Figures.of(dashRows, found.series().kind(), name)));
    if (!dashRows.time().isPast()) {
      addSampled(about);
    }
  }

  /// The rows that it takes of `free` ones, with its title; 0 if no plot fits.
  int height(int width, int free) {
    if (plots.isEmpty() && !flat.isEmpty()) {
      return Math.clamp(free, 0, 1);
    }
    if (plots.isEmpty() || free <= LEAST_HEIGHT) {
      // The past says that it has no numbers.
      return plots.isEmpty() && dashRows.time().isPast() && free > LEAST_HEIGHT ? 2 : 0;
    }
    int rows = Math.min(rowsForAll(width), Math.max(1, (free - 1) / GOOD_HEIGHT));
    return 1 + rows * Math.min(GOOD_HEIGHT + 2, (free - 1) / rows);
  }

  private int rowsForAll(int width) {
    return Math.ceilDiv(plots.size(), Math.max(3, width / (GOOD_WIDTH + 8)));
  }

  /// @param area across the screen, with the line above the plots
  void draw(Frame frame, Area area) {
    frame.horizontal(0, area.width() - 1, area.y());
    title().draw(frame, 2, area.y(), area.right() - 2);
    var inner = area.below(1).inset(2, 0);
    if (plots.isEmpty() && !flat.isEmpty()) {
      return;
    }
    if (plots.isEmpty()) {
      var gap = dashRows.time().data().gap();
      var why =
          isTooNew
              ? "plots begin after %d recorded minutes".formatted(LEAST_POINTS)
              : "nothing is recorded in this range";
      Line.of(gap.isEmpty() ? why : gap, Style.DIM)
          .draw(frame, inner.x(), inner.y(), inner.right());
      return;
    }
    int rows = Math.clamp(inner.height() / LEAST_HEIGHT, 1, rowsForAll(area.width()));
    int fitting =
        Math.max(
            Math.min(3, (inner.width() + GAP) / (LEAST_WIDTH + GAP)), inner.width() / GOOD_WIDTH);
    int columns = Math.min(fitting, Math.ceilDiv(plots.size(), rows));
    int width = (inner.width() + GAP) / columns;
    int height = Math.min(MOST_HEIGHT, inner.height() / rows);
    for (int i = 0; i < Math.min(plots.size(), rows * columns); i++) {
      int x = inner.x() + i % columns * width;
      draw(frame, new Area(x, inner.y() + i / columns * height, width - GAP, height), plots.get(i));
    }
  }

  private Line title() {
    var time = dashRows.time();
    var zeros = Line.of(flat.isEmpty() ? "" : " no " + String.join(", no ", flat) + " ");
    if (recorded.isEmpty() && !(plots.isEmpty() && flat.isEmpty())) {
      return Line.of(" Recent load ", Style.HEADING).plus(zeros);
    }
    var range = time.data().query().range();
    var text = time.isPast() ? " The %s around then " : " Last %s ";
    var line = Line.of(text.formatted(range.title()), Style.HEADING).plus(zeros);
    if (range != time.range()) {
      line = line.plus("loading " + time.range().title() + " ... ", Style.DIM);
    } else if (!model.keys().key(Action.Time.RANGE).isEmpty()) {
      line =
          line.plus(" " + model.keys().key(Action.Time.RANGE), Style.KEY)
              .plus(" " + range.next().title() + " ", Style.DIM);
    }
    if (!time.isPast() && !model.keys().key(Action.Time.PREVIOUS).isEmpty()) {
      line =
          line.plus(" " + model.keys().key(Action.Time.PREVIOUS), Style.KEY)
              .plus(" past ", Style.DIM);
    }
    var since = recorded.map(found -> found.history().since()).orElse(Instant.MAX);
    var until = recorded.map(found -> found.history().until()).orElse(Instant.MIN);
    if (deploys.stream().anyMatch(at -> !at.isBefore(since) && !at.isAfter(until))) {
      line = line.plus(" ▲", Style.STRONG).plus(" deploy ", Style.DIM);
    }
    // No warning, because an absent node is a problem.
    var incomplete = recorded.flatMap(this::lastIncomplete);
    if (incomplete.isPresent()) {
      var at = incomplete.get();
      line =
          line.plus(
              " data of %s missing at %s ".formatted(silentNodes(at), dashRows.minute(at)),
              Style.DIM);
    }
    var notes = recorded.map(SeriesInRange::history).map(StatsHistory::notes).orElse(List.of());
    return notes.isEmpty() ? line : line.plus(" " + String.join("; ", notes) + " ", Style.WARN);
  }

  /// The last recent step that has all its minutes and is still incomplete, so its sums may be too
  /// low. A node's first minutes are always incomplete, and nothing ran there that would be
  /// missing.
  private Optional<Instant> lastIncomplete(SeriesInRange found) {
    var step = found.history().step();
    var joins = dashRows.nodes().stream().map(row -> row.node().createdAt()).toList();
    return found.series().points().stream()
        .filter(point -> point.isPartial() && point.minutes() >= step.toMinutes())
        .map(StatsPoint::time)
        .filter(at ->
            at.plus(step).plus(GAP_NAMED).isAfter(dashRows.time().at().orElse(dashRows.now())))
        .filter(at ->
            joins.stream()
                .noneMatch(join -> join.isBefore(at.plus(step)) && join.plus(JOINING).isAfter(at)))
        .max(Instant::compareTo);
  }

  /// Only the numbers of the whole swarm tell the names.
  private String silentNodes(Instant at) {
    var names =
        dashRows.time().data().histories().stream()
            .flatMap(history -> history.series().stream())
            .filter(series -> series.kind() == SeriesKind.NODE)
            .filter(series ->
                series.points().stream().anyMatch(it -> it.time().equals(at) && it.isPartial()))
            .map(StatsSeries::name)
            .distinct()
            .toList();
    if (names.size() > 2) {
      return names.size() + " nodes";
    }
    return names.isEmpty() ? "a node" : String.join(" and ", names);
  }

  /// The last hour of something new begins when it did, or its plots would be nearly empty.
  private Optional<SeriesInRange> sinceItsStart(SeriesInRange found) {
    var all = found.history();
    var points = found.series().points();
    if (dashRows.time().isPast() || dashRows.time().data().query().range() != PlotRange.HOUR) {
      return Optional.of(found);
    }
    if (points.size() < LEAST_POINTS) {
      return Optional.empty();
    }
    var shorter =
        new StatsHistory(
            points.getFirst().time(),
            all.until(),
            all.step(),
            all.recordedSince(),
            all.notes(),
            all.series());
    return Optional.of(new SeriesInRange(shorter, found.series()));
  }

  private void addRecorded(SeriesInRange found, Figures figures) {
    var total = found.series().total();
    boolean isNode = figures.kind() == SeriesKind.NODE;
    if (!isNode) {
      addRequests(found, figures);
    }
    if (figures.kind() == SeriesKind.ROUTE) {
      return;
    }
    add(
        "CPU",
        figures.cpuPercent(),
        figures.isHost() ? "" : " of a core",
        found.plot(PlotUnit.PERCENT, StatsPoint::cpuPercent));
    var limit = figures.memoryLimitBytes();
    add(
        "MEMORY",
        figures.memoryBytes(),
        limit.map(bytes -> " of " + Amounts.bytes(bytes.longValue())).orElse(""),
        found.plot(PlotUnit.BYTES, StatsPoint::memoryBytes).withLimit(limit.orElse(0.0)));
    long kills = total.memoryKills().orElse(0L);
    add(
        "RESTARTS",
        total.restarts(),
        Line.of(total.restarts().map(count -> count + " in all").orElse("-"))
            .plus(kills > 0 ? ", %d out of memory".formatted(kills) : "", Style.WARN),
        found.plot(PlotUnit.COUNT, StatsPoint::restarts));
    if (isNode) {
      // Free space is only recorded, and no table shows it.
      add(
          "DISK",
          figures.recorded().flatMap(StatsPoint::diskFreeBytes),
          " free",
          found.plot(PlotUnit.BYTES, StatsPoint::diskFreeBytes));
      addRequests(found, figures);
    }
  }

  private void addRequests(SeriesInRange found, Figures figures) {
    if (found.series().total().requests().isEmpty()) {
      return;
    }
    // The TRAFFIC column of the tables includes the connections, but the plot does not. The heading
    // therefore shows both rates.
    double connections = figures.connections().orElse(0.0);
    add(
        "REQUESTS",
        figures.requests(),
        "/s" + (connections > 0 ? " + %s conn/s".formatted(Amounts.rate(connections)) : ""),
        found.plot(PlotUnit.RATE, StatsPoint::requestsPerSecond));
    var errors = figures.errorPercent();
    // A minute without requests has no errors; it is no gap.
    add(
        "ERRORS",
        errors,
        errors.map(Amounts::errorShare).map(it -> Line.of(it.text(), it.style())).orElse(NO_FIGURE),
        found.plot(
            PlotUnit.PERCENT,
            point -> point.requests().map(_ -> point.errorPercent().orElse(0.0))));
    add(
        "LATENCY",
        figures.p95Millis(),
        " p95",
        found.plot(PlotUnit.MILLISECONDS, StatsPoint::p95Millis));
  }

  private void add(String title, Optional<? extends Number> figure, String suffix, Plot plot) {
    var text = figure.map(value -> Line.of(plot.unit().format(value.doubleValue())));
    add(title, figure, text.map(line -> line.plus(suffix, Style.DIM)).orElse(NO_FIGURE), plot);
  }

  private void add(String title, Optional<? extends Number> figure, Line text, Plot plot) {
    var known = plot.values().stream().filter(Double::isFinite).toList();
    if (!dashRows.time().isPast() && known.isEmpty()) {
      return;
    }
    if (!known.isEmpty()
        && known.stream().allMatch(it -> it == 0)
        && figure.stream().allMatch(it -> it.doubleValue() == 0)
        && model.here().view() != View.PLOTS) {
      flat.add(title.toLowerCase(Locale.ROOT));
      return;
    }
    var marked = plot.withMarks(deploys);
    plots.add(
        new TitledPlot(
            title, text, dashRows.time().shown().map(marked::withCursor).orElse(marked)));
  }

  /// Connections to published ports are only sampled, never recorded.
  private void addSampled(Optional<Ref> about) {
    var samples = dashRows.swarm().usage().history(about.map(Ref::id).orElse(SwarmUsage.SWARM));
    if (samples.cpu().size() < 2) {
      return;
    }
    if (recorded.isEmpty()) {
      boolean isShare = about.filter(ref -> ref.kind() != Ref.Kind.NODE).isEmpty();
      addSampled("CPU", samples.cpu(), PlotUnit.PERCENT, isShare ? "" : " of a core");
      addSampled("MEMORY", samples.memory(), isShare ? PlotUnit.PERCENT : PlotUnit.BYTES, "");
    }
    if (plots.size() < 6 && samples.connections().stream().anyMatch(rate -> rate > 0)) {
      addSampled(
          "CONNECTIONS",
          samples.connections(),
          PlotUnit.RATE,
          recorded.isEmpty() ? "/s" : "/s, recent");
    }
  }

  private void addSampled(String title, List<Double> samples, PlotUnit unit, String suffix) {
    var step = Duration.ofSeconds(SwarmUsage.SECONDS);
    add(
        title,
        Optional.of(samples.getLast()),
        suffix,
        Plot.of(
            dashRows.swarm().asOf().minus(step.multipliedBy(samples.size())), step, samples, unit));
  }

  private void draw(Frame frame, Area area, TitledPlot titled) {
    Line.of(titled.title() + " ", Style.HEADING)
        .plus(titled.value())
        .draw(frame, area.x(), area.y(), area.right());
    int y = area.y() + 1;
    var zone = dashRows.clock().zone();
    for (var row : titled.plot().draw(area.width(), area.height() - 1, zone, frame.isPlain())) {
      int x = area.x();
      for (var span : row) {
        x = frame.put(x, y, area.right(), span.text(), style(span.ink()));
      }
      y++;
    }
  }

  private static Style style(Plot.PlotInk ink) {
    return switch (ink) {
      case CURVE -> Style.PLOT;
      case AXIS -> Style.LINE;
      case LABEL, LIMIT -> Style.DIM;
      case MARK -> Style.STRONG;
      case CURSOR -> Style.WARN;
    };
  }
}
