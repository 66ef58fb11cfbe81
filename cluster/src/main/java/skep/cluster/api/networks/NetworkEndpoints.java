package skep.cluster.api.networks;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Filters;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl;
import skep.cluster.api.Route;
import skep.cluster.api.SwarmTexts;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.overlay.Overlay;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.IpamOptions;
import skep.model.Network.NetworkDriver;
import skep.model.Network.NetworkSpec;
import skep.model.NetworkBuilder;
import skep.model.Task;
import skep.model.TaskSpec.NetworkTarget;
import skep.protocol.NetworkRequests;
import skep.protocol.NetworkRequests.ConfigFrom;
import skep.protocol.NetworkRequests.ConnectContainer;
import skep.protocol.NetworkRequests.CreateNetwork;
import skep.protocol.NetworkRequests.DisconnectContainer;
import skep.protocol.NetworkRequests.Ipam;
import skep.protocol.NetworkRequests.IpamSubnet;
import skep.protocol.NetworkRequests.NetworkCreated;
import skep.protocol.NetworkRequests.NetworkResource;
import skep.protocol.NetworkRequests.NetworksPruned;
import skep.protocol.NetworkRequests.ServiceInfo;
import skep.protocol.NetworkRequests.TaskInfo;
import skep.text.Failures;

/// Docker's `/networks`: the swarm's networks in the form that Docker gives to networks of a node.
public final class NetworkEndpoints {
  private static final String USED = "dangling";

  private NetworkEndpoints() {}

  public static List<Route> routes(NodeControl node) {
    return List.of(
        Route.read("/networks", NetworkEndpoints::list),
        Route.read("/networks/{id}", NetworkEndpoints::one),
        Route.read("/skep/networks", (reads, call) -> reads.list(Network.KIND, call)),
        Route.leader("/skep/networks/problems", (manager, _) -> problems(manager)),
        Route.write("POST", "/networks/create", NetworkEndpoints::create),
        Route.write("POST", "/networks/prune", NetworkEndpoints::prune),
        Route.write("DELETE", "/networks/{id}", NetworkEndpoints::remove),
        Route.node("POST", "/networks/{id}/connect", call -> connect(node, call)),
        Route.node("POST", "/networks/{id}/disconnect", call -> disconnect(node, call)));
  }

  /// Responds with the problems of existing networks, including blocked paths between nodes.
  static CompletableFuture<ApiResponse> problems(ManagerAccess manager) {
    return manager.networkProblems().thenApply(problems -> ApiResponse.json(200, problems));
  }

  private static ApiResponse list(ClusterReads reads, Call call) {
    var state = reads.state();
    var filters = Filters.of(call.request(), Network.KIND, List.of(USED));
    var used = used(state);
    return ApiResponse.json(
        200,
        all(state)
            .filter(network -> filters.match(Network.KIND, network, network.labels()))
            .filter(network ->
                filters
                    .of(USED)
                    .map(wanted -> wanted.contains(String.valueOf(!used.contains(network.id()))))
                    .orElse(true))
            .map(network -> shown(state, network, false))
            .toList());
  }

  private static ApiResponse one(ClusterReads reads, Call call) {
    var state = reads.state();
    if (NetworkTarget.PREDEFINED.contains(call.id())) {
      return ApiResponse.json(200, shown(state, ofNodes(call.id()), false));
    }
    var ingress = ingress(state).filter(network -> network.isCalled(call.id()));
    return ApiResponse.json(
        200,
        shown(
            state,
            ingress.orElseGet(() -> Lookup.network(state, call.id())),
            call.flag("verbose")));
  }

  private static CompletableFuture<ApiResponse> create(ClusterWrites writes, Call call) {
    var given = call.body(CreateNetwork.class);
    return writes.submit(
        call,
        new ControlRequest.CreateNetwork(spec(given)),
        id -> ApiResponse.json(201, new NetworkCreated(id, "")));
  }

