package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.HostRouting;
import skep.model.IpRange;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkSpec;
import skep.model.ServiceSpec;
import skep.model.TaskSpec.NetworkTarget;
import skep.model.TunnelUse;
import skep.spec.NetworkMtu;

/// Validates networks and the networks of a service, with Docker's texts where it has one, and
/// chooses a new network's subnet, VXLAN id and MTU.
record NetworkRules(ClusterState state) {
  /// Docker's own subnet of the predefined `ingress`.
  private static final IpRange INGRESS_SUBNET = IpRange.parse("10.0.0.0/24").orElseThrow();

  /// Not near 4096, from where Calico and Swarm count: a host can use each id only once.
  private static final int VXLAN_FIRST = 10_000;

  private static final int VXLAN_COUNT = 9_000_000;

  private static final int PREFIX_MIN = 8;
  private static final int PREFIX_MAX = 29;
  private static final long SIZE_MIN = 8;

  /// A network of the same name that is leaving comes back, because nodes may still have it.
  ///
  /// @param services that are about to join it: a subnet from the pool is large enough for them
  /// @throws ControlException when the network is invalid
  Network created(String id, Instant now, NetworkSpec spec, List<ServiceSpec> services) {
    var name = spec.name();
    var leaving =
        Optional.ofNullable(state.ids(Network.KIND).get(name))
            .flatMap(known -> state.object(Network.KIND, known))
            .filter(Network::isLeaving);
    if (leaving.filter(known -> known.spec().isAlike(spec)).isPresent()) {
      // The address ranges of its nodes cannot change while their Engines have the network.
      var old = leaving.get().spec();
      var kept = old.isAttachable() == spec.isAttachable() ? spec : old;
      return leaving.get().withSpec(kept).withIsLeaving(false).withUpdatedAt(now);
    }
    if (leaving.isPresent()) {
      throw new ControlException(
          Kind.EXISTS,
          "network %s had other settings and is still being removed".formatted(name),
          "its last tasks are ending: try again in a few seconds");
    }
    if (!name.matches("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}")) {
      throw invalid("invalid network name '%s': at most 63 letters, digits, _ . -".formatted(name));
    }
    if (NetworkTarget.PREDEFINED.contains(name)) {
      throw new ControlException(
          Kind.FORBIDDEN, name + " is a pre-defined network and cannot be created");
    }
    if (spec.isIngress()) {
      throw new ControlException(
          Kind.EXISTS, "the ingress network is already present: skep publishes ports without it");
    }
    if (name.equals(Network.INGRESS) || state.ids(Network.KIND).containsKey(name)) {
      throw new ControlException(
          Kind.EXISTS, "network with name %s already exists".formatted(name));
    }
    if (!spec.driver().name().equals("overlay")) {
      throw new ControlException(
          Kind.INVALID,
          "network driver '%s': the swarm has overlay networks only"
              .formatted(spec.driver().name()),
          "for a network of one node, ask its Docker Engine: `docker network create`");
    }
    checkOptions(spec);
    var network = Network.created(id, now, spec, vxlanId(), subnets(spec, services));
    boolean isEncrypted =
        network.isEncrypted()
            || state
                .cluster()
                .filter(it -> it.spec().wantedTunnelUse() == TunnelUse.ALL)
                .isPresent();
    int mtu = NetworkMtu.of(network, isEncrypted, state.nodes().values());
    if (network.hasIpv6() && mtu < NetworkMtu.IPV6_MIN) {
      throw invalid("invalid MTU '%d': IPv6 needs at least %d".formatted(mtu, NetworkMtu.IPV6_MIN));
    }
    return network.withDriverOption(Network.MTU, String.valueOf(mtu));
  }

  private static void checkOptions(NetworkSpec spec) {
    spec.driver()
        .options()
        .forEach((option, value) -> {
          if (option.equals(Network.ENCRYPTED) || option.equals(Network.ALLOW_ROUTE_OVERLAP)) {
            return;
          }
          if (!option.equals(Network.MTU)) {
            throw new ControlException(
                Kind.UNIMPLEMENTED,
                "network option '%s' is not supported by skep".formatted(option),
                "the options of networks are %s, %s and %s"
                    .formatted(Network.ENCRYPTED, Network.MTU, Network.ALLOW_ROUTE_OVERLAP));
          }
          if (!value.matches("\\d{3,5}")
              || Integer.parseInt(value) < NetworkMtu.IPV4_MIN
              || Integer.parseInt(value) > NetworkMtu.MAX) {
            throw invalid(
                "invalid MTU '%s': must be between %d and %d"
                    .formatted(value, NetworkMtu.IPV4_MIN, NetworkMtu.MAX));
          }
        });
    var ipam = spec.ipam().driver();
    if (!ipam.options().isEmpty() || !List.of("", "default").contains(ipam.name())) {
      throw new ControlException(
          Kind.UNIMPLEMENTED,
          "IPAM drivers and their options are not supported by skep",
          "choose addresses with --subnet, --ip-range and --gateway");
    }
  }

