package skep.api.problems;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.api.ManagerAccess;
import skep.api.images.PushedImageEndpoints;
import skep.api.ingress.IngressView;
import skep.api.ingress.RouteView;
import skep.api.networks.NetworkEndpoints;
import skep.api.view.VolumeView;
import skep.api.volumes.DataWarnings;
import skep.client.NetworkProblem;
import skep.ingress.table.IngressFacts;
import skep.store.ClusterState;
import skep.watch.SwarmData;
import skep.watch.SwarmReports;

/// Collects on the leader the reports that clients read through the API. The managers' status is
/// left out, because it takes a request to each of them.
public final class LeaderReports {
  private LeaderReports() {}

  public static CompletableFuture<SwarmReports> read(ManagerAccess manager, Instant now) {
    return manager
        .ingress()
        .thenCombine(
            NetworkEndpoints.reported(manager),
            (facts, networks) -> of(manager.state(), facts, networks, now));
  }

  /// Computes on the caller's thread; [#read] may do so on the manager's loop.
  ///
  /// @throws java.util.concurrent.CompletionException if that loop does not answer
  public static SwarmReports readBlocking(ManagerAccess manager, Instant now) {
    var networks = NetworkEndpoints.reported(manager).join();
    return of(manager.state(), manager.ingress().join(), networks, now);
  }

  private static SwarmReports of(
      ClusterState state, IngressFacts facts, List<NetworkProblem> networks, Instant now) {
    return new SwarmReports(
        List.of(),
        new IngressView(state, facts).ports(),
        new RouteView(state, facts).routes(now),
        networks,
        new SwarmData(
            new VolumeView(state).all(),
            DataWarnings.ofSwarm(state, now),
            PushedImageEndpoints.uses(state)));
  }
}
