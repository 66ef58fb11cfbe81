package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.model.Fields;
import skep.protocol.model.SeriesKind;

/// Response to `GET /skep/stats/history?name=&since=&until=&points=`: recorded numbers over a range
/// of time. Any manager answers, also without a leader.
///
/// @param since start of the first step
/// @param until end of the range, at the latest the end of the last recorded minute
/// @param step whole minutes
/// @param recordedSince the oldest minute that is kept; absent: nothing has been recorded yet
/// @param notes why numbers are missing, for people, such as a full disk
/// @param series by kind and name
@Json
public record StatsHistory(
    @Json.Property("Since") Instant since,
    @Json.Property("Until") Instant until,
    @Json.Property("Step") Duration step,
    @Json.Property("RecordedSince") Optional<Instant> recordedSince,
    @Json.Property("Notes") List<String> notes,
    @Json.Property("Series") List<StatsSeries> series) {
  public static final String PATH = "/skep/stats/history";

  /// The most steps of a response.
  public static final int MAX_POINTS = 500;

  public StatsHistory {
    since = Fields.need(since, "Since");
    until = Fields.need(until, "Until");
    step = Fields.need(step, "Step");
    recordedSince = Fields.option(recordedSince);
    notes = Fields.list(notes);
    series = Fields.list(series);
  }

  public Optional<StatsSeries> find(SeriesKind kind, String name) {
    return series.stream().filter(one -> one.kind() == kind && one.name().equals(name)).findFirst();
  }

  /// The number of steps in the range; the last one may be cut short.
  public int steps() {
    return (int) Math.ceilDiv(Duration.between(since, until).toSeconds(), step.toSeconds());
  }

  /// One value for each step, for a plot; empty at a gap.
  public List<Optional<Double>> values(
      StatsSeries of, Function<StatsPoint, Optional<? extends Number>> value) {
    var values = new ArrayList<>(Collections.nCopies(steps(), Optional.<Double>empty()));
    for (var point : of.points()) {
      int index = (int) Duration.between(since, point.time()).dividedBy(step);
      values.set(index, value.apply(point).map(Number::doubleValue));
    }
    return values;
  }
}
