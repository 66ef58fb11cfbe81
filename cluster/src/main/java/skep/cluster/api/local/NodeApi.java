package skep.cluster.api.local;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import skep.client.ApiClient;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.JsonList;
import skep.cluster.api.ReadAccess;
import skep.cluster.api.Route;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.engine.EngineDialer;
import skep.cluster.transfer.Transfers;
import skep.core.access.ShownFields;
import skep.core.access.ShownFields.Audience;
import skep.model.SocketAccess;
import skep.model.User.UserRole;
import skep.text.JsonText;
import skep.text.Value;

/// The whole Docker API of a node, for its own socket only: the swarm's requests are answered by
/// {@link SwarmApi}, some by both, and all others by the node's Docker Engine. Requests of other
/// nodes never come here, so they never reach the engine.
///
/// skep's own commands are about the swarm; {@link SwarmApi} alone answers them, unless they ask
/// for a network with `scope=local`.
public final class NodeApi {
  private static final String DISTRIBUTION = "distribution";
  private static final List<String> LINE = List.of("skep", "line");

  private final SwarmApi swarm;
  private final EngineDialer dialer;
  private final EngineClient engine;
  private final HostNetworks networks;
  private final NodeEvents events;
  private final NodeEvents swarmEvents;
  private final ImageEndpoints images;
  private final CommandHandler commands;
  private final ReadAccess reads;

  /// @param engine {@link EngineDialer#NONE}: only the swarm's requests are answered
  /// @param executor runs calls to the engine, each on its own thread
  /// @param commands runs the command lines of operators on this host
  public NodeApi(SwarmApi swarm, EngineDialer engine, Executor executor, CommandHandler commands) {
    this.swarm = swarm;
    this.commands = commands;
    this.reads = new LocalReads(swarm);
    this.dialer = engine;
    this.engine = new EngineClient(engine, executor);
    this.networks = new HostNetworks(swarm, this.engine);
    this.events = new NodeEvents(swarm, engine, executor);
    this.swarmEvents = new NodeEvents(swarm, EngineDialer.NONE, executor);
    this.images = new ImageEndpoints(engine, executor, swarm);
  }

  /// Connections to the engine.
  public EngineDialer engine() {
    return dialer;
  }

  /// This node's transfers; empty outside a swarm.
  public Optional<Transfers> transfers() {
    return swarm.transfers();
  }

  private boolean hasEngine() {
    return !dialer.equals(EngineDialer.NONE);
  }

  /// Whether only the engine handles this request: skep has no route under its first segment.
  public boolean isForEngine(String path) {
    var segments = Route.segments(ApiVersion.stripped(path));
    return hasEngine()
        && !segments.isEmpty()
        && !segments.getFirst().equals(DISTRIBUTION)
        && !swarm.isKnown(segments.getFirst());
  }

  /// Never blocks; any thread may call it. Futures never fail: failures are responses.
  public CompletableFuture<ApiResponse> handle(ApiRequest given) {
    boolean isForSwarm = given.header(ApiClient.SCOPE).isPresent();
    var request =
        (isForSwarm ? given : given.withHeader(ApiClient.FOR_DOCKER, "1"))
            .withHeader(JsonList.STREAM, "1");
    var segments = Route.segments(ApiVersion.stripped(request.path()));
    if (request.key().isPresent()) {
      return ofUser(request, segments);
    }
    if (segments.equals(ImageEndpoints.RESOLVE) && request.method().equals("POST")) {
      return images.resolve(request);
    }
    if (segments.equals(LINE) && request.method().equals("POST")) {
      return CompletableFuture.completedFuture(commands.answer(request.body(), reads));
    }
    if (isForSwarm
        && segments.size() == 2
        && segments.getFirst().equals("networks")
        && request.query("scope").equals(Optional.of("local"))) {
      return hasEngine()
          ? networks.answerLocal(request, segments.getLast())
          : CompletableFuture.completedFuture(ApiResponse.error(404, "this node has no Engine"));
    }
    if (isForSwarm || segments.isEmpty() || ApiVersion.refusal(request.path()).isPresent()) {
      return swarm.handle(request);
    }
    if (segments.equals(List.of("events")) && request.method().equals("GET")) {
      return events.answer(request);
    }
    if (!hasEngine()) {
      return swarm.handle(request);
    }
    return switch (segments.getFirst()) {
      case "_ping" -> ping(request);
      // Without the client's version, which the engine may refuse instead of naming its oldest.
      case "version" ->
          both(
              request.with(request.method(), ApiVersion.stripped(request.path()), request.body()),
              NodeApi::version);
      case "info" -> both(request, NodeApi::info);
      case DISTRIBUTION -> images.distribution(request, segments);
      case "services" -> images.withDigest(request, segments, swarm::handle);
      case "networks" -> networks.answer(request, segments.subList(1, segments.size()));
      default -> swarm.handle(request);
    };
  }

