package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/// How far a [Canary] has come.
///
/// @param startedAt since when it serves beside an old task without a break
@Json
public record CanaryProgress(
    @Json.Property("Rule") CanaryRule rule,
    @Json.Property("StartedAt") Optional<Instant> startedAt,
    @Json.Property("Counts") CanaryCounts counts,
    @Json.Property("Outcome") CanaryOutcome outcome) {

  public CanaryProgress {
    rule = Fields.need(rule, "Rule");
    startedAt = Fields.option(startedAt);
    counts = Fields.or(counts, CanaryCounts.NONE);
    outcome = Fields.need(outcome, "Outcome");
  }

  /// What a canary has shown. After any outcome but `FAILED`, the rollout goes on.
  public enum CanaryOutcome {
    OPEN,
    FAILED,
    PASSED,
    TOO_FEW_REQUESTS,
    /// Only earlier versions end a canary in this way.
    NO_OLD_TASK;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  public static CanaryProgress begun(CanaryRule rule) {
    return new CanaryProgress(rule, Optional.empty(), CanaryCounts.NONE, CanaryOutcome.OPEN);
  }

  public CanaryProgress started(Instant now) {
    return new CanaryProgress(rule, Optional.of(now), counts, outcome);
  }

  /// The time begins again when both sides serve. The counts stay.
  public CanaryProgress interrupted() {
    return new CanaryProgress(rule, Optional.empty(), counts, outcome);
  }

  public CanaryProgress with(CanaryCounts newer, CanaryOutcome result) {
    return new CanaryProgress(rule, startedAt, newer, result);
  }

  public boolean isOpen() {
    return outcome == CanaryOutcome.OPEN;
  }

  public Optional<Instant> endsAt() {
    return startedAt.map(start -> start.plus(rule.duration()));
  }

  /// For people.
  public String text() {
    return switch (outcome) {
      case OPEN ->
          startedAt.isEmpty()
              ? "the canary is starting"
              : "%s; so far %s".formatted(StatusTexts.canary(rule), counts.text());
      case FAILED -> counts.failureText("the canary") + "; --canary 0 deploys without one";
      case PASSED, TOO_FEW_REQUESTS -> passedText();
      case NO_OLD_TASK -> "the canary has nothing to compare with, because no old task runs";
    };
  }

  private String passedText() {
    if (counts.requests() == 0) {
      return "no visitor reached the canary";
    }
    var answered =
        "the canary answered %d of %d requests, the old tasks %d of %d"
            .formatted(
                counts.requests() - counts.failed(),
                counts.requests(),
                counts.oldRequests() - counts.oldFailed(),
                counts.oldRequests());
    return counts.hasMoreFailures()
        ? answered + "; too few different visitors failed to blame the new version"
        : answered;
  }
}
