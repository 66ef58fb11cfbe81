package skep.cluster.api.server;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import skep.client.ApiException.ErrorBody;
import skep.client.DaemonInfo.Peer;
import skep.client.ReportedProblem;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.WorkerRules;
import skep.cluster.api.logs.DockerLogs;
import skep.cluster.api.services.StackStateEndpoint;
import skep.cluster.api.swarm.ManagerChecks;
import skep.cluster.api.swarm.ManagerReports;
import skep.cluster.api.swarm.StatusEndpoints;
import skep.cluster.api.users.AccessLog;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.api.users.UserGate;
import skep.cluster.manager.StoreException;
import skep.cluster.transfer.Transfers;
import skep.core.access.Caller;
import skep.core.access.ImageScope;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.LeaderStatus;
import skep.health.Quorum;
import skep.health.QuorumText;
import skep.protocol.ManagerReport;

/// The API of a daemon: routes each request to the node that must answer it. Requests about this
/// node are answered here, those about the group by any manager, and those about the swarm by the
/// leader, to which they are forwarded. A manager that finds no leader answers reads from its own
/// state, with the headers `Skep-As-Of`, `Skep-Source`, `Skep-Linearizable` and `Skep-Quorum`. It
/// does the same for `local=1`, which shows the data of one manager.
///
/// A request of this node's operator is retried during an election. A request from another node is
/// tried once, because that node retries.
///
/// Never blocks; any thread may call it. Its futures never fail: failures are responses.
public final class SwarmApi {
  private static final String ASK_STATUS =
      "`skep swarm status` asks the other managers, and says what to do";

  /// Longer than the elections of an overloaded group take.
  private static final Duration ELECTION_LIMIT = Duration.ofSeconds(20);

  private static final System.Logger LOG = System.getLogger(SwarmApi.class.getName());

  /// Writing a list of all tasks needs several times its size in memory.
  private static final int READS_AT_WORK_MAX = 2;

  /// First words of paths that only an Engine answers.
  private static final List<String> OF_ENGINE =
      List.of("build", "commit", "containers", "exec", "images", "volumes");

  private final Semaphore readsAtWork = new Semaphore(READS_AT_WORK_MAX);

  private final NodeControl node;
  private final PeerCalls peers;
  private final Executor executor;
  private final RequestForwarder forwarder;
  private final ManagerReports reports;
  private final LeaderRetry retry;
  private final StatusEndpoints status;
  private final InstantSource clock;
  private final AccessLog accessLog;
  final List<Route> routes;

  /// @param executor runs handlers, each on its own thread, so that neither the store's loop nor
  ///   network threads do
  /// @param version of skep, for people
  /// @param account that users log in to on this host
  public SwarmApi(
      NodeControl node,
      PeerCalls peers,
      InstantSource clock,
      Executor executor,
      String version,
      LoginAccount account) {
    this(node, peers, clock, executor, version, account, RequestLimits.RETRIES);
  }

  /// @param electionTimeout how long a request waits for an election
  SwarmApi(
      NodeControl node,
      PeerCalls peers,
      InstantSource clock,
      Executor executor,
      String version,
      LoginAccount account,
      Duration electionTimeout) {
    this.reports = new ManagerReports(peers, clock);
    this.node = node;
    this.peers = peers;
    this.executor = executor;
    this.forwarder = new RequestForwarder(peers, reports);
    this.retry = new LeaderRetry(electionTimeout);
    this.status = new StatusEndpoints(node, reports, new ManagerChecks(peers), clock);
    this.clock = clock;
    this.accessLog = new AccessLog(clock);
    this.routes = RouteList.all(node, peers, clock, executor, version, status, account, accessLog);
  }

  public CompletableFuture<ApiResponse> handle(ApiRequest request) {
    var result = StackStateEndpoint.withReads(request, each -> guarded(() -> route(each)));
    return DockerLogs.isWanted(request)
        ? result.thenApply(response -> DockerLogs.dressed(request, response))
        : result;
  }

