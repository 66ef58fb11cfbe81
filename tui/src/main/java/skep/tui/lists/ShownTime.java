package skep.tui.lists;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import skep.health.Plot;
import skep.health.PlotUnit;
import skep.health.problems.PastMinute;
import skep.protocol.StatsHistory;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

/// The time that the dashboard shows, with what is recorded of it.
///
/// @param at start of a past minute; empty: the present
/// @param data the last response, which may be to an earlier query
public record ShownTime(PlotRange range, Optional<Instant> at, RecordedData data) {
  public static final ShownTime NOW =
      new ShownTime(PlotRange.HOUR, Optional.empty(), RecordedData.NOTHING);

  /// One subject's numbers, with the range that they are of.
  public record SeriesInRange(StatsHistory history, StatsSeries series) {
    public Plot plot(PlotUnit unit, Function<StatsPoint, Optional<? extends Number>> value) {
      var values = history.values(series, value).stream().map(one -> one.orElse(Double.NaN));
      return Plot.of(history.since(), history.step(), values.toList(), unit);
    }
  }

  public ShownTime with(PlotRange range) {
    return new ShownTime(range, at, data);
  }

  public ShownTime with(RecordedData data) {
    return new ShownTime(range, at, data);
  }

  public ShownTime at(Optional<Instant> at) {
    return new ShownTime(range, at, data);
  }

  public boolean isPast() {
    return at.isPresent();
  }

  /// The past minute that the screen shows: the previous one until the next has been read.
  public Optional<Instant> shown() {
    return at.map(wanted -> data.query().at().orElse(wanted));
  }

  /// The swarm's state in the past; empty in the present, and where none was recorded.
  public Optional<PastMinute> state() {
    return minute().filter(minute -> isPast() && minute.hasState());
  }

  /// Why there is no [#state] in the past.
  public String gap() {
    if (data.query().at().isEmpty()) {
      return RecordedData.NOTHING.gap();
    }
    return data.minute().isEmpty() ? data.gap() : "nothing was recorded in this minute";
  }

  /// Of the past minute, or of the last recorded one.
  public Optional<StatsPoint> numbers(SeriesKind kind, String name) {
    return minute().flatMap(minute -> minute.numbers(kind, name));
  }

  public Optional<SeriesInRange> series(SeriesKind kind, String name) {
    return data.histories().stream()
        .flatMap(all -> all.find(kind, name).map(one -> new SeriesInRange(all, one)).stream())
        .findFirst();
  }

  public Optional<Instant> recordedSince() {
    return data.histories().stream().findFirst().flatMap(StatsHistory::recordedSince);
  }

  private Optional<PastMinute> minute() {
    return data.minute().filter(_ -> data.query().at().isPresent() == isPast());
  }
}
