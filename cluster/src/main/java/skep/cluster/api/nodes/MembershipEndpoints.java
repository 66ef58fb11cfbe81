package skep.cluster.api.nodes;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import skep.client.DaemonInfo;
import skep.client.DaemonInfo.DaemonVersion;
import skep.client.DaemonInfo.Peer;
import skep.client.DaemonInfo.SwarmInfo;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.RejoinTicket;
import skep.cluster.api.Route;
import skep.cluster.engine.Engine.EngineException;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.health.LeaderStatus;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.SwarmRequests.UnlockKeyBody;
import skep.text.Failures;

/// Endpoints that every node answers for itself: its state, and joining and leaving a swarm.
///
/// @param version of skep
public record MembershipEndpoints(NodeControl node, String version) {
  public static final String RESTORE = "/skep/restore";

  private static final int READY_CHECKS = 60;
  private static final int READY_PERIOD_MS = 50;

  private static final String TWO_MANAGERS =
      """
      WARNING: Running Swarm in a two-manager configuration. This configuration provides
               no fault tolerance, and poses a high risk to lose control over the cluster.
               Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the
               Swarm for fault-tolerance.\
      """;

  public List<Route> routes() {
    return List.of(
        Route.node("GET", "/_ping", this::ping),
        Route.node("HEAD", "/_ping", this::ping),
        Route.node("GET", "/version", _ -> daemonVersion()),
        Route.node("GET", "/info", this::info),
        Route.node("POST", "/swarm/init", this::init),
        Route.node("POST", "/swarm/join", this::join),
        Route.node("POST", "/swarm/leave", this::leave),
        Route.node("POST", "/swarm/unlock", this::unlock),
        Route.node("POST", "/skep/readdress", this::readdress),
        Route.node("GET", "/skep/survey", _ -> survey()),
        Route.node("POST", "/skep/recover", this::recover),
        Route.node("GET", "/skep/backup", _ -> backup()),
        Route.node("POST", RESTORE, this::restore),
        Route.node("GET", "/skep/member", _ -> memberState()),
        Route.node("GET", "/skep/member/volumes", _ -> ownVolumes()),
        Route.node("POST", "/skep/fence/{id}", this::fence),
        Route.node("DELETE", "/skep/fence/{id}", this::fence),
        Route.node("POST", "/skep/nodes/{id}/rejoin-ticket", this::rejoinTicket),
        Route.node("POST", "/skep/rejoin", this::rejoin));
  }

  private CompletableFuture<ApiResponse> ping(Call call) {
    var response =
        call.request().method().equals("HEAD")
            ? ApiResponse.empty(200)
            : ApiResponse.plain(200, "OK");
    return node.info()
        .thenApply(info ->
            withManagerHeaders(response)
                .withHeader("Api-Version", ApiVersion.NEWEST)
                .withHeader("Ostype", "linux")
                .withHeader("Docker-Experimental", "false")
                .withHeader("Builder-Version", "2")
                .withHeader("Swarm", swarmHeader(info))
                .withHeader("Server", "skep/" + version)
                .withHeader("Cache-Control", "no-cache, no-store, must-revalidate")
                .withHeader("Pragma", "no-cache"));
  }

  /// With these headers, a client chooses among the managers of its context. An election counts as
  /// a quorum, because another manager would have to wait for it too.
  private ApiResponse withManagerHeaders(ApiResponse response) {
    var manager = node.manager();
    if (manager.isEmpty()) {
      return response;
    }
    var leader = LeaderStatus.of(manager.get().group());
    boolean hasQuorum =
        leader instanceof LeaderStatus.Led || leader instanceof LeaderStatus.Electing;
    return response
        .withHeader("Skep-Has-Quorum", String.valueOf(hasQuorum))
        .withHeader(
            "Skep-Swarm-Id", manager.get().knownState().cluster().map(Cluster::id).orElse(""));
  }

  private static String swarmHeader(NodeInfo info) {
    return switch (info.state()) {
      case ACTIVE -> info.controlAvailable() ? "active/manager" : "active/worker";
      case INACTIVE, PENDING, ERROR, LOCKED -> info.state().wire();
    };
  }