  /// This node's transfers; empty outside a swarm.
  public Optional<Transfers> transfers() {
    return node.transfers();
  }

  /// Sends requests to managers under this node's certificate.
  public PeerCalls peers() {
    return peers;
  }

  /// Like [ManagerAccess#reportedProblems].
  public CompletableFuture<List<ReportedProblem>> problems(ManagerAccess here) {
    return status.problems(here);
  }

  /// The report of the manager at `address`, if it responds promptly.
  public CompletableFuture<Optional<ManagerReport>> reportOf(String address) {
    return reports
        .ask(address, RequestLimits.PROMPT)
        .thenApply(reply ->
            reply instanceof ManagerReports.Reply.Reported it
                ? Optional.of(it.report())
                : Optional.empty());
  }

  /// Empty on a worker.
  public Optional<ManagerAccess> manager() {
    return node.manager();
  }

  /// Whether some endpoint's path begins with this segment.
  public boolean isKnown(String segment) {
    return routes.stream().anyMatch(route -> route.pattern().getFirst().equals(segment));
  }

  private CompletableFuture<ApiResponse> route(ApiRequest request) {
    var refusal = ApiVersion.refusal(request.path());
    if (refusal.isPresent()) {
      return done(ApiResponse.error(400, refusal.get()));
    }
    var segments = Route.segments(ApiVersion.stripped(request.path()));
    for (var route : routes) {
      var id = route.match(request.method(), segments);
      if (id.isPresent()) {
        var call = new Call(request, id.get());
        return request.key().isPresent() ? answerUser(route, call) : answer(route, call);
      }
    }
    return done(ApiResponse.error(404, missing(segments)));
  }

  /// The leader has the last word on a refusal, and records it.
  private CompletableFuture<ApiResponse> answerUser(Route route, Call call) {
    var here = node.manager().orElseThrow(UserGate::noManager);
    return guarded(
            () -> {
              Call admitted;
              try {
                // Both states must admit the call, so that unconfirmed log entries grant no access.
                var _ = UserGate.admit(route, call, here.state(), clock.instant());
                admitted = UserGate.admit(route, call, here.knownState(), clock.instant());
              } catch (ControlException refusal) {
                if (refusal.kind() == Kind.UNAUTHENTICATED) {
                  throw refusal;
                }
                return asLeaderDecides(here, call, refusal);
              }
              return answer(route, admitted);
            })
        .thenCompose(response -> accessLog.answered(here, call, response));
  }

  /// The rights of the user with this key, in this manager's state; empty on a worker.
  public Optional<Caller> caller(String key) {
    return node.manager().flatMap(here -> Caller.withKey(here.state(), key, clock.instant()));
  }

  /// Why the sender of the request may not make this node ask the image's registry; empty if it
  /// may.
  public Optional<String> registryRefusal(ApiRequest request, String image) {
    if (request.key().isEmpty()) {
      return Optional.empty();
    }
    var state = node.manager().map(ManagerAccess::state);
    var caller = request.key().flatMap(this::caller);
    if (state.isEmpty() || caller.isEmpty()) {
      return Optional.of(String.valueOf(ControlException.unknownKey().getMessage()));
    }
    return caller.get().limited().flatMap(user -> ImageScope.of(user, state.get()).refusal(image));
  }

  /// Requests for an Engine come here in a demo, which has none, and from other nodes.
  private static String missing(List<String> segments) {
    return !segments.isEmpty() && OF_ENGINE.contains(segments.getFirst())
        ? "no Docker Engine answers here: ask for %s at the socket of a node that has one"
            .formatted(segments.getFirst())
        : "page not found";
  }

  private CompletableFuture<ApiResponse> answer(Route route, Call call) {
    if (route.answerer() instanceof Answerer.Node(var handler)) {
      return switch (call.request().origin()) {
        case Origin.Local _ -> handler.answer(call);
        case Origin.Forwarded _ ->
            throw new ControlException(Kind.FORBIDDEN, "only this node's operator may ask this");
      };
    }
    return node.info().thenComposeAsync(info -> guarded(() -> answer(route, call, info)), executor);
  }

