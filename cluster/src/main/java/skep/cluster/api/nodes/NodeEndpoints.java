package skep.cluster.api.nodes;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Filters;
import skep.cluster.api.Route;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.health.GroupView;
import skep.health.NodeHealth;
import skep.health.ProblemKind;
import skep.health.problems.ReportedProblems;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.Reachability;

/// Docker's `/nodes`.
public final class NodeEndpoints {
  private static final String NODE_LABEL = "node.label";

  private NodeEndpoints() {}

  public static List<Route> routes(InstantSource clock) {
    return List.of(
        Route.read("/nodes", NodeEndpoints::list),
        Route.read(
                "/nodes/{id}",
                (reads, call) -> reads.one(Node.KIND, call, node -> seen(reads, call, node)))
            .freeForOwnNode(),
        Route.write("POST", "/nodes/{id}/update", NodeEndpoints::updateNode),
        Route.write("DELETE", "/nodes/{id}", NodeEndpoints::removeNode),
        Route.write("POST", "/skep/nodes/{id}/await", NodeEndpoints::awaitNode).freeForOwnNode(),
        Route.write("DELETE", "/skep/nodes/{id}/writes", NodeEndpoints::forgetWrites),
        Route.leader("/skep/probes", (manager, _) -> ProbeStream.get(manager, clock)));
  }

  private static ApiResponse list(ClusterReads reads, Call call) {
    var filters = Filters.of(call.request(), Node.KIND, List.of(NODE_LABEL));
    return call.answer(
        reads.state().nodes().values().stream()
            .filter(node -> filters.match(Node.KIND, node, node.labels()))
            .filter(node -> filters.labels(NODE_LABEL, node.spec().labels()))
            .map(node -> seen(reads, call, ClusterReads.redacted(Node.KIND, node)))
            .toList());
  }

  /// Adds the current leadership and reachability. Docker's clients, which name an API version,
  /// ignore the headers that mark stale state, so they get [Node#withoutLeader] in a stale
  /// response. skep's clients get the last known state, so that an election does not change a plan.
  private static Node seen(ClusterReads reads, Call call, Node node) {
    var seen =
        node.withManagerStatus(node.managerStatus().map(it -> seen(reads.group(), node, it)));
    var path = call.request().path();
    return reads.isLinearizable() || ApiVersion.stripped(path).equals(path)
        ? seen
        : seen.withoutLeader();
  }

  private static ManagerStatus seen(GroupView group, Node node, ManagerStatus status) {
    var raftId = status.raftId().isEmpty() ? node.id() : status.raftId();
    var member = group.members().stream().filter(known -> known.id().equals(raftId)).findFirst();
    var reachability =
        member
            .map(m -> group.answers(m) ? Reachability.REACHABLE : Reachability.UNREACHABLE)
            .orElse(Reachability.UNKNOWN);
    return status.seen(
        group.leader().filter(raftId::equals).isPresent(),
        reachability,
        member.filter(GroupView.Member::voter).isPresent());
  }

  private static CompletableFuture<ApiResponse> updateNode(ClusterWrites writes, Call call) {
    long version = call.version("node");
    var manager = writes.manager();
    var node = Lookup.node(manager.state(), call.id());
    var spec = call.body(NodeSpec.class, Optional.of(node.spec()));
    var request = new ControlRequest.UpdateNode(call.id(), version, spec, call.flag("force"));
    // Only the followers know whether they reach each other.
    var group = manager.group();
    boolean mayCostQuorum =
        spec.role() == NodeRole.WORKER
            && group.member(node).filter(it -> it.voter() && group.answers(it)).isPresent()
            && group.quorum().minus(true).tolerates() == 0;
    var checked =
        mayCostQuorum
            ? manager.reportedProblems().thenAccept(problems -> checkLinks(problems, node))
            : CompletableFuture.completedFuture(null);
    return checked.thenCompose(_ -> writes.submit(call, request, _ -> ApiResponse.empty(200)));
  }

  private static void checkLinks(List<ReportedProblem> problems, Node demoted) {
    for (var it : problems.stream().map(ReportedProblems::toProblem).toList()) {
      if (it.kind() == ProblemKind.LINK_BROKEN && !NodeHealth.isLinkOf(it, demoted)) {
        throw new ControlException(
            Kind.PRECONDITION,
            "cannot demote %s while %s".formatted(demoted.name(), it.text()),
            it.fix());
      }
    }
  }

  /// Announces a restart of a node's daemon.
  private static CompletableFuture<ApiResponse> awaitNode(ClusterWrites writes, Call call) {
    var seconds = call.request().query("seconds").orElse("");
    if (!seconds.matches("\\d{1,4}")) {
      throw new ControlException(
          Kind.INVALID, "seconds is '%s': how long to wait for the node".formatted(seconds));
    }
    return writes.submit(
        call,
        new ControlRequest.AwaitNode(call.id(), Duration.ofSeconds(Integer.parseInt(seconds))),
        _ -> ApiResponse.empty(200));
  }

  private static CompletableFuture<ApiResponse> forgetWrites(ClusterWrites writes, Call call) {
    return writes.submit(
        call, new ControlRequest.ForgetWrites(call.id()), _ -> ApiResponse.empty(200));
  }

  private static CompletableFuture<ApiResponse> removeNode(ClusterWrites writes, Call call) {
    return writes.submit(
        call,
        new ControlRequest.RemoveNode(call.id(), call.flag("force")),
        _ -> ApiResponse.empty(200));
  }
}
