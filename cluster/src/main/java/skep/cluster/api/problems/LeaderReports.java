package skep.cluster.api.problems;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.images.PushedImageEndpoints;
import skep.cluster.api.ingress.IngressView;
import skep.cluster.api.ingress.RouteView;
import skep.cluster.api.view.VolumeView;
import skep.cluster.api.volumes.DataWarnings;
import skep.core.revisions.BadReleases;
import skep.core.store.ClusterState;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.ingress.table.IngressFacts;
import skep.protocol.NetworkProblem;

/// Collects on the leader the reports that clients read through the API.
public final class LeaderReports {
  private LeaderReports() {}

  public static CompletableFuture<SwarmReports> read(ManagerAccess manager, Instant now) {
    var networks = manager.networkProblems();
    var facts = manager.ingress();
    var reported = manager.reportedProblems();
    return CompletableFuture.allOf(networks, facts, reported)
        .thenApply(_ -> of(manager.state(), facts.join(), networks.join(), reported.join(), now));
  }

  /// Computes on the caller's thread; [#read] may do so on the manager's loop.
  ///
  /// @throws java.util.concurrent.CompletionException if that loop does not answer
  public static SwarmReports readBlocking(ManagerAccess manager, Instant now) {
    var reported = manager.reportedProblems().join();
    var networks = manager.networkProblems().join();
    return of(manager.state(), manager.ingress().join(), networks, reported, now);
  }

  private static SwarmReports of(
      ClusterState state,
      IngressFacts facts,
      List<NetworkProblem> networks,
      List<ReportedProblem> reported,
      Instant now) {
    return new SwarmReports(
        List.of(),
        new IngressView(state, facts).ports(),
        new RouteView(state, facts).routes(now),
        networks,
        new SwarmData(
            new VolumeView(state).allWithFiles(),
            DataWarnings.ofSwarm(state, now),
            PushedImageEndpoints.uses(state)),
        reported,
        Optional.of(BadReleases.suspects(state, now)));
  }
}
