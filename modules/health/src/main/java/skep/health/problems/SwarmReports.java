package skep.health.problems;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.client.IngressPort;
import skep.client.ReportedProblem;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.client.SwarmStatus.Manager;
import skep.health.ProblemKind;
import skep.health.QuorumState;
import skep.model.SuspectRelease;
import skep.protocol.NetworkProblem;

/// What [ProblemList] needs besides the stored objects. A part that could not be read is empty.
///
/// @param managers to judge, if no daemon has done so in `reported`
/// @param releases that can be blamed; absent if the managers do not tell
public record SwarmReports(
    List<Manager> managers,
    List<IngressPort> ports,
    List<RouteInfo> routes,
    List<NetworkProblem> networks,
    SwarmData data,
    List<ReportedProblem> reported,
    Optional<List<SuspectRelease>> releases) {

  public static final SwarmReports NONE =
      new SwarmReports(
          List.of(), List.of(), List.of(), List.of(), SwarmData.NONE, List.of(), Optional.empty());

  public SwarmReports {
    managers = List.copyOf(managers);
    ports = List.copyOf(ports);
    routes = List.copyOf(routes);
    networks = List.copyOf(networks);
    reported = List.copyOf(reported);
  }

  /// With the problems of `status`, or with its managers if no manager has judged them.
  public SwarmReports with(SwarmStatus status) {
    var unjudged = status.health().isPresent() ? List.<Manager>of() : status.managers();
    var suspects = status.health().map(it -> it.releases());
    var problems = new ArrayList<>(status.problems());
    noLeader(status).ifPresent(problems::add);
    return new SwarmReports(unjudged, ports, routes, networks, data, problems, suspects);
  }

  /// Returns the problem of a swarm without a leader. A manager that is stopped, or that is only
  /// cut off from the leader, reports no such problem.
  private static Optional<ReportedProblem> noLeader(SwarmStatus status) {
    boolean isLost =
        switch (QuorumState.of(status.state())) {
          case NO_QUORUM, UNREACHABLE -> true;
          case DEGRADED -> !status.hasLeader();
          case HEALTHY, STALLED, NOT_RUNNING -> false;
        };
    if (!isLost || status.distantLeader().isPresent()) {
      return Optional.empty();
    }
    var cause =
        "no leader: %d of %d managers answer, %d needed"
            .formatted(status.reachable(), status.voters(), status.quorum());
    return Optional.of(
        ReportedProblem.of(
            ProblemKind.NO_LEADER.word(),
            "quorum",
            "quorum",
            true,
            cause,
            cause,
            "skep swarm status"));
  }
}
