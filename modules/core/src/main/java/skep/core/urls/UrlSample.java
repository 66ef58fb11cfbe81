package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import skep.ingress.table.RouteOutcomes;
import skep.model.VisitorCounts;

/// How the requests for one URL have ended, oldest first: the leader's own, or those of visitors.
public record UrlSample(List<RouteOutcomes.Outcome> outcomes) {
  public static final UrlSample NONE = new UrlSample(List.of());

  private static final int OUTCOMES_MAX = 1_000;

  /// Failures are over after so many good requests in at least this time.
  private static final int CALM_REQUESTS = 20;

  private static final Duration CALM_TIME = Duration.ofSeconds(4);

  public UrlSample with(Instant time, long requests, long failed) {
    var added = Stream.of(new RouteOutcomes.Outcome(time, requests, failed));
    return new UrlSample(Stream.concat(last(OUTCOMES_MAX).outcomes.stream(), added).toList());
  }

  public long requests() {
    return outcomes.stream().mapToLong(RouteOutcomes.Outcome::requests).sum();
  }

  public long failed() {
    return outcomes.stream().mapToLong(RouteOutcomes.Outcome::failed).sum();
  }

  boolean isEmpty() {
    return outcomes.isEmpty();
  }

  boolean hasGoodResponse() {
    return failed() < requests();
  }

  /// The share of the requests that have failed.
  double share() {
    return (double) failed() / Math.max(1, requests());
  }

  /// The time of the first outcome, which must exist.
  Instant start() {
    return outcomes.getFirst().time();
  }

  /// The time of the last failure, which must exist.
  Instant lastFailure() {
    return outcomes.reversed().stream()
        .filter(it -> it.failed() > 0)
        .findFirst()
        .orElseThrow()
        .time();
  }

  UrlSample since(Instant time) {
    return new UrlSample(outcomes.stream().filter(it -> !it.time().isBefore(time)).toList());
  }

  UrlSample last(int count) {
    return new UrlSample(outcomes.subList(Math.max(0, outcomes.size() - count), outcomes.size()));
  }

  /// The outcomes since the current failures began; empty if there were none, or they are over.
  ///
  /// @param limit the share of failures that is usual
  UrlSample trouble(double limit) {
    int from = outcomes.size();
    long calm = 0;
    var lastBad = Instant.EPOCH;
    for (int i = 0; i < outcomes.size(); i++) {
      var outcome = outcomes.get(i);
      calm += outcome.requests();
      if (outcome.failed() > limit * outcome.requests()) {
        from = Math.min(from, i);
        calm = 0;
        lastBad = outcome.time();
      } else if (calm >= CALM_REQUESTS && !outcome.time().isBefore(lastBad.plus(CALM_TIME))) {
        from = outcomes.size();
      }
    }
    return last(outcomes.size() - from);
  }

  /// The failures of this sample and of another one, with each request as a visitor.
  ///
  /// Only the sum of the shares is rounded. Against a much smaller sample, all the evidence lies in
  /// the last percent of the share.
  VisitorCounts against(long otherRequests, long otherFailed) {
    double percent = 100.0 * requests() / Math.max(1, requests() + otherRequests);
    long shares = (long) Math.ceil(percent * (failed() + otherFailed));
    return new VisitorCounts(requests(), failed(), otherFailed, shares);
  }
}
