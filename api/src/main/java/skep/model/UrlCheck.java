package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The last step of a [Deployment]: the leader sends requests to the stack's URLs.
///
/// @param services names of those whose URLs count
/// @param timeout for the first good response
/// @param deadline present from the time at which all services run
/// @param reason what it waits for, or why it has failed, for people
/// @param hint the next step after a failure
@Json
@RecordBuilder
public record UrlCheck(
    @Json.Property("Services") List<String> services,
    @Json.Property("Timeout") Duration timeout,
    @Json.Property("Deadline") Optional<Instant> deadline,
    @Json.Property("Outcome") UrlOutcome outcome,
    @Json.Property("Reason") String reason,
    @Json.Property("Hint") String hint)
    implements UrlCheckBuilder.With {

  public UrlCheck {
    services = Fields.list(services);
    timeout = Fields.or(timeout, Duration.ZERO);
    deadline = Fields.option(deadline);
    outcome = Fields.need(outcome, "Outcome");
    reason = Fields.text(reason);
    hint = Fields.text(hint);
  }

  /// What the requests have shown.
  public enum UrlOutcome {
    OPEN,
    PASSED,
    FAILED,
    /// No task runs behind a URL, or no port has a web server.
    NO_URL;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  public static UrlCheck of(List<String> services, Duration timeout) {
    return new UrlCheck(services, timeout, Optional.empty(), UrlOutcome.OPEN, "", "");
  }

  /// Whether the leader is sending the requests.
  public boolean isRunning() {
    return outcome == UrlOutcome.OPEN && deadline.isPresent();
  }
}
