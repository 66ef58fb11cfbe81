package skep.model;

import io.avaje.jsonb.Json;
import java.util.Map;
import java.util.Optional;

/// When a job runs. It is given as labels of the service, because Docker's clients drop fields that
/// they do not know when they update it.
///
/// @param cron five fields as in a crontab, or a name such as `@daily`
/// @param timeZone an IANA name such as `Europe/Berlin`
@Json
public record JobSchedule(
    @Json.Property("Cron") String cron, @Json.Property("TimeZone") String timeZone) {
  public static final String LABEL = "skep.schedule";
  public static final String ZONE_LABEL = "skep.schedule.timezone";
  public static final String TIME_LIMIT_LABEL = "skep.schedule.time-limit";

  public JobSchedule {
    // To the managers' parser `sun` is 7, which cannot begin a range. Every version reads 0.
    cron = Fields.text(cron).strip().replaceAll("(?i)\\bsun-(?!sun|7)", "0-");
    timeZone = Fields.text(timeZone).isBlank() ? "UTC" : timeZone.strip();
  }

  /// The schedule that a service's labels ask for, valid or not.
  public static Optional<JobSchedule> of(Map<String, String> labels) {
    var cron = labels.get(LABEL);
    return cron == null
        ? Optional.empty()
        : Optional.of(new JobSchedule(cron, labels.getOrDefault(ZONE_LABEL, "")));
  }

  /// Whether a label is one of a schedule, or a misspelling that begins like them.
  public static boolean isLabel(String name) {
    return name.equals(LABEL) || name.startsWith(LABEL + ".");
  }
}