  private CompletableFuture<ApiResponse> answer(Route route, Call call, NodeInfo info) {
    var answerer = route.answerer();
    var manager = node.manager();
    if (!(answerer instanceof Answerer.Status && manager.isPresent())) {
      requireMember(info);
    }
    // A user's request goes to no manager but the leader, which is certain to know keys.
    boolean isUser = call.request().key().isPresent();
    if (manager.isEmpty()) {
      if (info.controlAvailable() || isUser) {
        throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY);
      }
      return fromManagers(answerer, call, info);
    }
    var here = manager.get();
    if (isDamaged(here, info)
        && !isUser
        && call.request().origin() instanceof Origin.Local
        && !(answerer instanceof Answerer.Status)
        && !call.flag("local")) {
      // Any other manager has better data.
      return fromManagers(answerer, call, info)
          .exceptionally(SwarmApi::failed)
          .thenCompose(response ->
              LeaderRetry.refusal(response).filter(Kind.NO_MANAGER::equals).isPresent()
                  ? guarded(() -> fromHere(answerer, call, info, here))
                  : done(response));
    }
    var refusal =
        WorkerRules.refusal(route, call, here.state())
            .or(() -> WorkerRules.refusal(route, call, here.knownState()));
    if (refusal.isPresent()) {
      return asLeaderDecides(here, call, refusal.get());
    }
    var response =
        fromHere(answerer, call, info, here).thenApply(it -> ManagerStream.of(it, node, here));
    return ReadFilter.of(call, here.knownState())
        .map(filter -> response.thenApplyAsync(whole -> filter.apply(route, whole), executor))
        .orElse(response);
  }

  private CompletableFuture<ApiResponse> fromHere(
      Answerer answerer, Call call, NodeInfo info, ManagerAccess here) {
    return switch (answerer) {
      case Answerer.Node(var handler) -> handler.answer(call);
      case Answerer.AnyManager(var handler) ->
          LeaderStatus.of(here.group()) instanceof LeaderStatus.Led
              ? handler.answer(here, call)
              : handler
                  .answer(here, call)
                  .thenApply(it -> Managers.marked(it, here, here.knownState(), false, clock));
      case Answerer.Status(var handler) -> handler.answer(here, call);
      case Answerer.Read(var handler) -> read(handler, here, call);
      case Answerer.Leader(var handler) -> {
        Supplier<CompletableFuture<ApiResponse>> ask =
            () -> onLeader(() -> handler.answer(here, call), here, call, info);
        // A manager that is out of the group will not learn of a leader.
        yield call.request().origin() instanceof Origin.Local
                && !(LeaderStatus.of(here.group()) instanceof LeaderStatus.Out)
            ? retry.awaitLeader(() -> guarded(ask))
            : ask.get();
      }
      case Answerer.Write(var handler, var isKnownAgain) -> {
        var identified = call.identified();
        Supplier<CompletableFuture<ApiResponse>> write =
            () ->
                onLeader(
                    () -> handler.answer(new ClusterWrites(here), identified),
                    here,
                    identified,
                    info);
        yield isKnownAgain ? retried(call, write) : write.get();
      }
    };
  }

  /// Whether this manager's log is damaged, so that it only shows the readable part.
  private static boolean isDamaged(ManagerAccess here, NodeInfo info) {
    return !info.error().isEmpty() && LeaderStatus.of(here.group()) instanceof LeaderStatus.Out;
  }

  /// This manager may not know yet that workers got more access.
  private CompletableFuture<ApiResponse> asLeaderDecides(
      ManagerAccess here, Call call, ControlException refusal) {
    if (LeaderStatus.of(here.group()) instanceof LeaderStatus.Led(var leader)
        && !leader.equals(here.group().self())
        && !ForwardLimit.isSpent(call.request())) {
      return forwarder.toLeader(here, leader, call.request());
    }
    throw refusal;
  }

  private CompletableFuture<ApiResponse> retried(
      Call call, Supplier<CompletableFuture<ApiResponse>> attempt) {
    return switch (call.request().origin()) {
      case Origin.Local _ -> retry.keepTrying(() -> guarded(attempt));
      case Origin.Forwarded _ -> attempt.get();
    };
  }

  /// This node is not a manager.
  private CompletableFuture<ApiResponse> fromManagers(Answerer answerer, Call call, NodeInfo info) {
    var request =
        call.request().method().equals("GET") ? call.request() : call.identified().request();
    var addresses = info.remoteManagers().stream().map(Peer::addr).toList();
    boolean isOnce = answerer instanceof Answerer.Write write && !write.isKnownAgain();
    var result =
        isOnce
            ? forwarder.toAnyManager(addresses, request)
            : retried(call, () -> forwarder.toAnyManager(addresses, request));
    return answerer instanceof Answerer.Status
        ? result.thenApply(response ->
            LeaderRetry.refusal(response).filter(Kind.NO_MANAGER::equals).isPresent()
                ? status.unreachable(
                    info, ErrorBody.parse(response.status(), response.text()).message())
                : status.remembered(response))
        : result;
  }

  private static void requireMember(NodeInfo info) {
    switch (info.state()) {
      case ACTIVE -> {}
      case INACTIVE -> throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_IN_SWARM);
      case PENDING -> throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY);
      case LOCKED -> throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.LOCKED);
      case ERROR ->
          throw new ControlException(
              Kind.NOT_IN_SWARM, info.error().isEmpty() ? SwarmTexts.NOT_READY : info.error());
    }
  }

  private CompletableFuture<ApiResponse> read(
      Route.ReadHandler handler, ManagerAccess here, Call call) {
    if (call.flag("local")) {
      return done(answerFrom(handler, here, call, here.knownState(), false));
    }
    return switch (LeaderStatus.of(here.group())) {
      case LeaderStatus.Led(var leader) when leader.equals(here.group().self()) ->
          Managers.barrier(here)
              .handle((state, failure) -> Optional.ofNullable(state).filter(_ -> failure == null))
              .thenApplyAsync(
                  fresh ->
                      answerFrom(
                          handler,
                          here,
                          call,
                          fresh.orElseGet(here::knownState),
                          fresh.isPresent()),
                  executor);
      case LeaderStatus.Led(var leader) when !ForwardLimit.isSpent(call.request()) ->
          forwarder
              .toLeader(here, leader, call.request())
              .handleAsync(
                  (response, failure) ->
                      failure != null || isWithoutLeader(response)
                          ? answerFrom(handler, here, call, here.knownState(), false)
                          : response,
                  executor);
      case LeaderStatus.Led _, LeaderStatus.Electing _, LeaderStatus.Lost _, LeaderStatus.Out _ ->
          done(answerFrom(handler, here, call, here.knownState(), false));
    };
  }

  private ApiResponse answerFrom(
      Route.ReadHandler handler,
      ManagerAccess here,
      Call call,
      ClusterState state,
      boolean linearizable) {
    readsAtWork.acquireUninterruptibly();
    try {
      var response =
          handler.answer(new ClusterReads(state, here.group(), here.asOf(), linearizable), call);
      return Managers.marked(response, here, state, linearizable, clock);
    } catch (ControlException refusal) {
      boolean isIgnorance =
          refusal.kind() == Kind.NOT_FOUND && !linearizable && !call.flag("local");
      var response = ApiResponse.refused(isIgnorance ? notKnown(here, refusal) : refusal);
      return Managers.marked(response, here, state, linearizable, clock);
    } finally {
      readsAtWork.release();
    }
  }

  /// An object that a manager without a leader does not have may still exist, and a script that
  /// reads "not found" would create it again.
  private static ControlException notKnown(ManagerAccess here, ControlException refusal) {
    return new ControlException(
        Kind.NO_QUORUM,
        "%s does not know whether this exists: it reaches no leader, and what it has says: %s"
            .formatted(
                Managers.nameOf(here.knownState(), here.group().self()), refusal.getMessage()),
        "ask again once `skep swarm status` shows a leader");
  }

  private CompletableFuture<ApiResponse> onLeader(
      Supplier<CompletableFuture<ApiResponse>> handler,
      ManagerAccess here,
      Call call,
      NodeInfo info) {
    return switch (LeaderStatus.of(here.group())) {
      case LeaderStatus.Led(var leader) when leader.equals(here.group().self()) -> handler.get();
      case LeaderStatus.Led(var leader) -> forwarder.toLeader(here, leader, call.request());
      case LeaderStatus.Out _ when isDamaged(here, info) ->
          throw new ControlException(Kind.NO_QUORUM, info.error());
      case LeaderStatus.Electing(var _, var since) when isElectionOverdue(here) ->
          throw ControlException.noQuorum(
              "%s has reached no leader for %s, although enough managers answer. Nothing was done."
                  .formatted(Managers.hostname(here), QuorumText.age(since)),
              ASK_STATUS);
      case LeaderStatus.Electing _, LeaderStatus.Out _ -> throw ControlException.noLeader();
      case LeaderStatus.Lost(var quorum, var missing) -> throw noQuorum(here, quorum, missing);
    };
  }

  private static ControlException noQuorum(
      ManagerAccess here, Quorum quorum, List<GroupView.Member> missing) {
    return ControlException.noQuorum(
        "%d of %d managers answer, %d are needed: %s. Nothing was done."
            .formatted(
                quorum.reachable(),
                quorum.voters(),
                quorum.needed(),
                QuorumText.missing(missing, id -> Managers.nameOf(here.knownState(), id))),
        ASK_STATUS);
  }

  /// Whether this manager has long heard a majority without getting a leader, as behind a broken
  /// link. A request would wait in vain. A majority that has only just returned may still elect
  /// one.
  private static boolean isElectionOverdue(ManagerAccess here) {
    var group = here.group();
    var linked = here.contacts().linkAgesMs();
    long steady =
        group.members().stream()
            .filter(GroupView.Member::voter)
            .filter(it ->
                it.id().equals(group.self())
                    || linked.getOrDefault(it.id(), 0L) >= ELECTION_LIMIT.toMillis())
            .count();
    return group.leaderless().compareTo(ELECTION_LIMIT) >= 0
        && steady >= Math.max(2, group.quorum().needed());
  }

  private static boolean isWithoutLeader(ApiResponse response) {
    return LeaderRetry.refusal(response)
        .filter(kind -> kind == Kind.NO_LEADER || kind == Kind.NO_QUORUM)
        .isPresent();
  }

  private CompletableFuture<ApiResponse> guarded(Supplier<CompletableFuture<ApiResponse>> handler) {
    try {
      return handler.get().exceptionally(SwarmApi::failed);
    } catch (ControlException | StoreException e) {
      return done(failed(e));
    }
  }

  private static ApiResponse failed(Throwable failure) {
    return switch (failure) {
      case CompletionException e when e.getCause() != null -> failed(e.getCause());
      case ControlException e -> ApiResponse.refused(e);
      case StoreException.NotLeader _ -> ApiResponse.refused(ControlException.noLeader());
      case StoreException.Conflict e -> unknown(Kind.OUT_OF_SEQUENCE, e);
      case StoreException.OutcomeUnknown e -> unknown(Kind.OUTCOME_UNKNOWN, e);
      case StoreException.TooLarge e -> unknown(Kind.INVALID, e);
      case TimeoutException _ ->
          ApiResponse.refused(
              ControlException.rpc(Kind.OUTCOME_UNKNOWN, "context deadline exceeded"));
      default -> {
        LOG.log(Level.ERROR, "bug in the API", failure);
        yield ApiResponse.error(500, "internal error: " + failure);
      }
    };
  }

  private static ApiResponse unknown(Kind kind, StoreException e) {
    return ApiResponse.refused(
        new ControlException(kind, "rpc error: code = Unknown desc = " + e.getMessage()));
  }

  private static CompletableFuture<ApiResponse> done(ApiResponse response) {
    return CompletableFuture.completedFuture(response);
  }
}
