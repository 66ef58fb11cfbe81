package skep.cluster.api.local;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.engine.TaskContainer;
import skep.core.overlay.plan.BridgeNetwork;
import skep.text.JsonText;
import skep.text.Value;

/// Docker's `/networks` on a node's socket: the swarm's networks and those of the node's engine.
///
/// The engine has a bridge network for each network of the swarm that the node is in. It is shown
/// as the swarm's network, and requests cannot change it apart from that.
record HostNetworks(SwarmApi swarm, EngineClient engine) {
  private static final String LABELS = "Labels";
  private static final String NOT_LABEL = "label!";

  /// Where a network is.
  private sealed interface Place {

    /// A network of this node only.
    record OfNode(Value network) implements Place {}

    /// A network of the swarm.
    ///
    /// @param id or name
    /// @param bridge the engine's part; [Value.Nothing] if this node is not in the network
    record OfSwarm(String id, Value bridge) implements Place {}
  }

  /// @param segments of the path after `/networks`
  CompletableFuture<ApiResponse> answer(ApiRequest request, List<String> segments) {
    var call = request.method() + " " + String.join(" ", segments.stream().skip(1).toList());
    if (segments.isEmpty()) {
      return request.method().equals("GET") ? list(request) : swarm.handle(request);
    }
    var first = segments.getFirst();
    return switch (call) {
      case "POST " ->
          switch (first) {
            case "create" -> create(request);
            case "prune" -> prune(request);
            default -> swarm.handle(request);
          };
      case "GET " ->
          switch (request.query("scope").orElse("")) {
            case "swarm" -> swarm.handle(request);
            case "local" -> engine.send(request).thenApply(response -> ofNode(response, first));
            default -> found(first).thenCompose(place -> inspect(request, first, place));
          };
      case "DELETE " -> found(first).thenCompose(place -> remove(request, first, place));
      case "POST connect", "POST disconnect" ->
          found(first).thenCompose(place -> attach(request, place, segments.get(1)));
      default -> swarm.handle(request);
    };
  }

  /// Shows or removes a network, unless it is the engine's part of one of the swarm.
  CompletableFuture<ApiResponse> answerLocal(ApiRequest request, String name) {
    return engine
        .send(get("networks", name))
        .thenApply(response -> ofNode(response, name))
        .thenCompose(found ->
            found.status() == 200 && !request.method().equals("GET")
                ? engine.send(request)
                : CompletableFuture.completedFuture(found));
  }

  private CompletableFuture<ApiResponse> list(ApiRequest request) {
    return engine
        .send(request)
        .thenCombine(
            swarm.handle(request),
            (theirs, ours) -> {
              if (theirs.status() != 200) {
                return ours.status() == 200 ? ours : theirs;
              }
              var all = new ArrayList<Value>();
              for (var network : JsonText.read(theirs.text()).items()) {
                if (!isBridge(network)) {
                  all.add(network);
                } else if (ours.status() != 200) {
                  all.add(ofSwarm(network));
                }
              }
              if (ours.status() == 200) {
                all.addAll(JsonText.read(ours.text()).items());
              }
              return ApiResponse.rawJson(200, JsonText.write(new Value.Items(all)));
            });
  }

  private static boolean isBridge(Value network) {
    return network.get(LABELS).fields().containsKey(BridgeNetwork.LABEL);
  }

  /// The swarm's network as far as a bridge network shows it, for nodes that may not ask a manager.
  private static Value ofSwarm(Value bridge) {
    return bridge
        .with("Id", bridge.get(LABELS).get(BridgeNetwork.LABEL))
        .with("Scope", "swarm")
        .with("Driver", "overlay")
        .with("Options", Value.noFields())
        .with(LABELS, Value.noFields());
  }

