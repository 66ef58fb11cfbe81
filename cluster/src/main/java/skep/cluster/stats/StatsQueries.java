package skep.cluster.stats;

import static skep.cluster.stats.StatsFrame.minuteOf;
import static skep.cluster.stats.StatsFrame.startOf;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import skep.cluster.stats.SwarmRecord.RecordedHealth;
import skep.cluster.stats.SwarmRecord.RecordedObjects;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.health.Problem.Subject;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.health.problems.PastProblem;
import skep.protocol.StatsHistory;
import skep.protocol.StatsSeries;

/// Answers questions about the past from a manager's files, one hour at a time. Blocks.
///
/// @param now less the time over which nodes spread their frames
/// @param shown makes of a problem what the asker may see
public record StatsQueries(
    StatsStore store, Instant now, Function<RecordedProblem, PastProblem> shown) {
  /// A frame arrives within this time after it is due.
  private static final Duration DELIVERY = Duration.ofSeconds(6);

  private static final int INCIDENTS_MAX = 1_000;

  /// See [StatsHistory#read].
  ///
  /// @param notes for the response
  /// @param isLate once it is true, older hours are left unread, and a note says so
  public StatsHistory history(
      String name,
      Instant since,
      Instant until,
      int points,
      List<String> notes,
      BooleanSupplier isLate)
      throws IOException {
    long end = Math.min(minuteOf(until.plusSeconds(59)), minuteOf(now.minus(DELIVERY)));
    // A day more than is kept, so that a request for two weeks gets its range.
    long first = Math.clamp(minuteOf(since), end - StatsStore.RETENTION.toMinutes() - 1440, end);
    int step = (int) Math.max(1, Math.ceilDiv(end - first, points));
    var sums = new SeriesSums(name, first, end, step);
    var allNotes = new ArrayList<>(notes);
    var hours = store.hours();
    var unread = hours.reversed().stream().filter(hour -> (hour + 1) * 60 > first).toList();
    try (var reader = new StatsDecoder()) {
      boolean hasRead = false;
      for (long hour : unread) {
        if (hasRead && isLate.getAsBoolean()) {
          allNotes.add(
              "There was no time to read the numbers before %s; ask for a shorter range."
                  .formatted(startOf((hour + 1) * 60)));
          break;
        }
        for (var minute : MinuteFrames.read(store, hour, first, end)) {
          var _ = sums.add(minute, reader);
          hasRead = true;
        }
      }
    }
    var oldest = oldestMinute(hours);
    return new StatsHistory(
        startOf(first),
        startOf(end),
        Duration.ofMinutes(step),
        oldest.map(StatsFrame::startOf),
        allNotes,
        sums.series(oldest.orElse(first)));
  }

  private Optional<Long> oldestMinute(List<Long> hours) throws IOException {
    for (long hour : hours) {
      var oldest = store.read(hour).stream().map(StatsFrame::minute).min(Comparator.naturalOrder());
      if (oldest.isPresent()) {
        return oldest;
      }
    }
    return Optional.empty();
  }

  public PastMinute minute(Instant at) throws IOException {
    long minute = minuteOf(at);
    var frames =
        MinuteFrames.read(store, minute / 60, minute, minute + 1).stream()
            .findFirst()
            .orElse(new MinuteFrames(minute, List.of(), Optional.empty()));
    try (var reader = new StatsDecoder()) {
      var sums = new SeriesSums("", minute, minute + 1, 1);
      var silent = sums.add(frames, reader);
      var health = frames.swarm().flatMap(reader::health);
      var objects = frames.swarm().flatMap(reader::objects);
      return new PastMinute(
          startOf(minute),
          health.isPresent() && objects.isPresent(),
          health.map(RecordedHealth::leader).orElse(""),
          health.stream().flatMap(found -> found.problems().stream()).map(shown).toList(),
          objects.map(RecordedObjects::nodes).orElse(List.of()),
          objects.map(RecordedObjects::services).orElse(List.of()),
          silent,
          sums.series(minute).stream().map(StatsQueries::withoutPoints).toList());
    }
  }

  private static StatsSeries withoutPoints(StatsSeries series) {
    return new StatsSeries(
        series.kind(), series.name(), series.stack(), series.service(), series.total(), List.of());
  }

  /// One problem from its first to its last minute.
  private record Episode(long first, long last, RecordedProblem problem) {}

  /// See [Incident#read].
  public List<Incident> incidents(Instant since, Instant until) throws IOException {
    var ended = new ArrayList<Episode>();
    var open = new LinkedHashMap<String, Episode>();
    try (var reader = new StatsDecoder()) {
      for (long hour : store.hours()) {
        for (var frames :
            MinuteFrames.read(store, hour, minuteOf(since), minuteOf(until.plusSeconds(59)))) {
          var health = frames.swarm().flatMap(reader::health);
          if (health.isPresent()) {
            open = advanced(open, frames.minute(), health.get(), ended);
          }
        }
        ended.subList(0, Math.max(0, ended.size() - INCIDENTS_MAX)).clear();
      }
    }
    ended.addAll(open.values());
    return ended.stream()
        .sorted(Comparator.comparingLong(Episode::first))
        .skip(Math.max(0, ended.size() - INCIDENTS_MAX))
        .map(one ->
            new Incident(startOf(one.first), startOf(one.last + 1), shown.apply(one.problem)))
        .toList();
  }

  /// The episodes that are open after `minute`. One minute without a record does not end any.
  private static LinkedHashMap<String, Episode> advanced(
      LinkedHashMap<String, Episode> open,
      long minute,
      RecordedHealth health,
      List<Episode> ended) {
    var problems = new ArrayList<>(health.problems());
    if (health.leader().isEmpty()) {
      // A node cannot come back while there is no leader, so continue the nodes' open incidents.
      open.values().stream()
          .filter(one -> one.problem.problem().kind().equals(Subject.NODE.word()))
          .filter(one -> minute - one.last <= 2)
          .forEach(one -> problems.add(one.problem));
    }
    var next = new LinkedHashMap<String, Episode>();
    for (var problem : problems) {
      var before = open.get(problem.key());
      if (before != null && minute - before.last <= 2) {
        open.remove(problem.key());
        next.put(problem.key(), new Episode(before.first, minute, before.problem.orWorse(problem)));
      } else {
        next.putIfAbsent(problem.key(), new Episode(minute, minute, problem));
      }
    }
    ended.addAll(open.values());
    return next;
  }
}
