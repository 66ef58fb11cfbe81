package skep.cluster.stats;

import static skep.cluster.stats.Quantity.CPU;
import static skep.cluster.stats.Quantity.CPU_CAPACITY;
import static skep.cluster.stats.Quantity.MEMORY_KILLS;
import static skep.cluster.stats.Quantity.RESTARTS;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import skep.health.NaturalOrder;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

/// Adds up frames to series: first the nodes of each minute, then the minutes of each step. Minutes
/// may come in any order. Not thread-safe.
final class SeriesSums {
  private final String name;
  private final long first;
  private final long end;
  private final int step;
  private final Map<SeriesKind, Map<String, Subject>> subjects = new EnumMap<>(SeriesKind.class);
  private final List<Subject> touched = new ArrayList<>();

  /// For each step, the minutes that have the swarm's frame and those of all nodes.
  private final int[] wholeMinutes;

  /// @param name selects subjects by their own name, their stack's or their service's; empty: all
  /// @param end the minute after the last
  /// @param step in minutes
  SeriesSums(String name, long first, long end, int step) {
    this.name = name;
    this.first = first;
    this.end = end;
    this.step = step;
    this.wholeMinutes = new int[(int) Math.ceilDiv(end - first, step)];
  }

  /// @return names of the nodes that owe a frame
  List<String> add(MinuteFrames frames, StatsDecoder reader) {
    var reported = new HashSet<String>();
    boolean isWhole = true;
    for (var frame : frames.nodes()) {
      for (var row : reader.rows(frame, name).orElse(List.of())) {
        add(row);
        if (row.kind() == SeriesKind.NODE) {
          reported.add(frame.nodeId());
          isWhole &= !row.measures().has(Quantity.PARTIAL);
        }
      }
    }
    var swarm = frames.swarm().flatMap(frame -> reader.rows(frame, name));
    var silent = new ArrayList<String>();
    for (var row : swarm.orElse(List.of())) {
      add(row);
      if (row.measures().has(Quantity.EXPECTED) && !reported.contains(row.owner())) {
        silent.add(row.name());
      }
    }
    int index = (int) ((frames.minute() - first) / step);
    if (isWhole && swarm.isPresent() && silent.isEmpty()) {
      wholeMinutes[index]++;
    }
    touched.forEach(subject -> subject.endMinute(index, !reported.isEmpty()));
    touched.clear();
    return silent;
  }

  private void add(StatsRow row) {
    var service = row.kind() == SeriesKind.ROUTE ? row.owner() : "";
    add(row.kind(), row.name(), row.stack(), service, row.measures());
    if (!service.isEmpty()) {
      add(SeriesKind.SERVICE, service, row.stack(), "", row.measures());
    }
    if (!row.stack().isEmpty()) {
      add(SeriesKind.STACK, row.stack(), row.stack(), "", row.measures());
    }
    if (row.kind() == SeriesKind.NODE) {
      add(SeriesKind.SWARM, "", "", "", row.measures());
    }
  }

  private void add(SeriesKind kind, String own, String stack, String service, Measures part) {
    if (name.isEmpty() || name.equals(own) || name.equals(stack) || name.equals(service)) {
      subjects
          .computeIfAbsent(kind, _ -> new HashMap<>())
          .computeIfAbsent(own, _ -> new Subject(kind, own))
          .addPart(stack, service, part);
    }
  }

  /// @param recordedSince earlier minutes are not missing; they are before the record
  List<StatsSeries> series(long recordedSince) {
    return subjects.values().stream()
        .flatMap(ofKind ->
            ofKind.values().stream()
                .sorted(Comparator.comparing(subject -> subject.name, NaturalOrder.ORDER)))
        .map(subject -> subject.series(recordedSince))
        .toList();
  }

  /// The sums of one series.
  private final class Subject {
    private final SeriesKind kind;
    private final String name;
    private final Period total = new Period();
    private final TreeMap<Integer, Period> steps = new TreeMap<>();
    private String stack = "";
    private String service = "";
    private Measures minute = new Measures();
    private boolean isTouched;

    Subject(SeriesKind kind, String name) {
      this.kind = kind;
      this.name = name;
    }

    void addPart(String itsStack, String itsService, Measures part) {
      stack = stack.isEmpty() ? itsStack : stack;
      service = service.isEmpty() ? itsService : service;
      minute.addPart(part);
      if (!isTouched) {
        isTouched = true;
        touched.add(this);
      }
    }

    void endMinute(int index, boolean hasNodes) {
      // Nodes leave out a service whose tasks neither ran nor failed there.
      if (hasNodes && (kind == SeriesKind.SERVICE || kind == SeriesKind.STACK)) {
        minute.count(RESTARTS, 0).count(MEMORY_KILLS, 0);
      }
      if (minute.has(CPU) && !minute.has(CPU_CAPACITY)) {
        minute.set(CPU_CAPACITY, Quantity.CORE);
      }
      total.add(minute);
      steps.computeIfAbsent(index, _ -> new Period()).add(minute);
      minute = new Measures();
      isTouched = false;
    }

    StatsSeries series(long recordedSince) {
      var points = new ArrayList<StatsPoint>();
      steps.forEach((index, period) -> points.add(point(period, index, index + 1, recordedSince)));
      var all = point(total, 0, wholeMinutes.length, recordedSince);
      return new StatsSeries(kind, name, stack, service, all, points);
    }

    /// A node's numbers do not depend on the other nodes.
    private StatsPoint point(Period period, int fromStep, int toStep, long recordedSince) {
      long from = first + (long) fromStep * step;
      long length = Math.min(end, first + (long) toStep * step) - Math.max(from, recordedSince);
      int whole =
          kind == SeriesKind.NODE
              ? period.minutes - period.partialMinutes
              : IntStream.range(fromStep, toStep).map(index -> wholeMinutes[index]).sum();
      return period.point(from, whole < length);
    }
  }

  /// The minutes of one subject over a step or the whole range.
  private static final class Period {
    private final Measures sums = new Measures();
    private int minutes;
    private int partialMinutes;

    void add(Measures minute) {
      sums.addMinute(minute);
      minutes += minute.has(RESTARTS) || minute.has(Quantity.REQUESTS) ? 1 : 0;
      partialMinutes += minute.has(Quantity.PARTIAL) ? 1 : 0;
    }

    StatsPoint point(long from, boolean isPartial) {
      Optional<Double> cpu =
          sums.get(CPU_CAPACITY)
              .filter(capacity -> capacity > 0)
              .flatMap(
                  capacity -> sums.get(CPU).map(used -> Math.rint(1e4 * used / capacity) / 100));
      return new StatsPoint(
          StatsFrame.startOf(from),
          minutes,
          isPartial,
          cpu,
          sums.get(Quantity.MEMORY),
          sums.get(Quantity.MEMORY_LIMIT).filter(limit -> limit > 0),
          sums.get(RESTARTS),
          sums.get(MEMORY_KILLS),
          sums.get(Quantity.REQUESTS),
          sums.get(Quantity.ERRORS),
          sums.latencyMillis(50),
          sums.latencyMillis(95),
          sums.get(Quantity.DISK_FREE),
          sums.get(Quantity.DISK_SIZE),
          sums.get(Quantity.RUNNING),
          sums.get(Quantity.WANTED));
    }
  }
}
