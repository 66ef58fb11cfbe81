package skep.cluster.api.usage;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.Route;
import skep.cluster.api.problems.LeaderReports;
import skep.core.store.ClusterState;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.UsageReport;

/// Resource usage of nodes and tasks, requested from the nodes for each call. Nothing is stored.
public record UsageEndpoints(InstantSource clock) {
  static final String PATH = "/local/usage";
  static final Duration LIMIT = Duration.ofSeconds(3);

  public List<Route> routes() {
    return List.of(
        Route.leader("/skep/stats", this::usage),
        Route.leader("/metrics", (manager, _) -> metrics(manager)));
  }

  private CompletableFuture<ApiResponse> metrics(ManagerAccess manager) {
    var usage = sample(manager);
    return LeaderReports.read(manager, clock.instant())
        .thenCompose(reports ->
            manager
                .ingress()
                .thenCombine(
                    usage,
                    (facts, used) ->
                        new Metrics(
                            manager.state(),
                            manager.group(),
                            manager.asOf(),
                            facts,
                            used,
                            reports)))
        .thenApply(metrics -> ApiResponse.plain(200, metrics.text()));
  }

  private CompletableFuture<ApiResponse> usage(ManagerAccess manager, Call call) {
    if (call.flag("follow")) {
      return CompletableFuture.completedFuture(ApiResponse.lines(new UsageFeed(manager, clock)));
    }
    return sample(manager)
        .thenApply(nodes -> ApiResponse.json(200, new UsageReport(clock.instant(), nodes)));
  }

  /// The usage of all nodes, sorted by id.
  CompletableFuture<List<NodeUsage>> sample(ManagerAccess manager) {
    var state = manager.state();
    var asked = new TreeMap<String, CompletableFuture<NodeUsage>>();
    state.nodes().forEach((id, node) -> asked.put(id, ask(manager, state, node)));
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
        .thenApply(_ -> asked.values().stream().map(CompletableFuture::join).toList());
  }

  private CompletableFuture<NodeUsage> ask(ManagerAccess manager, ClusterState state, Node node) {
    var unavailable = unavailable(node, clock);
    return unavailable
        .map(CompletableFuture::completedFuture)
        .orElseGet(() ->
            manager
                .nodeCalls()
                .call(node.id(), NodeRequests.get(PATH, new TreeMap<>()), LIMIT)
                .thenApply(response -> parsed(state, node, response))
                .exceptionally(e -> missing(node, NodeRequests.reason(e))));
  }

  private NodeUsage parsed(ClusterState state, Node node, ApiResponse response) {
    return response.status() == 200
        ? named(ModelJson.read(NodeUsage.class, response.text()), state, node)
        : missing(node, ErrorBody.parse(response.status(), response.text()).message());
  }

  private NodeUsage missing(Node node, String why) {
    return NodeUsage.missing(node.id(), node.hostname(), clock.instant(), why);
  }

  /// The response for a node that cannot be asked; empty for others.
  static Optional<NodeUsage> unavailable(Node node, InstantSource clock) {
    var ability = NodeAbility.of(node);
    return ability.takesWork()
        ? Optional.empty()
        : Optional.of(
            NodeUsage.missing(
                node.id(),
                node.hostname(),
                clock.instant(),
                ability == NodeAbility.ABSENT
                    ? "the node is " + node.status().state().wire()
                    : ability.reason()));
  }

  /// Adds the names of tasks, which their node does not know.
  static NodeUsage named(NodeUsage usage, ClusterState state, Node node) {
    var tasks =
        usage.tasks().stream()
            .map(task ->
                state
                    .task(task.taskId())
                    .map(known -> task.of(known.name(), known.serviceId()))
                    .orElse(task))
            .toList();
    return usage.of(node.id(), node.hostname(), tasks);
  }
}
