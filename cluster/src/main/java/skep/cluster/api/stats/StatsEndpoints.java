package skep.cluster.api.stats;

import static skep.cluster.stats.Quantity.CPU;
import static skep.cluster.stats.Quantity.CPU_CAPACITY;
import static skep.cluster.stats.Quantity.DISK_FREE;
import static skep.cluster.stats.Quantity.DISK_SIZE;
import static skep.cluster.stats.Quantity.ERRORS;
import static skep.cluster.stats.Quantity.MEMORY;
import static skep.cluster.stats.Quantity.MEMORY_KILLS;
import static skep.cluster.stats.Quantity.MEMORY_LIMIT;
import static skep.cluster.stats.Quantity.PARTIAL;
import static skep.cluster.stats.Quantity.REQUESTS;
import static skep.cluster.stats.Quantity.RESTARTS;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.stats.StatsCalls;
import skep.cluster.stats.StatsCalls.StatsReceivers;
import skep.cluster.stats.StatsCalls.StoredHour;
import skep.cluster.stats.StatsCalls.StoredHours;
import skep.cluster.stats.StatsDecoder;
import skep.cluster.stats.StatsEncoder;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsRow;
import skep.cluster.stats.StatsStore;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Service;
import skep.protocol.model.SeriesKind;
import skep.text.Failures;

/// Takes frames from nodes and from other managers; see [StatsCalls].
@SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
public record StatsEndpoints(InstantSource clock) {
  private static final int NODE_FRAME_BYTES_MAX = 64 << 10;

  /// Twice what a node keeps. With one frame for each minute, this also limits its rate.
  private static final int AGE_MINUTES_MAX = 120;

  /// Works on a manager's store.
  @FunctionalInterface
  interface StoreHandler {
    ApiResponse answer(StatsStore store) throws IOException;
  }

  public List<Route> routes() {
    return List.of(
        Route.of(
            "GET",
            StatsCalls.RECEIVERS,
            WorkerAccess.NONE,
            new Answerer.AnyManager((manager, _) -> with(manager, _ -> receivers(manager)))),
        Route.of(
            "POST",
            StatsCalls.FRAME,
            WorkerAccess.NONE,
            new Answerer.AnyManager(
                (manager, call) -> with(manager, store -> frame(store, manager.state(), call)))),
        ofManagers("GET", StatsCalls.HOURS, (manager, _) -> with(manager, StatsEndpoints::hours)),
        ofManagers(
            "GET",
            StatsCalls.HOURS + "/{id}",
            (manager, call) -> with(manager, store -> ids(store, call))),
        ofManagers(
            "POST",
            StatsCalls.COPIES,
            (manager, call) -> with(manager, store -> copies(store, call))));
  }

  private static Route ofManagers(String method, String path, Route.ManagerHandler handler) {
    return Route.of(method, path, WorkerAccess.FULL, new Answerer.AnyManager(handler));
  }

  private static CompletableFuture<ApiResponse> with(ManagerAccess manager, StoreHandler handler) {
    return CompletableFuture.completedFuture(answer(manager, handler));
  }

  static ApiResponse answer(ManagerAccess manager, StoreHandler handler) {
    try {
      return handler.answer(
          manager.stats().orElseThrow(() -> new IOException("this manager keeps none")));
    } catch (IOException e) {
      return ApiResponse.error(503, "cannot use recorded numbers: " + Failures.message(e));
    }
  }

  static Stream<ManagerStatus> receivers(ClusterState state) {
    return state.nodes().values().stream().flatMap(node -> node.managerStatus().stream());
  }

  private ApiResponse receivers(ManagerAccess manager) {
    var addresses = receivers(manager.state()).map(ManagerStatus::addr).toList();
    return ApiResponse.json(
        200, new StatsReceivers(clock.instant(), addresses, manager.state().nodes().size()));
  }

  /// The frame is written again, so that a node can speak only for itself.
  private ApiResponse frame(StatsStore store, ClusterState state, Call call) throws IOException {
    var node = sender(state, call);
    var frame = parsed(call.request().body());
    long age = StatsFrame.minuteOf(clock.instant()) - frame.minute();
    if (age < -1 || age > AGE_MINUTES_MAX || frame.size() > NODE_FRAME_BYTES_MAX) {
      throw new ControlException(Kind.INVALID, "the frame is too large, too old or in the future");
    }
    List<StatsRow> rows;
    try (var reader = new StatsDecoder()) {
      rows =
          reader
              .rows(frame)
              .filter(found -> !found.isEmpty())
              .orElseThrow(StatsEndpoints::malformed);
    }
    var host =
        rows.getFirst()
            .measures()
            .only(CPU, CPU_CAPACITY, MEMORY, MEMORY_LIMIT, DISK_FREE, DISK_SIZE, PARTIAL);
    var named = new ArrayList<StatsRow>();
    for (var row : rows) {
      if (row.kind() == SeriesKind.SERVICE) {
        var measures = row.measures().only(CPU, MEMORY, MEMORY_LIMIT, RESTARTS, MEMORY_KILLS);
        named.add(StatsRow.ofService(row.name(), stackOf(state, row.name()), measures));
      } else if (row.kind() == SeriesKind.ROUTE) {
        var measures = row.measures().only(REQUESTS, ERRORS).countLatencies(row.measures());
        named.add(StatsRow.ofRoute(row.name(), stackOf(state, row.owner()), row.owner(), measures));
      }
    }
    store.append(List.of(StatsEncoder.ofNode(frame.minute(), node.id(), node.name(), host, named)));
    return ApiResponse.empty(204);
  }

  private static Node sender(ClusterState state, Call call) {
    return (call.request().origin() instanceof Origin.Forwarded from
            ? state.node(from.nodeId())
            : Optional.<Node>empty())
        .orElseThrow(() -> new ControlException(Kind.FORBIDDEN, "only nodes send numbers"));
  }

  /// Empty also for a service that is gone.
  static String stackOf(ClusterState state, String service) {
    return Optional.ofNullable(state.serviceIds().get(service))
        .flatMap(state::service)
        .map(Service::stack)
        .orElse("");
  }

  private static ApiResponse hours(StatsStore store) throws IOException {
    var hours = new ArrayList<StoredHour>();
    for (long hour : store.hours()) {
      hours.add(new StoredHour(hour, store.digest(hour)));
      // The first digest of an hour reads its file.
      Thread.yield();
    }
    return ApiResponse.json(200, new StoredHours(store.firstWantedHour(), hours));
  }

  private static ApiResponse ids(StatsStore store, Call call) throws IOException {
    if (!call.id().matches("\\d{1,7}")) {
      throw new ControlException(Kind.INVALID, "the hour must be a number");
    }
    return ApiResponse.rawJson(200, store.ids(Long.parseLong(call.id())).toString());
  }

  private ApiResponse copies(StatsStore store, Call call) throws IOException {
    long latest = StatsFrame.minuteOf(clock.instant()) + 1;
    var frames = call.request().body().lines().map(StatsEndpoints::parsed);
    store.append(frames.filter(frame -> frame.minute() <= latest).toList());
    return ApiResponse.empty(204);
  }

  private static StatsFrame parsed(String text) {
    try {
      return StatsFrame.parse(text);
    } catch (IllegalArgumentException _) {
      throw malformed();
    }
  }

  private static ControlException malformed() {
    return new ControlException(Kind.INVALID, "the body is not a frame of numbers");
  }
}