  /// An unused id. The revision makes it differ from those of networks that were removed just now,
  /// because nodes may not have removed their devices yet.
  private int vxlanId() {
    var taken = new TreeSet<Integer>();
    state.all(Network.KIND).values().forEach(network -> taken.add(network.vxlanId()));
    int id = VXLAN_FIRST + (int) (state.revision() % VXLAN_COUNT);
    while (taken.contains(id)) {
      id++;
    }
    return id;
  }

  private List<IpamConfig> subnets(NetworkSpec spec, List<ServiceSpec> services) {
    var routes =
        spec.driver().options().containsKey(Network.ALLOW_ROUTE_OVERLAP)
            ? List.<Used>of()
            : routes();
    var subnets = new ArrayList<IpamConfig>();
    for (var config : spec.ipam().configs()) {
      if (!config.subnet().isEmpty()) {
        subnets.add(checked(config, subnets, routes));
      } else if (!config.range().isEmpty() || !config.gateway().isEmpty()) {
        throw invalid("every ip-range or gateway must have a corresponding subnet");
      }
    }
    if (subnets.stream().allMatch(config -> config.subnet().contains(":"))) {
      subnets.addFirst(chosen(spec, services, routes));
    }
    if (spec.isIpv6() && subnets.stream().noneMatch(config -> config.subnet().contains(":"))) {
      throw invalid("a network with IPv6 needs an IPv6 subnet, such as fd00:1::/64");
    }
    // Virtual addresses are of the first.
    subnets.sort(Comparator.comparing(config -> config.subnet().contains(":")));
    return subnets;
  }

  private IpamConfig checked(IpamConfig config, List<IpamConfig> before, List<Used> routes) {
    var subnet =
        IpRange.parse(config.subnet())
            .filter(_ -> config.subnet().contains("/"))
            .filter(given -> given.prefixLength() >= PREFIX_MIN)
            .filter(given -> given.size() >= SIZE_MIN)
            .orElseThrow(() -> invalid("ipam configuration: invalid subnet " + config.subnet()));
    if (!config.range().isEmpty()
        && IpRange.parse(config.range())
            .filter(range -> range.prefixLength() >= subnet.prefixLength())
            .filter(subnet::overlaps)
            .isEmpty()) {
      throw invalid(
          "ipam configuration: subnet %s does not contain range %s"
              .formatted(subnet, config.range()));
    }
    if (!config.gateway().isEmpty() && !subnet.contains(config.gateway())) {
      throw invalid(
          "ipam configuration: subnet %s does not contain gateway %s"
              .formatted(subnet, config.gateway()));
    }
    for (var other : before) {
      if (IpRange.parse(other.subnet()).filter(subnet::overlaps).isPresent()) {
        throw invalid("subnet %s overlaps subnet %s".formatted(subnet, other.subnet()));
      }
    }
    for (var used : used()) {
      if (used.range().overlaps(subnet)) {
        throw invalid("subnet %s overlaps %s".formatted(subnet, used.owner()));
      }
    }
    for (var route : routes) {
      if (route.range().overlaps(subnet)) {
        throw invalid("subnet %s overlaps %s".formatted(subnet, route.owner()))
            .withHint(
                "choose another subnet, or hide these addresses from the host with the driver option "
                    + Network.ALLOW_ROUTE_OVERLAP);
      }
    }
    return new IpamConfig(
        subnet.toString(),
        config.range(),
        config.gateway().isEmpty() ? subnet.address(1) : config.gateway());
  }