  /// Finds a network by its name, its id or the beginning of its id. A full name or id comes first.
  private CompletableFuture<Place> found(String name) {
    return engine
        .send(get("networks", name))
        .thenCompose(response -> {
          if (response.status() != 200) {
            return done(new Place.OfSwarm(name, Value.nothing()));
          }
          var network = JsonText.read(response.text());
          if (isBridge(network)) {
            var id = network.get(LABELS).get(BridgeNetwork.LABEL);
            return done(new Place.OfSwarm(id.text(), network));
          }
          var ofNode = new Place.OfNode(network);
          boolean isExact = Stream.of("Name", "Id").anyMatch(f -> isCalled(network, f, name));
          return isExact
              ? done(ofNode)
              : swarm
                  .handle(get("networks", name))
                  .thenApply(ours ->
                      ours.status() == 200 ? new Place.OfSwarm(name, Value.nothing()) : ofNode);
        });
  }

  private static boolean isCalled(Value network, String field, String name) {
    return network.get(field).text().equals(name);
  }

  private static CompletableFuture<Place> done(Place place) {
    return CompletableFuture.completedFuture(place);
  }

  private static ApiRequest get(String... segments) {
    return new ApiRequest(
        "GET",
        "/" + String.join("/", segments),
        new TreeMap<>(),
        new TreeMap<>(),
        "",
        new ApiRequest.Origin.Local());
  }

  private static ApiResponse ofNode(ApiResponse response, String name) {
    boolean isOfSwarm = response.status() == 200 && isBridge(JsonText.read(response.text()));
    return isOfSwarm ? missing(name) : response;
  }

  private CompletableFuture<ApiResponse> inspect(ApiRequest request, String name, Place place) {
    return switch (place) {
      case Place.OfNode _ -> engine.send(request);
      case Place.OfSwarm(var id, var bridge) ->
          swarm
              .handle(request.with("GET", "/networks/" + id, ""))
              .thenApply(ours -> {
                boolean isHere = !(bridge instanceof Value.Nothing);
                if (!isHere || ours.status() == 404) {
                  return named(ours, name);
                }
                var network = ours.status() == 200 ? JsonText.read(ours.text()) : ofSwarm(bridge);
                return ApiResponse.rawJson(
                    200, JsonText.write(network.with("Containers", bridge.get("Containers"))));
              });
    };
  }

  private CompletableFuture<ApiResponse> remove(ApiRequest request, String name, Place place) {
    return switch (place) {
      case Place.OfNode _ -> engine.send(request);
      case Place.OfSwarm(var id, var _) ->
          swarm
              .handle(request.with("DELETE", "/networks/" + id, ""))
              .thenApply(ours -> named(ours, name));
    };
  }

  /// Neither the swarm nor the engine has the network: the engine's text, with the name asked for.
  private static ApiResponse named(ApiResponse response, String name) {
    return response.status() == 404 ? missing(name) : response;
  }

  private static ApiResponse missing(String name) {
    return ApiResponse.error(404, "network %s not found".formatted(name));
  }

  /// Connects a container to a network or disconnects it. A task's networks are its service's.
  private CompletableFuture<ApiResponse> attach(ApiRequest request, Place place, String verb) {
    if (place instanceof Place.OfSwarm(var id, var bridge)) {
      if (bridge instanceof Value.Nothing) {
        return swarm
            .handle(get("networks", id))
            .thenApply(ours ->
                ours.status() == 200
                    ? ApiResponse.error(
                        403,
                        "network %s is not attachable, or not on this node yet".formatted(id),
                        "create it with --attachable")
                    : ours);
      }
      var body = parsed(request);
      if (body.isEmpty()) {
        return refused(400, "invalid JSON");
      }
      return engine
          .send(get("containers", body.get().get("Container").text(), "json"))
          .thenCompose(container ->
              container.status() == 200 && isTask(JsonText.read(container.text()))
                  ? refused(
                      403,
                      "this container is a task of a service: its networks are changed with"
                          + " `service update --network-add` and `--network-rm`")
                  : engine.send(
                      request.with(
                          "POST",
                          "/networks/%s/%s".formatted(bridge.get("Id").text(), verb),
                          request.body())));
    }
    return engine.send(request);
  }

