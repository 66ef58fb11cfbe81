package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.CanaryProgress.CanaryOutcome;

/// How the old and the new tasks of a service respond while both serve.
///
/// @param takesBack whether a worse version is stopped; otherwise only the verdict tells of it
/// @param followsVisitors whether a browser stays on one version, as after a canary
/// @param urlTimeout how long the new version may take for a good response at its URL
/// @param outcome so far. It is `OPEN` for a service without a route, whose requests nobody counts
/// @param reason why the new version has failed, or what the old tasks wait for
/// @param awaitsUrl whether the old tasks stay until the leader has judged the release
/// @param urlDeadline present while that takes longer than the observation
/// @param doubtedUntil the old tasks stay until then, because the new ones may be worse
/// @param admitted ids of the new tasks that get visitors beside the old ones; absent: all do
@Json
@RecordBuilder
public record Comparison(
    @Json.Property("TakesBack") boolean takesBack,
    @Json.Property("FollowsVisitors") boolean followsVisitors,
    @Json.Property("UrlTimeout") Duration urlTimeout,
    @Json.Property("Outcome") CanaryOutcome outcome,
    @Json.Property("Reason") String reason,
    @Json.Property("AwaitsUrl") boolean awaitsUrl,
    @Json.Property("UrlDeadline") Optional<Instant> urlDeadline,
    @Json.Property("DoubtedUntil") Optional<Instant> doubtedUntil,
    @Json.Property("Admitted") Optional<List<String>> admitted)
    implements ComparisonBuilder.With {

  public Comparison {
    urlTimeout = Fields.or(urlTimeout, Duration.ZERO);
    outcome = Fields.need(outcome, "Outcome");
    reason = Fields.text(reason);
    urlDeadline = Fields.option(urlDeadline);
    doubtedUntil = Fields.option(doubtedUntil);
    admitted = Fields.option(admitted);
  }

  public static Comparison begun(
      boolean takesBack, boolean followsVisitors, Duration urlTimeout, boolean hasRoute) {
    return ComparisonBuilder.builder()
        .takesBack(takesBack)
        .followsVisitors(followsVisitors)
        .urlTimeout(urlTimeout)
        .outcome(hasRoute ? CanaryOutcome.TOO_FEW_REQUESTS : CanaryOutcome.OPEN)
        .awaitsUrl(takesBack && urlTimeout.isPositive())
        .build();
  }

  public boolean hasFailed() {
    return outcome == CanaryOutcome.FAILED;
  }

  public Comparison failed(String why) {
    return withoutUrlWait()
        .withOutcome(CanaryOutcome.FAILED)
        .withReason(why)
        .withAdmitted(takesBack ? admitted : Optional.empty())
        .withDoubtedUntil(Optional.empty());
  }

  /// The same after the old or the new tasks have gone.
  public Comparison ended() {
    return hasFailed() ? this : withoutUrlWait().withDoubtedUntil(Optional.empty());
  }

  public Comparison withoutUrlWait() {
    return withAwaitsUrl(false).withUrlDeadline(Optional.empty()).withReason("");
  }
}