  /// @throws ControlException when the network needs what skep does not support
  public static NetworkSpec spec(CreateNetwork given) {
    if (given.configOnly() || given.configFrom().filter(c -> !c.network().isEmpty()).isPresent()) {
      throw new ControlException(
          Kind.UNIMPLEMENTED, "networks that only hold settings are not supported by skep");
    }
    if (!given.enableIpv4().orElse(true)) {
      throw new ControlException(Kind.UNIMPLEMENTED, "a network of the swarm needs IPv4");
    }
    if (given.ipam().config().stream().anyMatch(subnet -> !subnet.auxiliary().isEmpty())) {
      throw new ControlException(
          Kind.UNIMPLEMENTED,
          "auxiliary addresses are not supported by skep",
          "keep addresses free with --ip-range");
    }
    return new NetworkSpec(
        given.name(),
        given.labels(),
        new NetworkDriver(given.driver().isEmpty() ? "overlay" : given.driver(), given.options()),
        given.enableIpv6().orElse(false),
        given.internal(),
        given.attachable(),
        given.ingress(),
        new IpamOptions(
            new NetworkDriver(given.ipam().driver(), given.ipam().options()),
            given.ipam().config().stream()
                .map(each -> new IpamConfig(each.subnet(), each.ipRange(), each.gateway()))
                .toList()),
        "swarm");
  }

  private static CompletableFuture<ApiResponse> remove(ClusterWrites writes, Call call) {
    boolean isIngress =
        ingress(writes.manager().state()).filter(n -> n.isCalled(call.id())).isPresent();
    if (isIngress || NetworkTarget.PREDEFINED.contains(call.id())) {
      throw new ControlException(
          Kind.FORBIDDEN, call.id() + " is a pre-defined network and cannot be removed");
    }
    return writes.submit(
        call, new ControlRequest.Remove(Network.KIND, call.id()), _ -> ApiResponse.empty(204));
  }

  /// Removes the networks that no service and no task is in.
  private static CompletableFuture<ApiResponse> prune(ClusterWrites writes, Call call) {
    var state = writes.manager().state();
    var filters = Filters.of(call.request(), Network.KIND, List.of());
    var used = used(state);
    var unused =
        state.all(Network.KIND).values().stream()
            .filter(network -> !used.contains(network.id()))
            .filter(network -> filters.match(Network.KIND, network, network.labels()))
            .toList();
    var result = CompletableFuture.completedFuture(new ArrayList<String>());
    for (var network : unused) {
      var request = new ControlRequest.Remove(Network.KIND, network.id());
      result =
          result.thenCompose(names ->
              writes
                  .manager()
                  .submit(
                      call.requestId() + network.id(),
                      request,
                      Optional.of(call.author(writes.manager())))
                  .thenApply(_ -> {
                    names.add(network.name());
                    return names;
                  }));
    }
    return result.thenApply(names -> ApiResponse.json(200, new NetworksPruned(names)));
  }

  /// Attaches a container of this node's engine.
  private static CompletableFuture<ApiResponse> connect(NodeControl node, Call call) {
    var given = call.body(ConnectContainer.class);
    var place = given.endpoint();
    if (!place.links().isEmpty()
        || !place.driverOpts().isEmpty()
        || !place.ipam().linkLocalIps().isEmpty()) {
      throw new ControlException(
          Kind.UNIMPLEMENTED, "links, link-local addresses and driver options are not supported");
    }
    var ips = Stream.of(place.ipam().ipv4(), place.ipam().ipv6()).filter(ip -> !ip.isEmpty());
    var connection = new Connection(call.id(), given.container(), place.aliases(), ips.toList());
    return done(node, call, overlay(node).connect(connection));
  }

  private static CompletableFuture<ApiResponse> disconnect(NodeControl node, Call call) {
    var given = call.body(DisconnectContainer.class);
    var connection = new Connection(call.id(), given.container(), List.of(), List.of());
    return done(node, call, overlay(node).disconnect(connection, given.force()));
  }

