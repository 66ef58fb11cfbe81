package skep.health;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.model.ScheduleStatus;
import skep.text.GoDuration;

/// The runs of a scheduled job in words. Times are in the job's time zone, like its cron line.
public final class ScheduleText {
  /// A minute of each hour, or a time of each day or of one day of the week.
  private static final Pattern USUAL =
      Pattern.compile("([0-5]?\\d) (?:\\* \\* \\* \\*|([01]?\\d|2[0-3]) \\* \\* (?:\\*|([0-7])))");

  private static final List<String> DAYS =
      List.of("Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday");

  private ScheduleText() {}

  /// `2026-01-02 03:00`, or `never`.
  public static String last(ScheduleStatus status) {
    return status.lastRun().map(at -> time(status, at)).orElse("never");
  }

  /// `2026-01-03 03:00`, or `stopped`.
  public static String next(ScheduleStatus status) {
    return status.nextRun().map(at -> time(status, at)).orElse("stopped");
  }

  /// `complete`, `failed`, `running, skipped 2026-01-03 03:00`; empty before the first run.
  public static String result(ScheduleStatus status) {
    var skipped = status.lastSkipped().map(at -> ", skipped " + time(status, at)).orElse("");
    var limit = status.exceededLimit().isPresent() ? " (time limit)" : "";
    return status.lastRun().isEmpty() ? "" : status.state().wire() + limit + skipped;
  }

  /// Why the last run has failed, if it took too long.
  public static Optional<String> exceededLimit(ScheduleStatus status) {
    return status
        .exceededLimit()
        .map(limit -> "the run exceeded its time limit of " + GoDuration.format(limit));
  }

  /// `last run 2026-01-02 03:00 complete, next 2026-01-03 03:00 Europe/Berlin`.
  public static String summary(ScheduleStatus status) {
    var last =
        status.lastRun().isEmpty()
            ? "no run yet"
            : "last run " + last(status) + " " + result(status);
    return status.nextRun().isEmpty()
        ? last + ", schedule stopped"
        : last + ", next " + next(status) + " " + status.schedule().timeZone();
  }

  /// `daily at 03:00` for a usual cron line, and `at '0 3 1 * *'` for any other.
  static String words(String cron) {
    if (cron.matches("off|@(hourly|daily|weekly|monthly|yearly)")) {
      return cron.replace("@", "");
    }
    var usual = USUAL.matcher(cron);
    if (!usual.matches()) {
      return "at '" + cron + "'";
    }
    var minute = twoDigits(usual.group(1));
    if (usual.group(2) == null) {
      return "hourly at :" + minute;
    }
    var time = twoDigits(usual.group(2)) + ":" + minute;
    return usual.group(3) == null
        ? "daily at " + time
        : "on %ss at %s".formatted(DAYS.get(Integer.parseInt(usual.group(3)) % DAYS.size()), time);
  }

  private static String twoDigits(String number) {
    return number.length() == 1 ? "0" + number : number;
  }

  private static String time(ScheduleStatus status, Instant at) {
    return time(status.schedule().timeZone(), at);
  }

  /// `2026-01-02 03:00`.
  public static String time(String timeZone, Instant at) {
    try {
      var local = LocalDateTime.ofInstant(at, ZoneId.of(timeZone));
      return local.truncatedTo(ChronoUnit.MINUTES).toString().replace('T', ' ');
    } catch (DateTimeException _) {
      // The managers' time zone database is newer than this one.
      return at.truncatedTo(ChronoUnit.SECONDS).toString();
    }
  }
}
