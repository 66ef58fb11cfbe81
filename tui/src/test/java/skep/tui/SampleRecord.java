package skep.tui;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.health.problems.PastMinute.PastNode;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.PastProblem;
import skep.model.RevisionSource;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;
import skep.protocol.StatsPoint;
import skep.protocol.StatsPointBuilder;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;
import skep.tui.lists.PlotRange;
import skep.tui.lists.RecordedData;
import skep.tui.lists.RecordedData.RecordQuery;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.TimeKeys;

/// What the managers of the sample swarm have recorded: five days, with a bad night, a gap, and a
/// few failed requests in the last hour.
public final class SampleRecord {
  public static final Instant BEGIN = Instant.parse("2025-12-27T12:00:00Z");
  public static final Instant BURST = Instant.parse("2026-01-01T02:58:00Z");
  public static final Instant GAP = Instant.parse("2026-01-01T03:20:00Z");
  public static final Instant PARTIAL = Instant.parse("2026-01-01T08:01:00Z");

  private static final Instant END = SampleSwarm.NOW.truncatedTo(ChronoUnit.MINUTES);
  private static final Instant RESTARTS = Instant.parse("2026-01-01T13:40:00Z");
  private static final List<String> NODES = List.of("m1", "m2", "m3", "n4", "n5");

  private static final List<Incident> INCIDENTS =
      List.of(
          incident(BURST, 9, "route", "shop.example.com", "38% of the requests got 502"),
          incident(BURST.plusSeconds(120), 4, "service", "web", "out of memory (limit 128MiB)"));

  private SampleRecord() {}

  /// The dashboard after the response to its query.
  public static DashModel read(DashModel model) {
    return SampleSwarm.after(model, new DashEvent.RecordRead(of(TimeKeys.query(model))));
  }

  private static RecordedData of(RecordQuery query) {
    var length = query.range().length();
    var until = query.at().flatMap(at -> PlotRange.windowEnd(length, at, END)).orElse(END);
    var step = length.dividedBy(query.range().points());
    var since = until.minus(length);
    var history =
        new StatsHistory(
            since, until, step, Optional.of(BEGIN), List.of(), series(since, until, step));
    var release =
        new RevisionInfo(
            7,
            Instant.parse("2026-01-01T11:00:00Z"),
            List.of(),
            new RevisionSource("1a2b3c4d5e", false, "Ann", false, Optional.empty()),
            0,
            Optional.empty(),
            Optional.empty());
    return new RecordedData(
        query,
        List.of(history),
        Optional.of(minute(query.at().orElse(END.minusSeconds(60)))),
        INCIDENTS,
        SampleShop.history().entries(),
        new TreeMap<>(Map.of("shop", List.of(release))),
        "");
  }

  private static PastMinute minute(Instant at) {
    if (!isRecorded(at)) {
      return new PastMinute(at, false, "", List.of(), List.of(), List.of(), List.of(), List.of());
    }
    var problems =
        INCIDENTS.stream()
            .filter(incident -> isIn(at, incident.since(), incident.until()))
            .map(Incident::problem)
            .toList();
    var nodes =
        NODES.stream()
            .map(name -> new PastNode(name, name, role(name), "ready", "active", 2))
            .toList();
    boolean isFailing = problems.size() > 1;
    var services =
        List.of(
            new PastService("api", "shop", "RUNNING", 6, 6, "registry.example.com/api:42"),
            new PastService("db", "shop", "RUNNING", 1, 1, "postgres:17"),
            new PastService(
                "web",
                "shop",
                isFailing ? "FAILING" : "RUNNING",
                isFailing ? 1 : 3,
                3,
                "nginx:1.26"),
            new PastService("retired", "", "RUNNING", 1, 1, "example/retired:1"));
    var series = series(at, at.plusSeconds(60), Duration.ofMinutes(1));
    return new PastMinute(at, true, "m1", problems, nodes, services, List.of(), series);
  }

  private static String role(String node) {
    return node.equals("m1") ? "leader" : node.startsWith("m") ? "manager" : "worker";
  }

  private static List<StatsSeries> series(Instant since, Instant until, Duration step) {
    var all = new ArrayList<StatsSeries>();
    var times =
        IntStream.range(0, (int) Duration.between(since, until).dividedBy(step))
            .mapToObj(i -> since.plus(step.multipliedBy(i)))
            .filter(SampleRecord::isRecorded)
            .toList();
    var subjects = new TreeMap<>(Map.of("", SeriesKind.SWARM, "shop", SeriesKind.STACK));
    subjects.put("web", SeriesKind.SERVICE);
    NODES.forEach(node -> subjects.put(node, SeriesKind.NODE));
    subjects.forEach((name, kind) -> {
      var points = times.stream().map(time -> point(kind, name, time, step)).toList();
      var restarts =
          Optional.of(points.stream().mapToLong(one -> one.restarts().orElseThrow()).sum());
      if (!points.isEmpty()) {
        var total = StatsPointBuilder.builder(points.getLast()).restarts(restarts).build();
        all.add(new StatsSeries(kind, name, "", "", total, points));
      }
    });
    return all;
  }

  private static StatsPoint point(SeriesKind kind, String name, Instant time, Duration step) {
    double minute = time.getEpochSecond() / 60.0;
    double load =
        (0.65 - 0.35 * Math.cos((minute / 60 - 3) * Math.PI / 12))
            * (1 + 0.1 * Math.sin(minute / 3) + 0.05 * Math.sin(minute * 1.7));
    long requests = Math.round(load * 1100 * step.toSeconds());
    boolean isBurst = isIn(time, BURST, BURST.plusSeconds(540));
    boolean isRestart =
        isIn(RESTARTS, time, time.plus(step))
            || isIn(BURST.plusSeconds(120), time, time.plus(step));
    boolean isHost = kind == SeriesKind.NODE || kind == SeriesKind.SWARM;
    long leak = Duration.between(BURST.minusSeconds(3600), time).toMinutes();
    long memory = leak > 0 && leak <= 62 ? 140 + leak * 244 / 62 : 140;
    return StatsPointBuilder.builder()
        .time(time)
        .minutes((int) step.toMinutes())
        .isPartial(time.equals(PARTIAL) && (kind != SeriesKind.NODE || name.equals("n4")))
        .cpuPercent(Optional.of(45 * load))
        .memoryBytes(Optional.of((memory + (isHost ? 3000 : 0)) << 20))
        .memoryLimitBytes(Optional.of((isHost ? 8192L : 384L) << 20))
        .restarts(Optional.of(isRestart ? 3L : 0L))
        .requests(Optional.of(requests))
        .errors(Optional.of(isBurst ? requests * 38 / 100 : isRestart ? requests / 25 : 0))
        .p95Millis(Optional.of(isBurst ? 2000L : isRestart ? 200L : 50L))
        .diskFreeBytes(Optional.of(31L << 30))
        .build();
  }

  private static boolean isRecorded(Instant time) {
    return isIn(time, BEGIN, END) && !isIn(time, GAP, GAP.plusSeconds(300));
  }

  private static boolean isIn(Instant time, Instant since, Instant until) {
    return !time.isBefore(since) && time.isBefore(until);
  }

  private static Incident incident(
      Instant since, int minutes, String kind, String name, String cause) {
    return new Incident(
        since,
        since.plus(Duration.ofMinutes(minutes)),
        new PastProblem(kind, name, true, cause, List.of("web")));
  }
}
