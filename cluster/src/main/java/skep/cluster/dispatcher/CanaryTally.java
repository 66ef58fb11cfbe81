package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import skep.core.canary.Canaries;
import skep.core.store.ClusterState;
import skep.ingress.table.CanaryReport;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;

/// Adds up what the nodes count for open canaries. A report is cumulative and replaces the node's
/// last, so a new leader has the whole sums after one report of each node. Runs on the dispatcher's
/// loop.
final class CanaryTally {
  private record NodeCounts(Version specVersion, TreeMap<String, CanaryCounts> byNode) {}

  private final TreeMap<String, NodeCounts> byService = new TreeMap<>();

  void clear() {
    byService.clear();
  }

  /// @param reports one for each route
  void take(ClusterState state, String nodeId, List<CanaryReport> reports) {
    forgetEnded(state);
    var sums = new TreeMap<String, CanaryCounts>();
    for (var report : reports) {
      if (Canaries.open(state, report.serviceId(), report.specVersion()).isPresent()) {
        byService
            .computeIfAbsent(
                report.serviceId(), _ -> new NodeCounts(report.specVersion(), new TreeMap<>()))
            .byNode()
            .put(nodeId, sums.merge(report.serviceId(), report.counts(), CanaryCounts::plus));
      }
    }
  }

  /// The sum for each open canary that has reports.
  List<CanaryReport> sums(ClusterState state) {
    forgetEnded(state);
    var sums = new ArrayList<CanaryReport>();
    byService.forEach(
        (id, counts) -> {
          var sum = counts.byNode().values().stream().reduce(CanaryCounts.NONE, CanaryCounts::plus);
          sums.add(new CanaryReport(id, counts.specVersion(), sum));
        });
    return sums;
  }

  private void forgetEnded(ClusterState state) {
    byService
        .entrySet()
        .removeIf(it -> Canaries.open(state, it.getKey(), it.getValue().specVersion()).isEmpty());
  }
}
