package skep.cluster.dispatcher;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.core.canary.Canaries;
import skep.core.canary.CanaryJudge;
import skep.core.canary.SideCounts;
import skep.core.canary.Trials;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.CanaryReport;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;
import skep.model.Node.NodeState;
import skep.model.VisitorCounts;

/// Adds up what the nodes count for versions on trial. A report is cumulative and replaces the
/// node's last, so a new leader has the whole sums after one report of each node. Runs on the
/// dispatcher's loop.
final class CanaryTally {
  /// A leader that was suspended first reads old reports. One that comes this much later is new.
  private static final Duration BACKLOG = Duration.ofSeconds(1);

  /// Without a report for this long, the leader has been away.
  private static final Duration GAP = Duration.ofSeconds(5);

  /// The longest time for which a leader that has not watched a canary waits for visitors.
  private static final Duration WATCH_MAX = Duration.ofMinutes(2);

  /// The reports of one node after the end of a canary's time.
  private record Heard(Instant end, Instant first, Instant last) {
    boolean covers(Instant time) {
      return end.equals(time) && !last.isBefore(first.plus(BACKLOG));
    }
  }

  private record NodeCounts(
      Version specVersion,
      TreeMap<String, List<CanaryReport>> byNode,
      TreeMap<String, Heard> heard) {}

  private final TreeMap<String, NodeCounts> byService = new TreeMap<>();

  /// The beginning of the time in which reports have come without a gap.
  private Instant watchedSince = Instant.EPOCH;

  private Instant lastReport = Instant.EPOCH;

  void clear() {
    byService.clear();
    lastReport = Instant.EPOCH;
  }

  /// @param reports one for each route
  void take(ClusterState state, String nodeId, List<CanaryReport> reports, Instant now) {
    follow(state);
    var own = new TreeMap<String, List<CanaryReport>>();
    for (var report : reports) {
      if (isOpen(state, report.serviceId(), report.specVersion())) {
        own.computeIfAbsent(report.serviceId(), _ -> new ArrayList<>()).add(report);
      }
    }
    own.forEach((id, ofRoutes) ->
        counts(id, ofRoutes.getFirst().specVersion()).byNode().put(nodeId, ofRoutes));
    if (Duration.between(lastReport, now).abs().compareTo(GAP) > 0) {
      watchedSince = now;
    }
    lastReport = now;
    // A node whose proxy is down has nothing to count, and reports that.
    byService.forEach((id, counts) ->
        endOf(state, id, counts)
            .filter(end -> !now.isBefore(end))
            .ifPresent(end ->
                counts
                    .heard()
                    .merge(
                        nodeId,
                        new Heard(end, now, now),
                        (known, next) ->
                            known.end().equals(end) ? new Heard(end, known.first(), now) : next)));
  }

  /// The sum for each open canary, and for each comparison that has reports.
  ///
  /// @param isRouted whether the nodes count the requests of this service's canary
  List<SideCounts> sums(ClusterState state, Predicate<String> isRouted, Instant now) {
    follow(state);
    var sums = new ArrayList<SideCounts>();
    byService.forEach((id, counts) -> {
      var sum = sum(counts);
      var completeAt =
          endOf(state, id, counts)
              .filter(end -> !now.isBefore(end))
              .filter(end ->
                  !isRouted.test(id)
                      || (haveAllReported(state, counts, end) && hasWatched(state, id, sum, now)));
      var report = new CanaryReport(id, counts.specVersion(), sum, List.of(), oldWaiting(counts));
      sums.add(new SideCounts(report, completeAt));
    });
    return sums;
  }

  /// Whether a route leads to the service's canary. The published table may be behind the state.
  static boolean isRouted(ClusterState state, String serviceId) {
    return IngressRouter.httpRoutes(state).stream()
        .anyMatch(route -> route.serviceId().equals(serviceId) && route.canary().isPresent());
  }

  /// A leader that was away may have sent the nodes their tables only now. Too few visitors are
  /// then no result yet.
  private boolean hasWatched(ClusterState state, String id, CanaryCounts sum, Instant now) {
    var rule =
        Trials.of(state, state.service(id).orElseThrow()).canary().orElseThrow().progress().rule();
    var time = rule.duration().compareTo(WATCH_MAX) < 0 ? rule.duration() : WATCH_MAX;
    return CanaryJudge.outcome(sum, rule.percent()) != CanaryOutcome.TOO_FEW_REQUESTS
        || !now.isBefore(watchedSince.plus(time));
  }

  private static boolean haveAllReported(ClusterState state, NodeCounts counts, Instant end) {
    return state.nodes().values().stream()
        .filter(node -> node.status().state() != NodeState.DOWN)
        .map(node -> counts.heard().get(node.id()))
        .allMatch(heard -> heard != null && heard.covers(end));
  }

  /// A visitor that several nodes or routes name counts once.
  private static CanaryCounts sum(NodeCounts counts) {
    var sum = CanaryCounts.NONE;
    var named = new TreeMap<Long, VisitorCounts>();
    for (var report : counts.byNode().values().stream().flatMap(List::stream).toList()) {
      sum = sum.plus(report.counts());
      report
          .failed()
          .forEach(it ->
              named.putIfAbsent(it.id(), VisitorCounts.ofFailure(it.isOfNew(), it.percent())));
    }
    var visitors =
        named.values().stream()
            .reduce(sum.visitors().orElse(VisitorCounts.NONE), VisitorCounts::plus);
    return sum.withVisitors(Optional.of(visitors));
  }

  private static long oldWaiting(NodeCounts counts) {
    return counts.byNode().values().stream()
        .flatMap(List::stream)
        .mapToLong(CanaryReport::oldWaiting)
        .sum();
  }

  private static Optional<Instant> endOf(ClusterState state, String id, NodeCounts counts) {
    return Canaries.open(state, id, counts.specVersion()).flatMap(it -> it.progress().endsAt());
  }

  private static boolean isOpen(ClusterState state, String id, Version specVersion) {
    return Canaries.open(state, id, specVersion).isPresent()
        || Trials.comparing(state, id, specVersion).isPresent();
  }

  private NodeCounts counts(String id, Version specVersion) {
    return byService.computeIfAbsent(
        id, _ -> new NodeCounts(specVersion, new TreeMap<>(), new TreeMap<>()));
  }

  private void follow(ClusterState state) {
    byService.entrySet().removeIf(it -> !isOpen(state, it.getKey(), it.getValue().specVersion()));
    for (var canary : Trials.canaries(state)) {
      if (Canaries.open(state, canary.id(), canary.specVersion()).isPresent()) {
        var _ = counts(canary.id(), canary.specVersion());
      }
    }
  }
}
