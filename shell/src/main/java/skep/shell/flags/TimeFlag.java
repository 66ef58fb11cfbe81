package skep.shell.flags;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Optional;
import skep.text.GoDuration;

/// Points in time as Docker's `--since` and `--until` take them: how long ago (`42m`), a date, a
/// date and time with or without a zone, or seconds since 1970. Also days and weeks ago (`1d`,
/// `2w`), and a time of day (`03:00`), which means the last time that it was.
public final class TimeFlag {
  private TimeFlag() {}

  /// @param zone of times that say none
  /// @throws IllegalArgumentException saying how to write it
  public static Instant parse(String text, Instant now, ZoneId zone) {
    if (text.matches("\\d{1,4}[dw]")) {
      int days = Integer.parseInt(text, 0, text.length() - 1, 10) * (text.endsWith("w") ? 7 : 1);
      return now.minus(Duration.ofDays(days));
    }
    if (isTimeOfDay(text)) {
      var time = LocalTime.parse(text.indexOf(':') == 1 ? "0" + text : text);
      var today = now.atZone(zone).toLocalDate();
      var at = today.atTime(time).atZone(zone).toInstant();
      return at.isAfter(now) ? today.minusDays(1).atTime(time).atZone(zone).toInstant() : at;
    }
    try {
      return now.minus(GoDuration.parse(text));
    } catch (IllegalArgumentException _) {
      return absolute(text, zone);
    }
  }

  /// The end of a range. At 03:00, `--since 02:55 --until 03:05` ends today, not yesterday.
  public static Instant parseEnd(String text, Optional<Instant> since, Instant now, ZoneId zone) {
    var end = parse(text, now, zone);
    return isTimeOfDay(text) && since.filter(end::isBefore).isPresent()
        ? end.atZone(zone).plusDays(1).toInstant()
        : end;
  }

  private static boolean isTimeOfDay(String text) {
    return text.matches("([01]?\\d|2[0-3])(:[0-5]\\d){1,2}");
  }

  private static Instant absolute(String text, ZoneId zone) {
    try {
      if (text.matches("\\d{5,}(\\.\\d+)?")) {
        var seconds = new BigDecimal(text);
        long whole = seconds.longValue();
        return Instant.ofEpochSecond(
            whole, seconds.subtract(BigDecimal.valueOf(whole)).movePointRight(9).longValue());
      }
      if (text.endsWith("Z") || text.matches(".*T.*[+-]\\d\\d:\\d\\d")) {
        return OffsetDateTime.parse(text).toInstant();
      }
      return text.contains("T")
          ? LocalDateTime.parse(text).atZone(zone).toInstant()
          : LocalDate.parse(text).atStartOfDay(zone).toInstant();
    } catch (DateTimeException _) {
      throw new IllegalArgumentException(
          "no time: write it as 42m (ago), 2026-11-22, 2026-11-22T14:03:00 or"
              + " 2026-11-22T14:03:00Z");
    }
  }

  /// Seconds since 1970 as the API takes them.
  public static String seconds(Instant time) {
    return "%d.%09d".formatted(time.getEpochSecond(), time.getNano());
  }
}
