package skep.cluster.api.stats;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.LogQuery;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.stats.StatsCalls;
import skep.cluster.stats.StatsQueries;
import skep.cluster.stats.StatsStore;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.core.access.Caller;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.health.Problem.Subject;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.health.problems.PastProblem;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node;
import skep.model.User.UserRole;
import skep.protocol.StatsHistory;

/// The queries of recorded numbers. Each manager answers from its own files.
public final class PastEndpoints {
  /// For all series of a response together.
  private static final int POINTS_MAX = 20_000;

  private final InstantSource clock;

  /// One query at a time, on a platform thread: a virtual one would keep its carrier from the
  /// servers for seconds. The thread ends when it is idle.
  private final Executor thread =
      new ThreadPoolExecutor(
          0,
          1,
          10,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(32),
          Thread.ofPlatform().daemon().name("skep-stats-query").factory());

  /// Computes the body of a response.
  @FunctionalInterface
  private interface Query {
    Object answer(StatsQueries queries) throws IOException;
  }

  public PastEndpoints(InstantSource clock) {
    this.clock = clock;
  }

  public List<Route> routes() {
    return List.of(
        route(StatsHistory.PATH, this::history),
        route(PastMinute.PATH, this::minute),
        route(Incident.PATH, this::incidents));
  }

  private static Route route(String path, Route.ManagerHandler handler) {
    return Route.of("GET", path, WorkerAccess.READ, new Answerer.AnyManager(handler));
  }

  private CompletableFuture<ApiResponse> history(ManagerAccess manager, Call call) {
    var name = call.request().query("name").orElse("");
    var until = time(call, "until", clock.instant());
    var since = time(call, "since", until.minus(Duration.ofHours(1)));
    var state = manager.state();
    long series =
        1
            + (name.isEmpty() ? state.nodes().size() : 0)
            + state.services().values().stream()
                .filter(service -> name.isEmpty() || service.stack().equals(name))
                .count();
    int points = Math.clamp(POINTS_MAX / series, 1, points(call));
    // Leaves time to write the response before the client, or a forwarding node, gives up.
    var limit =
        call.request().origin() instanceof Origin.Local
            ? RequestLimits.RETRIES
            : RequestLimits.FORWARD;
    long deadline = System.nanoTime() + limit.minusSeconds(1).toNanos();
    return run(
        manager,
        call,
        queries ->
            queries.history(
                name,
                since,
                until,
                points,
                notes(manager, queries.store()),
                () -> System.nanoTime() - deadline > 0));
  }

  private CompletableFuture<ApiResponse> minute(ManagerAccess manager, Call call) {
    var at = time(call, "at", clock.instant().minus(Duration.ofMinutes(1)));
    return run(manager, call, queries -> queries.minute(at));
  }

  private CompletableFuture<ApiResponse> incidents(ManagerAccess manager, Call call) {
    var until = time(call, "until", clock.instant());
    var since = time(call, "since", until.minus(Duration.ofHours(1)));
    return run(manager, call, queries -> queries.incidents(since, until));
  }

  private CompletableFuture<ApiResponse> run(ManagerAccess manager, Call call, Query query) {
    var due = clock.instant().minus(StatsCalls.spread(manager.state().nodes().size()));
    StatsEndpoints.StoreHandler handler =
        store ->
            ApiResponse.json(
                200,
                query.answer(
                    new StatsQueries(
                        store, due, problem -> named(manager, shown(call.caller(), problem)))));
    try {
      return CompletableFuture.supplyAsync(() -> StatsEndpoints.answer(manager, handler), thread);
    } catch (RejectedExecutionException _) {
      return CompletableFuture.completedFuture(
          ApiResponse.error(503, "too many queries of recorded numbers are waiting, try again"));
    }
  }

  /// A node that is slow to join is recorded under its id, because it has not reported its name
  /// yet.
  private static PastProblem named(ManagerAccess manager, PastProblem problem) {
    var name = manager.state().node(problem.name()).map(Node::name).orElse(problem.name());
    var cause = problem.cause().replace(problem.name(), name);
    return new PastProblem(problem.kind(), name, problem.isError(), cause, problem.services());
  }

  /// A cause may quote a container's output or a label, unless it is about a host.
  static PastProblem shown(Caller caller, RecordedProblem recorded) {
    var problem = recorded.problem();
    boolean isOfHost =
        List.of(Subject.NODE, Subject.MANAGER, Subject.DISK, Subject.RESOURCE, Subject.SWARM)
            .contains(problem.toProblem().subject());
    return isOfHost || caller.has(UserRole.VIEW, recorded.stack())
        ? problem
        : new PastProblem(
            problem.kind(),
            problem.name(),
            problem.isError(),
            "cause hidden: not in a stack of yours",
            problem.services());
  }

  private static List<String> notes(ManagerAccess manager, StatsStore store) {
    return store
        .trouble()
        .map(why -> "%s cannot store numbers: %s.".formatted(Managers.hostname(manager), why))
        .stream()
        .toList();
  }

  private static Instant time(Call call, String name, Instant absent) {
    return call.request()
        .query(name)
        .map(text -> LogQuery.time(text).orElse(Instant.EPOCH))
        .orElse(absent);
  }

  private static int points(Call call) {
    var text = call.request().query("points").orElse("" + StatsHistory.MAX_POINTS);
    if (!text.matches("[1-9][0-9]{0,8}")) {
      throw new ControlException(Kind.INVALID, "the parameter points must be a number above 0");
    }
    return Math.min(Integer.parseInt(text), StatsHistory.MAX_POINTS);
  }
}
