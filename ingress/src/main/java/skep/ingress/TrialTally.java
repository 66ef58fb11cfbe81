package skep.ingress;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryReport.FailedVisitor;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.VisitorCounts;

/// Counts the requests and visitors of one route while one version is on trial. Any thread may call
/// it.
final class TrialTally {
  /// The leader gets the ids of so many failed visitors, and counts each once for all nodes. Among
  /// more, one visitor has little weight.
  private static final int NAMED_MAX = 100;

  /// Beyond these, visitors with a cookie no longer count.
  private static final int REMEMBERED_MAX = 10_000;

  private final String serviceId;
  private final Version specVersion;
  private final Set<Long> failedIds = new HashSet<>();
  private final Map<String, Long> lastIds = new HashMap<>();
  private final List<FailedVisitor> named = new ArrayList<>();
  private CanaryCounts requests = CanaryCounts.NONE;
  private VisitorCounts visitors = VisitorCounts.NONE;
  private long oldWaiting;

  TrialTally(String serviceId, Version specVersion) {
    this.serviceId = serviceId;
    this.specVersion = specVersion;
  }

  boolean isOf(String service, Version version) {
    return serviceId.equals(service) && specVersion.equals(version);
  }

  /// Chance has sent the visitor with this id to one side.
  synchronized void came(String address, boolean isOfNew, long id) {
    if (lastIds.size() < REMEMBERED_MAX) {
      lastIds.put(isOfNew + address, id);
    }
  }

  /// The id of the visitor that last [#came] to this side from `address`. If none came through this
  /// node, all nodes agree on one id for the address.
  synchronized long lastVisitor(String address, boolean isOfNew) {
    return lastIds.getOrDefault(isOfNew + address, (long) (isOfNew + address).hashCode());
  }

  /// A request begins (1) or ends (-1) to wait for its response.
  synchronized void waiting(boolean isOfNew, int requests) {
    oldWaiting += isOfNew ? 0 : requests;
  }

  synchronized void request(boolean isOfNew, boolean hasFailed) {
    int failed = hasFailed ? 1 : 0;
    requests =
        requests.plus(
            isOfNew
                ? new CanaryCounts(1, failed, 0, 0, Optional.empty())
                : new CanaryCounts(0, 0, 1, failed, Optional.empty()));
  }

  /// Chance has sent a new visitor to the new version.
  synchronized void drawn() {
    visitors = visitors.plus(new VisitorCounts(1, 0, 0, 0));
  }

  /// A request has failed whose side was drawn for it alone.
  synchronized void failed(boolean isOfNew, int percent) {
    visitors = visitors.plus(VisitorCounts.ofFailure(isOfNew, percent));
  }

  /// A request of a visitor with a cookie has failed. Only the first one counts.
  synchronized void failed(FailedVisitor visitor) {
    if (failedIds.size() >= REMEMBERED_MAX || !failedIds.add(visitor.id())) {
      return;
    }
    if (named.size() < NAMED_MAX) {
      named.add(visitor);
    } else {
      failed(visitor.isOfNew(), visitor.percent());
    }
  }

  synchronized CanaryReport report() {
    var counts = requests.withVisitors(Optional.of(visitors));
    return new CanaryReport(serviceId, specVersion, counts, List.copyOf(named), oldWaiting);
  }
}
