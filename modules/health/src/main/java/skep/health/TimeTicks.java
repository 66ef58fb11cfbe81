package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;

/// Round local times for the labels of a time axis. Midnight is labelled with its date.
final class TimeTicks {
  /// Columns from one label to the next, at least.
  private static final int SPACING = 9;

  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT);
  private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("MMM d", Locale.ROOT);

  record Tick(Instant time, String label) {}

  private TimeTicks() {}

  static List<Tick> between(Instant from, Instant until, int columns, ZoneId zone) {
    long least = Math.ceilDiv(Duration.between(from, until).toMinutes() * SPACING, columns);
    long minutes =
        LongStream.of(1, 2, 5, 10, 15, 20, 30, 60, 120, 180, 240, 360, 480, 720)
            .filter(step -> step >= least)
            .findFirst()
            .orElse(Math.ceilDiv(least, 1440) * 1440);
    var ticks = new ArrayList<Tick>();
    for (var local = from.atZone(zone).toLocalDate().atStartOfDay();
        !local.atZone(zone).toInstant().isAfter(until);
        local = local.plusMinutes(minutes)) {
      var time = local.atZone(zone);
      if (!time.toInstant().isBefore(from)) {
        var format = time.toLocalTime().equals(LocalTime.MIDNIGHT) ? DAY : TIME;
        ticks.add(new Tick(time.toInstant(), format.format(time)));
      }
    }
    return ticks;
  }
}
