package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The leader's judgement of a [Deployment] by the stack's URLs.
///
/// @param services names of those whose URLs have to work; the others must not get worse
/// @param timeout for the first good response
/// @param deadline present from the time at which all services run
/// @param reason what it waits for, what it has seen, or why it has failed, for people
/// @param hint the next step after a failure
/// @param baselines of the URLs of which anything is known
@Json
@RecordBuilder
public record UrlCheck(
    @Json.Property("Services") List<String> services,
    @Json.Property("Timeout") Duration timeout,
    @Json.Property("Deadline") Optional<Instant> deadline,
    @Json.Property("Outcome") UrlOutcome outcome,
    @Json.Property("Reason") String reason,
    @Json.Property("Hint") String hint,
    @Json.Property("Baselines") List<UrlBaseline> baselines)
    implements UrlCheckBuilder.With {

  public UrlCheck {
    services = Fields.list(services);
    timeout = Fields.or(timeout, Duration.ZERO);
    deadline = Fields.option(deadline);
    outcome = Fields.need(outcome, "Outcome");
    reason = Fields.text(reason);
    hint = Fields.text(hint);
    baselines = Fields.list(baselines);
  }

  /// The requests that the visitors of one URL last got from a good release.
  ///
  /// @param failsProbes whether a later release has failed the leader's requests, and stayed
  /// @param failsVisitors the same for the requests of visitors
  /// @param hasWorked whether it gave the leader a good response before the release. This is stored
  ///   only for a URL that has a `response`, would otherwise not have to work, or has failed since
  /// @param wasDown whether it gave the leader only failures before the release, and no earlier
  ///   release had broken it
  /// @param failure of the leader's requests to the tasks that serve, until one gets a good
  ///   response; for people
  /// @param response the URL's response under the last release that succeeded, if that is known
  @Json
  @RecordBuilder
  public record UrlBaseline(
      @Json.Property("Url") String url,
      @Json.Property("Requests") long requests,
      @Json.Property("Failed") long failed,
      @Json.Property("FailsProbes") boolean failsProbes,
      @Json.Property("FailsVisitors") boolean failsVisitors,
      @Json.Property("Worked") boolean hasWorked,
      @Json.Property("WasDown") boolean wasDown,
      @Json.Property("Failure") Optional<String> failure,
      @Json.Property("Response") Optional<UrlResponse> response)
      implements UrlBaselineBuilder.With {
    public UrlBaseline {
      url = Fields.text(url);
      failure = Fields.option(failure);
      response = Fields.option(response);
    }

    public UrlBaseline asWorking() {
      return withHasWorked(true);
    }

    public boolean isFailing() {
      return failsProbes || failsVisitors;
    }

    /// Whether the leader has seen the URL down, before the release or since.
    public boolean hasOutage() {
      return wasDown || failure.isPresent();
    }
  }

  /// The status with which a task has responded to the leader's request for `path`.
  @Json
  public record UrlResponse(
      @Json.Property("Path") String path, @Json.Property("Status") int status) {
    public UrlResponse {
      path = Fields.text(path);
    }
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
    return UrlCheckBuilder.builder()
        .services(services)
        .timeout(timeout)
        .outcome(UrlOutcome.OPEN)
        .build();
  }

  /// Whether all services run, and only this check is open.
  public boolean isRunning() {
    return outcome == UrlOutcome.OPEN && deadline.isPresent();
  }
}