  private static Overlay overlay(NodeControl node) {
    return node.overlay()
        .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_IN_SWARM));
  }

  private static CompletableFuture<ApiResponse> done(
      NodeControl node, Call call, CompletableFuture<Void> change) {
    return change.handle((_, failure) -> {
      if (failure == null) {
        return ApiResponse.empty(200);
      }
      if (!(Failures.unwrap(failure) instanceof EngineException refusal)) {
        throw new CompletionException(failure);
      }
      var text = String.valueOf(refusal.getMessage());
      return switch (refusal.kind()) {
        case NOT_FOUND -> notHere(node, call.id(), text);
        case REFUSED -> ApiResponse.error(403, text);
        case UNREACHABLE -> ApiResponse.error(503, text);
      };
    });
  }

  /// A node has the networks that its tasks are in, and all attachable ones.
  private static ApiResponse notHere(NodeControl node, String network, String text) {
    boolean isElsewhere =
        text.startsWith("network ")
            && node.manager()
                .flatMap(manager -> find(manager.state(), network))
                .filter(known -> !known.spec().isAttachable())
                .isPresent();
    return isElsewhere
        ? ApiResponse.error(403, Overlay.notAttachable(network))
        : ApiResponse.error(404, text);
  }

  private static Optional<Network> find(ClusterState state, String reference) {
    try {
      return Optional.of(Lookup.find(state, Network.KIND, reference));
    } catch (ControlException unknown) {
      return Optional.empty();
    }
  }

  private static Stream<Network> all(ClusterState state) {
    return Stream.concat(
        ingress(state).stream(),
        state.all(Network.KIND).values().stream().filter(network -> !network.isLeaving()));
  }

  private static Optional<Network> ingress(ClusterState state) {
    return state.cluster().map(Network::ingress);
  }

  private static Set<String> used(ClusterState state) {
    var used = new TreeSet<String>();
    for (var kind : state.objects().values()) {
      kind.values().stream().map(ClusterObject::uses).forEach(used::addAll);
    }
    return used;
  }

  /// A node's own network, which Docker's client looks up before it puts a service there.
  private static Network ofNodes(String name) {
    var driver = new NetworkDriver(name, new TreeMap<>());
    var none = new TreeMap<String, String>();
    var spec =
        new NetworkSpec(name, none, driver, false, false, false, false, IpamOptions.NONE, "swarm");
    return NetworkBuilder.builder().id(name).spec(spec).driver(driver).build();
  }

  private static NetworkResource shown(ClusterState state, Network network, boolean isVerbose) {
    var spec = network.spec();
    var options = new TreeMap<>(spec.driver().options());
    options.putAll(network.driver().options());
    var table =
        isVerbose
            ? OverlayRouter.table(state)
            : new OverlayTable(0, OverlayRouter.nodes(state), List.of());
    var peers =
        network.members().keySet().stream()
            .flatMap(id -> table.node(id).stream())
            .map(node ->
                new NetworkRequests.Peer(
                    state.node(node.id()).orElseThrow().name(), node.address()))
            .toList();
    return new NetworkResource(
        network.name(),
        network.id(),
        network.createdAt(),
        "swarm",
        spec.driver().name(),
        true,
        spec.isIpv6(),
        new Ipam(
            network.ipam().driver().name(),
            network.ipam().driver().options(),
            subnets(state, network)),
        spec.isInternal(),
        spec.isAttachable(),
        spec.isIngress(),
        new ConfigFrom(""),
        false,
        new TreeMap<>(),
        options,
        spec.labels(),
        peers,
        isVerbose ? services(state, network, table) : new TreeMap<>());
  }

  /// With the addresses at which each node resolves names, for `docker run --dns`.
  private static List<IpamSubnet> subnets(ClusterState state, Network network) {
    var subnets = new ArrayList<IpamSubnet>();
    for (var config : network.ipam().configs()) {
      int number = subnets.size();
      var resolvers = new TreeMap<String, String>();
      if (network.spec().isAttachable()) {
        network
            .members()
            .forEach((id, member) ->
                state
                    .node(id)
                    .filter(_ -> number < member.legs().size())
                    .ifPresent(node -> resolvers.put(node.name(), member.legs().get(number))));
      }
      subnets.add(new IpamSubnet(config.subnet(), config.range(), config.gateway(), resolvers));
    }
    return subnets;
  }

  private static SortedMap<String, ServiceInfo> services(
      ClusterState state, Network network, OverlayTable table) {
    var services = new TreeMap<String, ServiceInfo>();
    for (var service :
        table.network(network.id()).map(OverlayNetwork::services).orElse(List.of())) {
      var tasks =
          service.tasks().stream()
              .map(task -> {
                var info = new TreeMap<String, String>();
                state
                    .task(task.id())
                    .flatMap(Task::nodeId)
                    .flatMap(table::node)
                    .ifPresent(node -> info.put("Host IP", node.address()));
                return new TaskInfo(
                    "%s.%s.%s".formatted(service.name(), task.slot(), task.id()),
                    task.id(),
                    String.join(" ", task.ips()),
                    info);
              })
              .toList();
      services.put(
          service.name(),
          new ServiceInfo(String.join(" ", service.virtualIps()), List.of(), 0, tasks));
    }
    return services;
  }
}
