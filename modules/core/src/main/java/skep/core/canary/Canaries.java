package skep.core.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;

/// Reads the canaries of services, and records their counts.
public final class Canaries {
  /// How often the log gets counts that decide nothing.
  private static final Duration STORE_PERIOD = Duration.ofSeconds(5);

  private Canaries() {}

  /// The service's canary if it is open, and of this version.
  public static Optional<Canary> open(ClusterState state, String serviceId, Version specVersion) {
    return state
        .service(serviceId)
        .flatMap(service -> Trials.of(state, service).canary())
        .filter(canary -> canary.specVersion().equals(specVersion) && canary.progress().isOpen());
  }

  /// The canary with the counts of all nodes; empty if they need not be stored yet. Those of a new
  /// leader may be below the stored ones, until all nodes have reported to it.
  ///
  /// @param completeAt every node has reported its requests until then. Only this ends a canary,
  ///   because the clock also runs while nobody looks
  public static Optional<Canary> counted(
      Canary canary, CanaryCounts counts, Optional<Instant> completeAt, Instant now) {
    var progress = canary.progress();
    boolean isNews = counts.total() > progress.counts().total();
    int percent = progress.rule().percent();
    var outcome = CanaryJudge.outcome(counts, percent);
    var shown = counts;
    if (outcome != CanaryOutcome.FAILED && counts.total() < progress.counts().total()) {
      shown = progress.counts();
      if (shown.visitors().isPresent()) {
        outcome = CanaryJudge.outcome(shown, percent);
      }
    }
    boolean isOver =
        completeAt.flatMap(at -> progress.endsAt().filter(end -> !at.isBefore(end))).isPresent();
    boolean isDue = Duration.between(canary.updatedAt(), now).abs().compareTo(STORE_PERIOD) >= 0;
    if (outcome == CanaryOutcome.FAILED || isOver) {
      return Optional.of(canary.with(progress.with(shown, outcome), now));
    }
    return isDue && isNews
        ? Optional.of(canary.with(progress.with(shown, CanaryOutcome.OPEN), now))
        : Optional.empty();
  }
}