  private CompletableFuture<ApiResponse> daemonVersion() {
    return node.info()
        .thenApply(info ->
            ApiResponse.json(
                200,
                new DaemonVersion(
                    version,
                    ApiVersion.NEWEST,
                    ApiVersion.OLDEST,
                    info.description().platform().os(),
                    info.description().platform().architecture())));
  }

  private CompletableFuture<ApiResponse> info(Call call) {
    return node.info().thenApply(info -> withManagerHeaders(call.answer(daemonInfo(info))));
  }

  private CompletableFuture<ApiResponse> init(Call call) {
    var request = call.body(InitRequest.class);
    if (call.flag("dryRun")) {
      return dryRun(new NodeControl.Step.Init(request));
    }
    return node.init(request)
        .thenCompose(id -> ready(id, READY_CHECKS).thenApply(_ -> id))
        .thenApply(id -> ApiResponse.rawJson(200, ModelJson.write(id)));
  }

  /// Completes when the new swarm's first node takes tasks, as clients expect, or after 3 s.
  private CompletableFuture<Void> ready(String nodeId, int checks) {
    boolean isWaiting =
        node.manager()
            .flatMap(manager -> manager.state().node(nodeId))
            .filter(created -> created.status().state() != NodeState.READY)
            .isPresent();
    return isWaiting && checks > 0
        ? CompletableFuture.runAsync(
                () -> {}, CompletableFuture.delayedExecutor(READY_PERIOD_MS, TimeUnit.MILLISECONDS))
            .thenCompose(_ -> ready(nodeId, checks - 1))
        : CompletableFuture.completedFuture(null);
  }

  private CompletableFuture<ApiResponse> join(Call call) {
    var request = call.body(JoinRequest.class);
    if (request.remoteAddrs().isEmpty()) {
      throw new ControlException(Kind.INVALID, "at least 1 RemoteAddr is required to join");
    }
    if (call.flag("dryRun")) {
      return dryRun(new NodeControl.Step.Join(request));
    }
    return node.join(request).thenApply(_ -> ApiResponse.empty(200));
  }

  private CompletableFuture<ApiResponse> dryRun(NodeControl.Step step) {
    return node.dryRun(step).thenApply(dry -> ApiResponse.json(200, dry));
  }

  private CompletableFuture<ApiResponse> leave(Call call) {
    if (call.flag("dryRun")) {
      return dryRun(new NodeControl.Step.Leave(call.flag("force")));
    }
    return node.leave(call.flag("force"))
        .thenApply(aside ->
            aside.isEmpty()
                ? ApiResponse.empty(200)
                : ApiResponse.rawJson(200, ModelJson.write(aside)));
  }

  private CompletableFuture<ApiResponse> survey() {
    return node.recoveryControl().survey().thenApply(survey -> ApiResponse.json(200, survey));
  }

  private CompletableFuture<ApiResponse> recover(Call call) {
    requireEarnest(call, "a recovery");
    return node.recoveryControl()
        .recover(call.flag("even-if-behind"), call.request().query("advertise-addr").orElse(""))
        .thenApply(recovered -> ApiResponse.json(200, recovered));
  }

  private CompletableFuture<ApiResponse> backup() {
    return node.recoveryControl().backup().thenApply(backup -> ApiResponse.json(200, backup));
  }

  private CompletableFuture<ApiResponse> restore(Call call) {
    requireEarnest(call, "a restore");
    return node.recoveryControl()
        .restore(call.body(RestoreRequest.class))
        .thenApply(restored -> ApiResponse.json(200, restored));
  }

  private CompletableFuture<ApiResponse> memberState() {
    return node.recoveryControl().memberState().thenApply(state -> ApiResponse.json(200, state));
  }

  private CompletableFuture<ApiResponse> ownVolumes() {
    return node.recoveryControl()
        .ownVolumes()
        .thenApply(own -> ApiResponse.json(200, own))
        .exceptionally(MembershipEndpoints::unreadableVolumes);
  }