  /// A user gets the swarm's API. The engine only asks registries for them, and no command line is
  /// run, since that would read as an operator.
  private CompletableFuture<ApiResponse> ofUser(ApiRequest request, List<String> segments) {
    boolean mayDeploy =
        request
            .key()
            .flatMap(swarm::caller)
            .filter(caller -> caller.role().includes(UserRole.DEPLOY))
            .isPresent();
    var first = segments.isEmpty() ? "" : segments.getFirst();
    boolean isDocker = request.header(ApiClient.SCOPE).isEmpty();
    if (mayDeploy && segments.equals(ImageEndpoints.RESOLVE) && request.method().equals("POST")) {
      return images.resolve(request);
    }
    if (isDocker && mayDeploy && hasEngine() && first.equals(DISTRIBUTION)) {
      return images.distribution(request, segments);
    }
    if (isDocker && mayDeploy && hasEngine() && first.equals("services")) {
      return images.withDigest(request, segments, swarm::handle);
    }
    return isDocker && first.equals("events") ? swarmEvents.answer(request) : swarm.handle(request);
  }

  /// The swarm's part of this API.
  public SwarmApi swarm() {
    return swarm;
  }

  /// Answers a request of a container that may read the swarm and the node's containers.
  public CompletableFuture<ApiResponse> read(ApiRequest request) {
    var path = Route.segments(ApiVersion.stripped(request.path()));
    if (!ReadOnlyRequests.isAllowed(request.method(), path)) {
      return CompletableFuture.completedFuture(
          ApiResponse.error(
              403,
              "%s /%s is not allowed on this socket, which is for reading: give the service the label"
                      .formatted(request.method(), String.join("/", path))
                  + " %s=full to let it control the swarm and this host, or allow it to all services: "
                      .formatted(SocketAccess.LABEL)
                  + "skep swarm update --socket-access full"));
    }
    var result =
        path.getFirst().equals("containers") && hasEngine()
            ? engine.send(request)
            : handle(request);
    return result.thenApply(full -> forReading(full, path));
  }

  private static ApiResponse forReading(ApiResponse response, List<String> path) {
    var fields = response.status() == 200 ? ReadOnlyRequests.fields(path) : ShownFields.ERROR;
    return switch (response.body()) {
      case Body.Text(var text, var type) when type.equals("application/json") ->
          response.withBody(
              new Body.Text(
                  JsonText.write(fields.of(JsonText.read(text), Audience.CONTAINER)), type));
      case Body.Text _ -> response;
      case Body.Bytes(var events, var type, var bytes) ->
          response.withBody(
              new Body.Bytes(events, type, event -> bytes.apply(ReadOnlyRequests.event(event))));
      case Body.Lines(var list) when response.headers().containsKey(JsonList.STREAM) ->
          response.withBody(
              new Body.Bytes(list, "application/json", line -> forReading(line, fields)));
      case Body.Lines _ ->
          throw new IllegalStateException("no stream of skep's own is allowed for reading");
    };
  }

  /// @param line of a {@link JsonList}
  private static byte[] forReading(String line, ShownFields fields) {
    var shown =
        line.startsWith("{")
            ? JsonText.write(fields.of(JsonText.read(line), Audience.CONTAINER))
            : line;
    return shown.getBytes(StandardCharsets.UTF_8);
  }

  /// Clients use the newest API version that both support.
  private CompletableFuture<ApiResponse> ping(ApiRequest request) {
    return swarm
        .handle(request)
        .thenCombine(
            engine.ping(),
            (response, headers) -> {
              var result = response;
              for (var name : List.of("Builder-Version", "Docker-Experimental", "Ostype")) {
                var value = headers.get(name);
                result = value == null ? result : result.withHeader(name, value);
              }
              var version = headers.get("Api-Version");
              return version == null
                  ? result
                  : result.withHeader("Api-Version", ApiVersion.supportedByBoth(version));
            });
  }

  /// Combines the responses of the swarm and of the engine.
  @FunctionalInterface
  private interface Combination {
    Value of(Value swarm, Value engine);
  }

  private CompletableFuture<ApiResponse> both(ApiRequest request, Combination combination) {
    return swarm
        .handle(request)
        .thenCombine(
            engine.send(request),
            (ours, theirs) ->
                ours.status() == 200 && theirs.status() == 200
                    ? ApiResponse.rawJson(
                        200,
                        JsonText.write(
                            combination.of(
                                JsonText.read(ours.text()), JsonText.read(theirs.text()))))
                    : ours);
  }

  private static Value version(Value swarm, Value engine) {
    var components = new ArrayList<>(engine.get("Components").items());
    components.add(
        Value.noFields().with("Name", "skep").with("Version", swarm.get("Version").text()));
    return engine
        .with("ApiVersion", ApiVersion.supportedByBoth(engine.get("ApiVersion").text()))
        .with("Components", new Value.Items(components));
  }

  private static Value info(Value swarm, Value engine) {
    var warnings = new ArrayList<>(engine.get("Warnings").items());
    warnings.addAll(swarm.get("Warnings").items());
    return engine
        .with("Swarm", swarm.get("Swarm"))
        .with("Warnings", warnings.isEmpty() ? Value.nothing() : new Value.Items(warnings));
  }
}
