package skep.ingress.table;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.ingress.table.IngressFacts.RouteCounters;

/// How the latest requests of one route ended on all nodes, newest first. A few seconds of a busy
/// route are enough to judge it; a quiet one takes up to a minute.
///
/// The error rate of only the last seconds would turn one error on a quiet site into a problem.
///
/// @param windows the same requests over a longer time
public record RouteOutcomes(
    List<Outcome> reports, ErrorWindows windows, Optional<ErrorSpell> spell) {
  public static final RouteOutcomes NONE =
      new RouteOutcomes(List.of(), ErrorWindows.NONE, Optional.empty());

  static final Duration MAX_AGE = Duration.ofMinutes(1);

  /// Covers one report of each node.
  private static final Duration MIN_AGE = Duration.ofSeconds(5);

  static final int ENOUGH_REQUESTS = 20;
  static final int MIN_FAILURES = 5;

  /// @param failed requests with a status of 500 or more, or without a response from a task
  /// @param abandoned requests whose clients left after waiting in vain
  public record Outcome(Instant time, long requests, long failed, long abandoned) {

    public Outcome(Instant time, long requests, long failed) {
      this(time, requests, failed, 0);
    }

    /// @param counted since the node's previous report
    public static Outcome of(Instant time, RouteCounters counted) {
      return new Outcome(
          time,
          counted.requests() - counted.stopped(),
          counted.errors() - counted.stopped(),
          counted.abandoned());
    }

    public Outcome plus(Outcome other) {
      return new Outcome(
          time, requests + other.requests, failed + other.failed, abandoned + other.abandoned);
    }

    boolean isAbove(double percent) {
      return failed * 100.0 > requests * percent;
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
    var latest = kept.stream().reduce(Outcome::plus).orElseThrow();
    return new RouteOutcomes(kept, windows.with(newest), ErrorSpell.after(spell, newest, latest));
  }

  /// With the spell that a node has seen before its session began.
  public RouteOutcomes with(ErrorSpell.SpellReport earlier, Instant now) {
    var told = ErrorSpell.of(earlier, now);
    var all = spell.filter(own -> !own.isExpired(now)).map(told::plus).orElse(told);
    return new RouteOutcomes(reports, windows, Optional.of(all));
  }

  /// The same as [#failure], or else the requests of a spell in which a clear share fails now.
  public Optional<Outcome> shownFailure(Instant since, Instant now, double thresholdPercent) {
    return failure(since, now, thresholdPercent)
        .or(() ->
            spell
                .filter(errors -> errors.lastFailure().isAfter(since))
                .flatMap(errors -> errors.failure(now, thresholdPercent)));
  }

  public boolean isExpired(Instant now) {
    return (reports.isEmpty() || reports.getFirst().time().plus(MAX_AGE).isBefore(now))
        && spell.stream().allMatch(errors -> errors.isExpired(now));
  }

  /// The sum of the requests that make the route a problem: most of the latest failed, or a share
  /// above the threshold has for about a minute.
  ///
  /// @param since earlier requests alone make no problem
  public Optional<Outcome> failure(Instant since, Instant now, double thresholdPercent) {
    var latest =
        reports.stream()
            .filter(report -> report.time().isAfter(since))
            .filter(report -> !report.time().plus(MAX_AGE).isBefore(now))
            .reduce(Outcome::plus);
    return latest
        .filter(sum -> sum.isAbove(Math.max(50, thresholdPercent)) && sum.failed() >= MIN_FAILURES)
        .or(() -> windows.failure(since, now, thresholdPercent).filter(_ -> !isExpired(now)))
        .filter(sum -> sum.failed() >= MIN_FAILURES);
  }
}
