package skep.tui.lists;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// How much time the plots show.
public enum PlotRange {
  HOUR("hour", Duration.ofHours(1), 60, Duration.ofMinutes(1)),
  DAY("day", Duration.ofDays(1), 144, Duration.ofMinutes(20)),
  TWO_WEEKS("two weeks", Duration.ofDays(14), 168, Duration.ofHours(6));

  private final String title;
  private final Duration length;
  private final int points;
  private final Duration stride;

  PlotRange(String title, Duration length, int points, Duration stride) {
    this.title = title;
    this.length = length;
    this.points = points;
    this.stride = stride;
  }

  public String title() {
    return title;
  }

  public Duration length() {
    return length;
  }

  public int points() {
    return points;
  }

  /// How far one key moves through time: about a column of a plot.
  public Duration stride() {
    return stride;
  }

  public PlotRange next() {
    return switch (this) {
      case HOUR -> DAY;
      case DAY -> TWO_WEEKS;
      case TWO_WEEKS -> HOUR;
    };
  }

  /// The end of a window of `length` that shows `at`; empty if the one that ends now does. It moves
  /// by half its length, so most steps through time need no new numbers.
  public static Optional<Instant> windowEnd(Duration length, Instant at, Instant now) {
    if (at.isAfter(now.minus(length.multipliedBy(3).dividedBy(4)))) {
      return Optional.empty();
    }
    long half = length.toSeconds() / 2;
    return Optional.of(
        Instant.ofEpochSecond(Math.floorDiv(at.getEpochSecond(), half) * half + half * 3 / 2));
  }
}