  /// The first free subnet of the swarm's address pool.
  private IpamConfig chosen(NetworkSpec spec, List<ServiceSpec> services, List<Used> routes) {
    var cluster = state.cluster().orElseThrow();
    // Each node gives some of the addresses of an attachable network.
    int nodes = spec.isOnAllNodes() ? state.nodes().size() : 0;
    int usual = Math.min(cluster.subnetSize(), nodes > 100 ? 16 : nodes > 12 ? 20 : PREFIX_MAX);
    if (spec.isAttachable() && !spec.isOnAllNodes()) {
      // The half that is left for tasks is as large as a network that is not attachable.
      usual = Math.max(Math.min(usual, PREFIX_MIN), usual - 1);
    }
    var demand = NetworkDemand.of(services, state.nodes().size(), spec.isOnAllNodes());
    int length = Math.min(usual, Math.max(PREFIX_MIN, demand.prefixLength(spec.isAttachable())));
    var used = new ArrayList<>(routes);
    used.addAll(used());
    // A node may still have a removed network. A subnet that the user names is not refused for
    // that,
    // because `up` may follow `down` sooner than the node's report.
    for (var node : state.nodes().values()) {
      for (var subnet : HostRouting.of(node).subnets()) {
        IpRange.parse(subnet).ifPresent(range -> used.add(new Used(range, node.name())));
      }
    }
    for (var text : cluster.addressPool()) {
      var pool = IpRange.parse(text).orElseThrow();
      int partLength = Math.max(length, pool.prefixLength());
      for (long i = 0; i < 1L << (partLength - pool.prefixLength()); i++) {
        var part = pool.part(partLength, i);
        var taken = used.stream().map(Used::range).filter(part::overlaps).findFirst();
        if (taken.isEmpty()) {
          return new IpamConfig(part.toString(), "", part.address(1));
        }
        // Skips to the last part of a larger range: a route may cover millions of them.
        i |= (1L << Math.max(0, partLength - taken.get().prefixLength())) - 1;
      }
    }
    throw new ControlException(
        Kind.PRECONDITION,
        "no free subnet of /%d in the swarm's address pool %s"
            .formatted(length, String.join(", ", cluster.addressPool())),
        "networks and the nodes' routes take all of it: remove a network, choose a --subnet, or"
            + " change the pool with `skep swarm update --default-addr-pool`");
  }

  private record Used(IpRange range, String owner) {}

  /// The hosts' specific routes, which the bridge of a network would hide.
  private List<Used> routes() {
    var routes = new TreeMap<String, Used>();
    for (var node : state.nodes().values()) {
      for (var route : HostRouting.of(node).routes()) {
        var owner = "the route to %s of node %s".formatted(route, node.name());
        IpRange.parse(route).ifPresent(range -> routes.putIfAbsent(route, new Used(range, owner)));
      }
    }
    return List.copyOf(routes.values());
  }

  /// Subnets that a new network must not overlap: of two equal routes, a host uses only one.
  private List<Used> used() {
    var used = new ArrayList<Used>();
    used.add(new Used(INGRESS_SUBNET, "network " + Network.INGRESS + " (" + INGRESS_SUBNET + ")"));
    for (var network : state.all(Network.KIND).values()) {
      for (var config : network.ipam().configs()) {
        var owner = "network %s (%s)".formatted(network.name(), config.subnet());
        IpRange.parse(config.subnet()).ifPresent(range -> used.add(new Used(range, owner)));
      }
    }
    for (var node : state.nodes().values()) {
      for (var address : node.description().addresses()) {
        var owner = "%s of node %s".formatted(address, node.name());
        IpRange.parse(address).ifPresent(range -> used.add(new Used(range, owner)));
      }
    }
    return used;
  }

  /// The spec with the ids of its networks instead of their names.
  ///
  /// @throws ControlException when the service cannot use one of the networks
  ServiceSpec attached(ServiceSpec spec) {
    var given = spec.taskTemplate().networks();
    var targets = new ArrayList<NetworkTarget>();
    for (var each : given) {
      if (!each.driverOpts().isEmpty()) {
        throw new ControlException(
            Kind.UNIMPLEMENTED,
            "driver options of a service's network are not supported by skep: "
                + String.join(", ", each.driverOpts().keySet()));
      }
      if (each.isPredefined()) {
        checkPredefined(each, spec);
      }
      var target = each.isOfSwarm() ? found(each) : each;
      if (targets.stream().anyMatch(known -> known.target().equals(target.target()))) {
        throw invalid("service is already attached to network " + each.target());
      }
      targets.add(target);
    }
    return given.isEmpty()
        ? spec
        : spec.withTaskTemplate(spec.taskTemplate().withNetworks(targets));
  }

  private static void checkPredefined(NetworkTarget own, ServiceSpec spec) {
    if (spec.taskTemplate().networks().size() > 1) {
      throw invalid(
          "network %s is the node's own and cannot be combined with others"
              .formatted(own.target()));
    }
    if (!own.aliases().isEmpty()) {
      throw invalid(
          "network %s is the node's own and has no names: alias %s"
              .formatted(own.target(), String.join(", ", own.aliases())));
    }
    if (!own.target().equals("bridge") && !spec.endpointSpec().ports().isEmpty()) {
      throw invalid("a service in network %s cannot publish ports".formatted(own.target()));
    }
  }

  private NetworkTarget found(NetworkTarget given) {
    var ingress = state.cluster().map(Network::ingress);
    if (ingress.filter(known -> known.isCalled(given.target())).isPresent()) {
      throw invalid("Service cannot be explicitly attached to the ingress network \"ingress\"");
    }
    return given.withTarget(Lookup.network(state, given.target()).id());
  }
}
