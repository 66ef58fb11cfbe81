package skep.core.cron;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import skep.text.Failures;

/// A cron line in a time zone.
///
/// The library sees only local dates and times. Daylight saving is handled here, as in Vixie cron,
/// so that the rule does not change with the library. A line with fixed hours fires once when its
/// time occurs twice, and at the end of the gap when its time is skipped. A line whose hour field
/// begins with `*` follows the clock, so it also fires during a repeated hour. A date must match
/// both day fields if one of them begins with `*`, and else either.
public final class CronSchedule {
  private static final int LENGTH_MAX = 256;
  private static final int FIELDS = 5;
  private static final String FORM =
      "write MINUTE HOUR DAY MONTH WEEKDAY, such as '0 3 * * *', or @hourly, @daily, @weekly or"
          + " @monthly";

  /// Any time will do: it only shows that a line fires at all.
  private static final LocalDateTime PROBE = LocalDateTime.of(2024, 1, 1, 0, 0);

  private final ExecutionTime times;
  private final Set<DayOfWeek> weekdays;
  private final ZoneId zone;
  private final boolean hasFixedHours;

  private CronSchedule(
      ExecutionTime times, Set<DayOfWeek> weekdays, ZoneId zone, boolean hasFixedHours) {
    this.weekdays = weekdays;
    this.times = times;
    this.zone = zone;
    this.hasFixedHours = hasFixedHours;
  }

  /// @throws IllegalArgumentException with one line that has the cause and the fix
  public static CronSchedule parse(String line, String timeZone) {
    if (line.length() > LENGTH_MAX || timeZone.length() > LENGTH_MAX) {
      throw new IllegalArgumentException(
          "a schedule or time zone has at most %d characters".formatted(LENGTH_MAX));
    }
    var fields = List.of(expanded(line.strip()).split("\\s+", -1));
    if (fields.size() != FIELDS) {
      throw invalid(
          line,
          fields.size() == FIELDS + 1
              ? "it has 6 fields, and seconds are not supported"
              : "it needs 5 fields");
    }
    ExecutionTime times;
    boolean fires;
    var weekdays = EnumSet.allOf(DayOfWeek.class);
    try {
      var dates = String.join(" ", fields.subList(0, FIELDS - 1));
      var weekday = fields.getLast();
      times = times(dates + " " + weekday);
      if (fields.get(2).startsWith("*") || weekday.startsWith("*")) {
        var onAnyWeekday = times(dates + " *");
        // Stored lines such as `0 0 30 2 */2` must stay valid.
        if (fires(onAnyWeekday)) {
          times = onAnyWeekday;
          weekdays = weekdays(weekday);
        }
      }
      fires = fires(times);
    } catch (RuntimeException e) {
      // The library also throws index and null pointer exceptions at malformed fields.
      throw invalid(
          line,
          e instanceof IllegalArgumentException
              ? Failures.message(e)
                  .replace("Failed to parse cron expression. ", "")
                  .replaceFirst("[.!]$", "")
              : "a field is malformed");
    }
    if (!fires) {
      throw invalid(line, "there is no such date");
    }
    return new CronSchedule(times, weekdays, zone(timeZone), !fields.get(1).startsWith("*"));
  }

  private static ExecutionTime times(String line) {
    var parser = new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));
    return ExecutionTime.forCron(parser.parse(line).validate());
  }

  private static boolean fires(ExecutionTime times) {
    return times.nextExecution(PROBE.atZone(ZoneOffset.UTC)).isPresent();
  }

  private static EnumSet<DayOfWeek> weekdays(String field) {
    var midnights = times("0 0 * * " + field);
    var days = EnumSet.noneOf(DayOfWeek.class);
    var at = PROBE.atZone(ZoneOffset.UTC);
    do {
      at = midnights.nextExecution(at).orElseThrow();
    } while (days.add(at.getDayOfWeek()));
    return days;
  }

  /// The first time of the schedule that is later than `after`.
  public Instant next(Instant after) {
    return hasFixedHours ? nextOnce(after) : nextByClock(after);
  }

  private Instant nextOnce(Instant after) {
    var local = LocalDateTime.ofInstant(after, zone);
    while (true) {
      local = nextLocal(local);
      var change = zone.getRules().getTransition(local);
      // Of a time that occurs twice, atZone takes the first.
      var at =
          change != null && change.isGap() ? change.getInstant() : local.atZone(zone).toInstant();
      if (at.isAfter(after)) {
        return at;
      }
    }
  }

  /// Tries one period of constant offset after the other.
  private Instant nextByClock(Instant after) {
    var from = after;
    var offset = zone.getRules().getOffset(after);
    var change = zone.getRules().nextTransition(after);
    while (true) {
      var at = nextLocal(LocalDateTime.ofInstant(from, offset)).toInstant(offset);
      if (change == null || at.isBefore(change.getInstant())) {
        return at;
      }
      from = change.getInstant().minusSeconds(1);
      offset = change.getOffsetAfter();
      change = zone.getRules().nextTransition(change.getInstant());
    }
  }

  private LocalDateTime nextLocal(LocalDateTime after) {
    var next = nextOnAnyWeekday(after);
    while (!weekdays.contains(next.getDayOfWeek())) {
      next = nextOnAnyWeekday(next.with(LocalTime.MAX));
    }
    return next;
  }

  private LocalDateTime nextOnAnyWeekday(LocalDateTime after) {
    return times
        .nextExecution(after.truncatedTo(ChronoUnit.MINUTES).atZone(ZoneOffset.UTC))
        .map(ZonedDateTime::toLocalDateTime)
        .orElseThrow();
  }

  private static String expanded(String line) {
    return switch (line.toLowerCase(Locale.ROOT)) {
      case "@hourly" -> "0 * * * *";
      case "@daily", "@midnight" -> "0 0 * * *";
      case "@weekly" -> "0 0 * * 0";
      case "@monthly" -> "0 0 1 * *";
      case "@yearly", "@annually" -> "0 0 1 1 *";
      default -> line;
    };
  }

  private static ZoneId zone(String name) {
    try {
      return ZoneId.of(name);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "unknown time zone '%s'; use an IANA name such as Europe/Berlin, or UTC"
              .formatted(oneLine(name)),
          e);
    }
  }

  private static IllegalArgumentException invalid(String line, String why) {
    return new IllegalArgumentException(
        oneLine("invalid schedule '%s': %s; %s".formatted(line, why, FORM)));
  }

  private static String oneLine(String text) {
    return text.replaceAll("\\s+", " ");
  }
}