  private static ApiResponse unreadableVolumes(Throwable failure) {
    var cause = Failures.unwrap(failure);
    if (cause instanceof EngineException || cause instanceof UncheckedIOException) {
      return ApiResponse.error(503, Failures.message(cause));
    }
    throw new CompletionException(cause);
  }

  private CompletableFuture<ApiResponse> fence(Call call) {
    var absent = new ControlException(Kind.NOT_IN_SWARM, "its daemon is locked, or in no swarm");
    return node.fence().orElseThrow(() -> absent).answer(call);
  }

  private CompletableFuture<ApiResponse> rejoinTicket(Call call) {
    requireEarnest(call, "issuing a ticket");
    return node.recoveryControl()
        .rejoinTicket(call.id())
        .thenApply(ticket -> ApiResponse.json(200, ticket));
  }

  private CompletableFuture<ApiResponse> rejoin(Call call) {
    requireEarnest(call, "rejoining");
    return node.recoveryControl()
        .rejoin(call.body(RejoinTicket.class))
        .thenApply(_ -> ApiResponse.empty(200));
  }

  private CompletableFuture<ApiResponse> readdress(Call call) {
    requireEarnest(call, "changing addresses");
    return node.readdress(call.body(ReaddressRequest.class)).thenApply(_ -> ApiResponse.empty(200));
  }

  private CompletableFuture<ApiResponse> unlock(Call call) {
    requireEarnest(call, "unlocking");
    return node.unlock(call.body(UnlockKeyBody.class).unlockKey())
        .thenApply(_ -> ApiResponse.empty(200));
  }

  /// A dry run must never carry out an operation that does not support one.
  private static void requireEarnest(Call call, String what) {
    if (call.flag("dryRun")) {
      throw new ControlException(
          Kind.INVALID, what + " has no dry run; nothing was done: leave out dryRun to do it");
    }
  }

  private DaemonInfo daemonInfo(NodeInfo info) {
    var description = info.description();
    var swarm = swarmInfo(info);
    return new DaemonInfo(
        info.nodeId(),
        description.hostname(),
        description.engine().engineVersion(),
        description.platform().os().isEmpty() ? "linux" : description.platform().os(),
        description.platform().architecture(),
        description.resources().nanoCpus() / 1_000_000_000L,
        description.resources().memoryBytes(),
        Optional.of(swarm),
        warnings(swarm));
  }

  private List<String> warnings(SwarmInfo swarm) {
    var warnings = new ArrayList<String>();
    node.failingJobs().forEach(problem -> warnings.add("WARNING: " + problem));
    if (swarm.managers() == 2) {
      warnings.add(TWO_MANAGERS);
    }
    var unused = swarm.cluster().map(known -> known.spec().raft().changed()).orElse(List.of());
    if (!unused.isEmpty()) {
      warnings.add(
          "WARNING: Raft settings have no effect in skep: %s".formatted(String.join(", ", unused)));
    }
    return warnings;
  }

  /// A worker knows the managers' addresses only.
  private static Peer named(Peer peer, Optional<ClusterState> state) {
    return state.stream()
        .flatMap(known -> known.nodes().values().stream())
        .filter(n -> n.managerStatus().filter(m -> m.addr().equals(peer.addr())).isPresent())
        .findFirst()
        .map(n -> new Peer(n.id(), peer.addr()))
        .orElse(peer);
  }

  private SwarmInfo swarmInfo(NodeInfo info) {
    var state = node.manager().filter(_ -> info.controlAvailable()).map(ManagerAccess::state);
    int managers =
        state
            .map(s ->
                s.nodes().values().stream()
                    .filter(n -> n.spec().role() == NodeRole.MANAGER)
                    .count())
            .orElse(0L)
            .intValue();
    Optional<Cluster> cluster =
        state
            .flatMap(ClusterState::cluster)
            .map(Cluster::redacted)
            .map(known -> known.withSpec(known.spec().withDefaults()));
    return new SwarmInfo(
        info.nodeId(),
        info.nodeAddr(),
        info.state().wire(),
        info.controlAvailable(),
        info.error(),
        info.remoteManagers().stream().map(peer -> named(peer, state)).toList(),
        state.map(s -> s.nodes().size()).orElse(0),
        managers,
        cluster);
  }
}
