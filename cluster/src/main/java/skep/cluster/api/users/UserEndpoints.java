package skep.cluster.api.users;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlRequest;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.User;
import skep.protocol.UserRequests;
import skep.protocol.UserRequests.LoginCheck;

/// The routes of {@link UserRequests}.
public record UserEndpoints(LoginAccount account, PeerCalls peers, Executor executor) {
  /// The leader asks each manager here about its own account.
  private static final String OWN_PATH = UserRequests.LOGINS_PATH + "/own";

  private static final Duration PEER_TIMEOUT = RequestLimits.ON_LEADER;

  private static final int CATCH_UP_POLLS = 20;
  private static final Executor POLL = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /// The account on this host that users log in to.
  @FunctionalInterface
  public interface LoginAccount {
    LoginAccount NONE =
        node -> List.of(LoginCheck.unknown(node, "only a host's own daemon keeps SSH keys"));

    /// Brings its keys up to date, and says what keeps users out. Blocks.
    List<LoginCheck> check(String node);
  }

  public List<Route> routes() {
    return List.of(
        Route.of(
            "GET", UserRequests.PATH, WorkerAccess.FULL, new Answerer.Read(UserEndpoints::list)),
        Route.write(
            "POST",
            UserRequests.PATH,
            (writes, call) ->
                writes.submit(
                    call,
                    new ControlRequest.PutUser(call.body(User.class)),
                    _ -> ApiResponse.empty(200))),
        Route.write(
            "DELETE",
            UserRequests.PATH + "/{id}",
            (writes, call) ->
                writes.submit(
                    call, new ControlRequest.RemoveUser(call.id()), _ -> ApiResponse.empty(204))),
        Route.node(
            "GET",
            UserRequests.SELF_PATH,
            call ->
                CompletableFuture.completedFuture(
                    ApiResponse.json(200, call.caller().user().orElse(UserRequests.OPERATOR)))),
        Route.leader(UserRequests.LOGINS_PATH, (manager, _) -> logins(manager)),
        Route.of(
            "GET",
            OWN_PATH,
            WorkerAccess.FULL,
            new Answerer.AnyManager((manager, call) -> own(manager, call.version("state")))));
  }

  private static ApiResponse list(ClusterReads reads, Call call) {
    var all = reads.state().all(User.KIND).values();
    return ApiResponse.json(
        200, call.caller().limited().map(List::of).orElseGet(() -> List.copyOf(all)));
  }

  /// Each manager first catches up with the leader, so a key that was added before the request
  /// works on every manager that reports no problem.
  private CompletableFuture<ApiResponse> logins(ManagerAccess manager) {
    var state = manager.state();
    var pending =
        state.nodes().values().stream()
            .filter(node -> node.managerStatus().isPresent() && !state.all(User.KIND).isEmpty())
            .sorted(Comparator.comparing(Node::name))
            .map(node -> ask(manager, node, state.revision()))
            .toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> pending.stream().flatMap(checks -> checks.join().stream()).toList())
        .thenApply(checks -> ApiResponse.json(200, checks));
  }

  private CompletableFuture<List<LoginCheck>> ask(ManagerAccess manager, Node node, long revision) {
    var status = node.managerStatus().orElseThrow();
    var query = new TreeMap<>(Map.of("version", Long.toString(revision)));
    var response =
        status.raftId().equals(manager.group().self())
            ? own(manager, revision)
            : peers.call(
                status.addr(), ForwardLimit.last(NodeRequests.get(OWN_PATH, query)), PEER_TIMEOUT);
    return response
        .thenApply(checks -> ModelJson.readList(LoginCheck.class, checks.text()))
        .exceptionally(_ -> List.of(LoginCheck.unknown(node.name(), "it does not respond")));
  }

  private CompletableFuture<ApiResponse> own(ManagerAccess manager, long revision) {
    var name = Managers.nameOf(manager.state(), manager.group().self());
    return reached(manager, revision, CATCH_UP_POLLS)
        .thenApplyAsync(
            isCurrent ->
                isCurrent
                    ? account.check(name)
                    : List.of(LoginCheck.unknown(name, "it is behind the leader")),
            executor)
        .thenApply(checks -> ApiResponse.json(200, checks));
  }

  private static CompletableFuture<Boolean> reached(
      ManagerAccess manager, long revision, int polls) {
    boolean isReached = manager.state().revision() >= revision;
    return isReached || polls == 0
        ? CompletableFuture.completedFuture(isReached)
        : CompletableFuture.runAsync(() -> {}, POLL)
            .thenCompose(_ -> reached(manager, revision, polls - 1));
  }
}
