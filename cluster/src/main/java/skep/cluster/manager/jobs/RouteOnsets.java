package skep.cluster.manager.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.RouteInfo;
import skep.core.notices.NoticeReconciler.TroubleChange;
import skep.health.Problem;

/// Counts the time towards a route's notice from the start of its errors, which a new leader learns
/// from the nodes.
public final class RouteOnsets {
  /// The leader watches the rest of the time itself, because the first nodes to report may see a
  /// larger share of errors than all of them do.
  private static final Duration CREDIT_MAX = Duration.ofSeconds(20);

  private RouteOnsets() {}

  /// `changes` with the routes that have begun to fail, for [NoticeReconciler#plan].
  public static SortedMap<String, TroubleChange> added(
      SortedMap<String, TroubleChange> changes, List<RouteInfo> routes, Instant now) {
    var all = new TreeMap<>(changes);
    var earliest = now.minus(CREDIT_MAX);
    for (var route : routes) {
      route
          .failingSince()
          .map(since -> new TroubleChange("failing", since.isAfter(earliest) ? since : earliest))
          .ifPresent(it -> all.putIfAbsent(Problem.Subject.ROUTE.word() + "/" + route.route(), it));
    }
    return all;
  }
}
