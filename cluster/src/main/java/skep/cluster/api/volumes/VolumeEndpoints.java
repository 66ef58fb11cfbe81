package skep.cluster.api.volumes;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Filters;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.volumes.LastNodes;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.NodeVolumes;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;
import skep.protocol.OtherSide;
import skep.protocol.VolumeChanges.HomeChoice;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.VolumeChanges.VolumeUpdate;
import skep.protocol.VolumeUsage;
import skep.protocol.model.VolumeInfo.CopySize;

/// The swarm's volumes, under `/skep/`. Docker's `/volumes` belongs to each node's Engine.
public final class VolumeEndpoints {
  static final String NODE_PATH = "/local/volumes";

  private static final Duration SIZE_TIMEOUT = RequestLimits.ON_LEADER;

  private VolumeEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read("/skep/volumes", VolumeEndpoints::list),
        Route.read(
            "/skep/volumes/{id}",
            (reads, call) ->
                ApiResponse.json(200, new VolumeView(reads.state()).findWithFiles(call.id()))),
        Route.read("/skep/volume-homes", (reads, call) -> reads.list(Volume.KIND, call)),
        Route.of(
            "GET",
            "/skep/volume-sizes",
            WorkerAccess.READ,
            new Answerer.Leader(VolumeEndpoints::sizes)),
        Route.read(
            "/skep/data-warnings",
            (reads, _) -> ApiResponse.json(200, DataWarnings.ofSwarm(reads.state(), reads.now()))),
        Route.of(
            "GET",
            "/skep/services/{id}/data-warnings",
            WorkerAccess.READ,
            new Answerer.Leader(DataWarnings::ofService)),
        Route.leader("/skep/stacks/{id}/data-warnings", DataWarnings::ofStack),
        MountSourceEndpoint.route(),
        Route.read("/skep/services/{id}/last-nodes", VolumeEndpoints::lastNodes),
        Route.write("POST", "/skep/volumes/create", VolumeEndpoints::create),
        Route.write("POST", "/skep/volumes/keep", VolumeEndpoints::keep),
        Route.write("POST", "/skep/volumes/{id}/update", VolumeEndpoints::update),
        Route.write("POST", "/skep/volumes/{id}/home", VolumeEndpoints::setHome),
        Route.once(
            "DELETE",
            "/skep/volumes/{id}",
            (writes, call) -> new VolumeRemoval(writes.manager(), call).run()));
  }

  private static ApiResponse list(ClusterReads reads, Call call) {
    var state = reads.state();
    var filters =
        Filters.of(call.request(), Volume.KIND, List.of("dangling", "driver", "node", "service"));
    var nodes =
        filters
            .of("node")
            .map(named -> named.stream().map(name -> Lookup.node(state, name).id()).toList());
    var services =
        filters
            .of("service")
            .map(named -> named.stream().map(name -> Lookup.service(state, name).name()).toList());
    var dangling =
        filters
            .of("dangling")
            .map(values -> values.stream().map(VolumeEndpoints::isDangling).toList());
    var view = new VolumeView(state);
    var all = call.flag("files") ? view.allWithFiles() : view.all();
    return ApiResponse.json(
        200,
        all.stream()
            .filter(volume ->
                filters.prefixed("name", volume.name()) && filters.prefixed("id", volume.name()))
            .filter(volume -> filters.equal("driver", volume.driver()))
            .filter(volume -> filters.labels("label", volume.labels()))
            .filter(volume -> matches(dangling, wanted -> wanted == volume.services().isEmpty()))
            .filter(volume -> matches(nodes, id -> volume.copyOn(id).isPresent()))
            .filter(volume -> matches(services, volume.services()::contains))
            .toList());
  }

  /// In slot order; empty if the service leaves no data without a home.
  private static ApiResponse lastNodes(ClusterReads reads, Call call) {
    var facts = new VolumeFacts(reads.state());
    var service = Lookup.service(facts.state(), call.id());
    return ApiResponse.json(
        200,
        LastNodes.matter(facts, service)
            ? List.copyOf(LastNodes.of(facts, service, reads.now()).values())
            : List.of());
  }

  private static <T> boolean matches(Optional<List<T>> filter, Predicate<T> test) {
    return filter.map(values -> values.stream().anyMatch(test)).orElse(true);
  }

  private static boolean isDangling(String value) {
    return switch (value) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default ->
          throw new ControlException(
              ControlException.Kind.INVALID,
              "invalid filter 'dangling=%s' (valid: true, false)".formatted(value));
    };
  }

  /// Asks the nodes that have volumes, or the one with this `name`. A node that does not respond is
  /// left out.
  private static CompletableFuture<ApiResponse> sizes(ManagerAccess manager, Call call) {
    var state = manager.state();
    var name = call.request().query("name");
    var query = new TreeMap<String, String>();
    name.ifPresent(only -> query.put("name", only));
    var calls =
        state.all(NodeVolumes.KIND).values().stream()
            .filter(list ->
                name.map(only -> list.copies().containsKey(only)).orElse(!list.copies().isEmpty()))
            .filter(list -> state.node(list.id()).filter(VolumeFacts::isReady).isPresent())
            .map(list -> sizesOn(manager, list.id(), query))
            .toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(_ ->
            ApiResponse.json(200, calls.stream().flatMap(each -> each.join().stream()).toList()));
  }

  private static CompletableFuture<List<CopySize>> sizesOn(
      ManagerAccess manager, String nodeId, SortedMap<String, String> query) {
    return NodeRequests.list(
            manager, nodeId, NodeRequests.get(NODE_PATH, query), VolumeUsage.class, SIZE_TIMEOUT)
        .thenApply(usages ->
            usages.stream()
                .map(usage ->
                    new CopySize(
                        usage.name(), nodeId, usage.driver(), usage.sizeBytes(), usage.changedAt()))
                .toList());
  }

  private static CompletableFuture<ApiResponse> create(ClusterWrites writes, Call call) {
    var given = call.body(VolumeCreation.class);
    var spec = new VolumeSpec(given.driver(), given.options(), given.labels());
    var request =
        new ControlRequest.CreateVolume(given.name(), spec, MoveEndpoints.ifGiven(given.node()));
    return writes.submit(call, request, _ -> ApiResponse.empty(201));
  }

  private static CompletableFuture<ApiResponse> update(ClusterWrites writes, Call call) {
    var given = call.body(VolumeUpdate.class);
    var request =
        new ControlRequest.UpdateVolume(call.id(), given.addLabels(), given.removeLabels());
    return writes.submit(call, request, _ -> ApiResponse.empty(200));
  }

  private static CompletableFuture<ApiResponse> setHome(ClusterWrites writes, Call call) {
    var given = call.body(HomeChoice.class);
    var request =
        new ControlRequest.SetVolumeHome(
            call.id(), given.node(), MoveEndpoints.ifGiven(given.service()), given.mayBeEmpty());
    return writes.submit(call, request, _ -> ApiResponse.empty(200));
  }

  private static CompletableFuture<ApiResponse> keep(ClusterWrites writes, Call call) {
    var request = new ControlRequest.KeepHomes(call.body(OtherSide.class));
    return writes.submit(call, request, _ -> ApiResponse.empty(200));
  }
}
