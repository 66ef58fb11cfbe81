package skep.cluster.api;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import skep.cluster.api.ApiRequest.Origin;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;

/// Decides whether a worker's request may be answered. Pure.
public final class WorkerRules {
  private WorkerRules() {}

  /// Access of the sender of a request.
  public static WorkerAccess accessOf(Call call, ClusterState state) {
    if (!(call.request().origin() instanceof Origin.Forwarded from) || !isWorker(from, state)) {
      return WorkerAccess.FULL;
    }
    // A manager that does not know the swarm's settings yet refuses workers.
    return state.cluster().map(cluster -> cluster.spec().workersMay()).orElse(WorkerAccess.NONE);
  }

  /// The refusal of a request, naming the managers to ask instead; empty if it is allowed.
  public static Optional<ControlException> refusal(Route route, Call call, ClusterState state) {
    var access = accessOf(call, state);
    boolean isOwnNode =
        call.request().origin() instanceof Origin.Forwarded from && from.nodeId().equals(call.id());
    return access.includes(route.workers())
            || (route.isFreeForOwnNode() && isOwnNode)
            || isPublic(route, state)
        ? Optional.empty()
        : Optional.of(refused(access, state));
  }

  /// With a metrics address, every node answers them to everybody.
  private static boolean isPublic(Route route, ClusterState state) {
    return route.pattern().equals(List.of("metrics"))
        && state.cluster().flatMap(cluster -> cluster.spec().metricsAddress()).isPresent();
  }

  /// A demoted node may still have a manager's certificate.
  private static boolean isWorker(Origin.Forwarded from, ClusterState state) {
    return from.role() == NodeRole.WORKER
        || state.node(from.nodeId()).filter(node -> !node.isManagerOrToBe()).isPresent();
  }

  public static ControlException refused(WorkerAccess access, ClusterState state) {
    var managers =
        state.nodes().values().stream()
            .filter(node -> node.managerStatus().isPresent())
            .map(WorkerRules::named)
            .collect(joining(", "));
    return new ControlException(
        Kind.NOT_A_MANAGER,
        (access == WorkerAccess.NONE ? SwarmTexts.WORKER : SwarmTexts.WORKER_READS)
            + " Managers: "
            + managers,
        "or let workers do it: on a manager, `skep swarm update --worker-access full`");
  }

  private static String named(Node manager) {
    var address = manager.managerStatus().map(ManagerStatus::addr).orElse("");
    return manager.hostname().isEmpty() ? address : manager.hostname() + " (" + address + ")";
  }
}
