package skep.ingress.table;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.ingress.table.IngressFacts.RouteCounters;

/// How the latest requests of one route ended on all nodes, newest first. A few seconds of a busy
/// route are enough to judge it; a quiet one takes up to a minute.
public record RouteOutcomes(List<Outcome> reports) {
  public static final RouteOutcomes NONE = new RouteOutcomes(List.of());

  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  /// Covers one report of each node.
  private static final Duration MIN_AGE = Duration.ofSeconds(5);

  private static final int ENOUGH_REQUESTS = 20;
  private static final int MIN_FAILURES = 5;

  /// @param failed requests with a status of 500 or more, or without a response from a task
  public record Outcome(Instant time, long requests, long failed) {

    /// @param counted since the node's previous report
    public static Outcome of(Instant time, RouteCounters counted) {
      var answers = counted.answers();
      long failed = Math.max(counted.unanswered(), answers.size() < 5 ? 0 : answers.get(4));
      long answered = answers.stream().mapToLong(count -> count).sum();
      return new Outcome(time, Math.max(answered, failed), failed);
    }
  }

  public RouteOutcomes {
    reports = List.copyOf(reports);
  }

  public RouteOutcomes with(Outcome newest) {
    var kept = new ArrayList<>(List.of(newest));
    long requests = newest.requests();
    for (var report : reports) {
      var limit = requests < ENOUGH_REQUESTS ? MAX_AGE : MIN_AGE;
      if (report.time().plus(limit).isBefore(newest.time())) {
        break;
      }
      kept.add(report);
      requests += report.requests();
    }
    return new RouteOutcomes(kept);
  }

  public boolean isExpired(Instant now) {
    return reports.isEmpty() || reports.getFirst().time().plus(MAX_AGE).isBefore(now);
  }

  /// The sum of the requests after `since`, if most of them failed.
  public Optional<Outcome> failure(Instant since, Instant now) {
    long requests = 0;
    long failed = 0;
    for (var report : reports) {
      if (report.time().isAfter(since) && !report.time().plus(MAX_AGE).isBefore(now)) {
        requests += report.requests();
        failed += report.failed();
      }
    }
    return failed >= MIN_FAILURES && failed * 2 > requests
        ? Optional.of(new Outcome(now, requests, failed))
        : Optional.empty();
  }
}