  private static boolean isTask(Value container) {
    return container.get("Config").get(LABELS).fields().containsKey(TaskContainer.SWARM_LABEL);
  }

  private static Optional<Value> parsed(ApiRequest request) {
    try {
      return Optional.of(JsonText.read(request.body()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static CompletableFuture<ApiResponse> refused(int status, String message) {
    return CompletableFuture.completedFuture(ApiResponse.error(status, message));
  }

  /// As in Docker, a network without a driver is a bridge network of this node. A name can be used
  /// only once.
  private CompletableFuture<ApiResponse> create(ApiRequest request) {
    var body = parsed(request);
    var driver = body.map(b -> b.get("Driver").text()).orElse("");
    boolean isOfSwarm =
        driver.equals("overlay")
            || body.filter(b -> b.get("Scope").text().equals("swarm") || b.get("Ingress").isTrue())
                .isPresent();
    if (body.isEmpty()) {
      return engine.send(request);
    }
    var name = body.get().get("Name").text();
    Function<ApiRequest, CompletableFuture<ApiResponse>> creator =
        isOfSwarm
            ? asked -> swarm.handle(asked).thenApply(HostNetworks::withoutWarning)
            : engine::send;
    Function<ApiRequest, CompletableFuture<ApiResponse>> other =
        isOfSwarm ? engine::send : swarm::handle;
    if (name.isEmpty()) {
      return creator.apply(request);
    }
    return other
        .apply(get("networks", name))
        .thenCompose(found ->
            found.status() == 200 && isTaken(JsonText.read(found.text()), name)
                ? refused(409, "network with name %s already exists".formatted(name))
                : creator.apply(request));
  }

  /// skep's note about attachable networks is for its own command: Docker's clients expect warnings
  /// about failures only.
  private static ApiResponse withoutWarning(ApiResponse response) {
    return response.status() == 201
        ? ApiResponse.rawJson(
            201, JsonText.write(JsonText.read(response.text()).with("Warning", "")))
        : response;
  }

  private static boolean isTaken(Value network, String name) {
    return isCalled(network, "Name", name) && !isBridge(network);
  }

  private CompletableFuture<ApiResponse> prune(ApiRequest request) {
    var query = new TreeMap<>(request.query());
    try {
      query.put("filters", withoutBridges(query.getOrDefault("filters", "")));
    } catch (IllegalArgumentException e) {
      return refused(400, "invalid filters: " + e.getMessage());
    }
    return swarm
        .handle(request)
        .thenCompose(ours ->
            ours.status() == 400
                ? CompletableFuture.completedFuture(ours)
                : engine.send(request.withQuery(query)).thenApply(theirs -> both(ours, theirs)));
  }

  private static ApiResponse both(ApiResponse ours, ApiResponse theirs) {
    if (theirs.status() != 200 || ours.status() != 200) {
      return theirs.status() == 200 ? theirs : ours;
    }
    var deleted = new ArrayList<Value>();
    for (var response : List.of(theirs, ours)) {
      deleted.addAll(JsonText.read(response.text()).get("NetworksDeleted").items());
    }
    return ApiResponse.rawJson(
        200, JsonText.write(Value.noFields().with("NetworksDeleted", new Value.Items(deleted))));
  }

  /// The filters, and one more that excludes the swarm's bridge networks.
  static String withoutBridges(String filters) {
    var given = filters.isBlank() ? Value.noFields() : JsonText.read(filters);
    var excluded = new TreeMap<String, Value>();
    // Clients send a list or, for each value, a field that is true.
    given.get(NOT_LABEL).texts().forEach(label -> excluded.put(label, Value.of(true)));
    excluded.putAll(given.get(NOT_LABEL).fields());
    excluded.put(BridgeNetwork.LABEL, Value.of(true));
    return JsonText.write(given.with(NOT_LABEL, new Value.Fields(excluded)));
  }
}
