package skep.cluster.agent;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.RouteOutcomes;
import skep.model.RouteSpec.Match;

/// Follows the errors of this node's routes, so that a new leader learns since when they fail.
final class RouteErrors {
  private record Seen(RouteCounters counters, RouteOutcomes outcomes) {}

  private Map<Match, Seen> routes = new LinkedHashMap<>();

  void counted(List<RouteCounters> all, Instant now) {
    var next = new LinkedHashMap<Match, Seen>();
    for (var counters : all) {
      // The first counters may be those of a proxy that has run for long.
      var seen = routes.getOrDefault(counters.match(), new Seen(counters, RouteOutcomes.NONE));
      var outcome = RouteOutcomes.Outcome.of(now, counters.since(seen.counters()));
      var outcomes = outcome.requests() > 0 ? seen.outcomes().with(outcome) : seen.outcomes();
      next.put(
          counters.match(),
          new Seen(counters, outcomes.isExpired(now) ? RouteOutcomes.NONE : outcomes));
    }
    routes = next;
  }

  /// The last counters, each with its spell of errors.
  List<RouteCounters> withSpells(Instant now) {
    return routes.values().stream()
        .map(it -> it.counters().withSpell(it.outcomes().spell().map(spell -> spell.report(now))))
        .toList();
  }
}
