package skep.cluster.api.nodes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.firewall.FirewallState;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.protocol.Probe;
import skep.spec.NetworkMtu;

/// Decides which probes each node runs. Nodes form a ring and test those that follow them, so every
/// node is tested in both directions and the work does not grow with the square of their number.
final class ProbePlan {
  private static final int PEERS_MAX = 8;
  private static final int CONNECTIONS_MAX = 200;
  private static final int RAFT_PORT_OFFSET = 7800 - 2377;
  private static final int DNS_PORT = 53;

  private final IngressFacts facts;
  private final IngressTable ingress;
  private final List<Node> ring;

  /// The largest MTU first.
  private final List<OverlayNetwork> networks;

  ProbePlan(ClusterState state, IngressFacts facts) {

    this.facts = facts;
    this.ingress = IngressRouter.table(state, 0);
    this.ring =
        state.nodes().values().stream()
            .filter(node -> node.status().state() == NodeState.READY)
            .toList();
    this.networks =
        OverlayRouter.table(state).networks().stream()
            .sorted(Comparator.comparingInt(network -> -network.settings().mtu()))
            .toList();
  }

  /// The nodes that can be asked.
  List<Node> nodes() {
    return ring;
  }

  List<Probe> of(Node node) {
    var peers = new ArrayList<>(ring);
    Collections.rotate(peers, -ring.indexOf(node));
    peers.removeFirst();
    var next = peers.isEmpty() ? node : peers.getFirst();
    var own = networks.stream().filter(network -> !leg(network, node).isEmpty()).toList();
    return Stream.of(
            peers.stream().flatMap(peer -> manager(node, peer)),
            paths(node, peers, own).stream(),
            own.stream().flatMap(network -> name(node, network)).limit(1),
            ports(node, next).limit(CONNECTIONS_MAX),
            tasks(node, next).limit(CONNECTIONS_MAX),
            egress(node, own))
        .flatMap(probes -> probes)
        .toList();
  }

  private static Stream<Probe> manager(Node node, Node peer) {
    var address = peer.managerStatus().map(Node.ManagerStatus::addr).orElse("");
    int colon = address.lastIndexOf(':');
    if (colon < 0) {
      return Stream.empty();
    }
    int swarmPort = Integer.parseInt(address.substring(colon + 1));
    return Stream.of(swarmPort, swarmPort + RAFT_PORT_OFFSET)
        .limit(node.managerStatus().isPresent() ? 2 : 1)
        .map(port ->
            new Probe(
                Probe.MANAGER, peer.name(), port + "/tcp", address.substring(0, colon), port, 0));
  }

  /// Networks between two nodes share their path, unless only one of them is encrypted.
  private List<Probe> paths(Node node, List<Node> peers, List<OverlayNetwork> own) {
    var probes = new ArrayList<Probe>();
    var tested = new TreeSet<String>();
    for (var network : own) {
      var settings = network.settings();
      int port = settings.isEncrypted() ? Tunnel.PORT : settings.port();
      for (var peer :
          peers.stream().filter(each -> !leg(network, each).isEmpty()).limit(PEERS_MAX).toList()) {
        if (tested.add(peer.id() + " " + port)) {
          int mtu = Math.min(mtu(network, node), mtu(network, peer));
          probes.add(
              new Probe(Probe.PATH, peer.name(), network.name(), leg(network, peer), port, mtu));
        }
      }
    }
    return probes;
  }

  /// A node that is known to carry less than the network's MTU has a warning of its own.
  private int mtu(OverlayNetwork network, Node node) {
    int mtu = network.settings().mtu();
    return Math.min(mtu, NetworkMtu.fitting(node, network.settings().isEncrypted()).orElse(mtu));
  }

  private static Stream<Probe> name(Node node, OverlayNetwork network) {
    return network.services().stream()
        .filter(service -> !service.tasks().isEmpty())
        .map(service ->
            new Probe(Probe.NAME, node.name(), service.name(), leg(network, node), DNS_PORT, 0));
  }

  /// Returns the probes of published ports. Skips ports with a reported fault, ports of another
  /// address family, and database ports, which nobody should be advised to open. Behind NAT, a node
  /// may not reach its own address.
  private Stream<Probe> ports(Node node, Node next) {
    var faults =
        Optional.ofNullable(facts.nodes().get(next.id())).map(NodeFacts::faults).orElse(List.of());
    var address = next.equals(node) ? "127.0.0.1" : next.address();
    var ofFamily =
        ingress.routes().stream()
            .filter(route -> !route.options().isDatabase())
            .filter(route -> PortConfig.coversFamily(route.options().hostIps(), address))
            .toList();
    return FirewallState.listening(ingress.withRoutes(ofFamily), List.of()).stream()
        .filter(port -> port.protocol().equals("tcp"))
        .filter(port -> faults.stream().noneMatch(fault -> fault.port().equals(port)))
        .map(port -> new Probe(Probe.PORT, next.name(), port.toString(), address, port.port(), 0));
  }

  /// The proxy accepts a connection before it knows whether a task does.
  private Stream<Probe> tasks(Node node, Node next) {
    return Stream.concat(
            ingress.routes().stream()
                .filter(route -> route.published().protocol().equals("tcp"))
                .flatMap(route ->
                    task(
                        node,
                        next,
                        route.serviceName() + ":" + route.targetPort(),
                        route.backends())),
            ingress.httpRoutes().stream()
                .flatMap(route ->
                    task(
                        node,
                        next,
                        route.serviceName() + ":" + route.spec().targetPort(),
                        route.backends())))
        .distinct();
  }

  private static Stream<Probe> task(Node node, Node next, String subject, List<Backend> backends) {
    return backends.stream()
        .filter(backend -> backend.isOn(next.id()))
        .limit(1)
        .map(backend ->
            new Probe(
                Probe.TASK,
                next.name(),
                subject,
                backend.addressFrom(node.id()),
                backend.portFrom(node.id()),
                0));
  }

  /// Tasks without a network are in Docker's default one.
  private static Stream<Probe> egress(Node node, List<OverlayNetwork> own) {
    return Stream.concat(
        Stream.of(new Probe(Probe.EGRESS, node.name(), "bridge", "docker0", 0, 0)),
        own.stream()
            .map(OverlayNetwork::settings)
            .filter(network -> !network.isInternal())
            .map(network ->
                new Probe(Probe.EGRESS, node.name(), network.name(), network.bridge(), 0, 0)));
  }

  /// The node's own IPv4 address in a network; empty if it is not a member.
  private static String leg(OverlayNetwork network, Node node) {
    return network
        .member(node.id())
        .flatMap(member -> member.legs().stream().findFirst())
        .orElse("");
  }
}
