package skep.core.overlay.table;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeDescription.TunnelReport;
import skep.model.TunnelUse;

/// Moves the traffic of a running swarm into the tunnel, in one write, when the swarm's settings
/// ask for more than is encrypted. First all nodes need this release and WireGuard. They then build
/// the tunnel, and each node reports the peers that answer a ping of full size through it.
///
/// This reconciler never lowers the [TunnelUse]. Only a user's request does that.
public final class TunnelSwitch implements Reconciler {
  private static final int NODES_NAMED = 3;

  /// What keeps the swarm from switching.
  public record Obstacle(String text, String fix) {}

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var state = inputs.state();
    var cluster = state.cluster().filter(TunnelSwitch::isPending);
    if (cluster.isPresent() && !state.nodes().isEmpty() && unpreparedNodes(state).isEmpty()) {
      var now = cluster.get().tunnelUse();
      var next = now == TunnelUse.NONE ? TunnelUse.IDLE : now;
      if (failedPath(state).isEmpty()) {
        next = cluster.get().spec().wantedTunnelUse();
      }
      if (next != now) {
        plan.put(
            "tunnel -> " + next.wire(),
            cluster.get().withTunnelUse(next).withUpdatedAt(inputs.now()));
      }
    }
    return plan.plan();
  }

  /// Whether the settings ask for more than is encrypted.
  public static boolean isPending(Cluster cluster) {
    return !cluster.tunnelUse().includes(cluster.spec().wantedTunnelUse());
  }

  /// Returns the first thing that a pending switch waits for.
  public static Optional<Obstacle> obstacle(ClusterState state) {
    return state
        .cluster()
        .filter(TunnelSwitch::isPending)
        .flatMap(_ -> unpreparedNodes(state).or(() -> failedPath(state)));
  }

  /// Returns what `node` lacks for the tunnel, as the end of a sentence that begins with its name.
  public static Optional<Obstacle> lackOf(Node node) {
    var path = node.description().dataPath();
    if (path.isEmpty()) {
      return Optional.of(
          new Obstacle(
              "cannot have overlay networks", "on %s: skep doctor".formatted(node.name())));
    }
    if (path.get().tunnelKey().isEmpty()) {
      return Optional.of(
          new Obstacle(
              "has no WireGuard",
              "on %s: install the package wireguard-tools, and wireguard-go if the kernel has no WireGuard"
                  .formatted(node.name())));
    }
    var failure = report(node).failure();
    return failure.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Obstacle(
                "cannot build the tunnel: " + failure,
                "on %s: the daemon's log says more".formatted(node.name())));
  }

  private static Optional<Obstacle> unpreparedNodes(ClusterState state) {
    var old = names(state, node -> node.description().level() < Feature.TUNNEL.level());
    if (!old.isEmpty()) {
      return Optional.of(
          new Obstacle("the upgrade of " + old + " is missing", "skep bootstrap apply"));
    }
    return state.nodes().values().stream()
        .filter(_ -> state.hasSeveralHosts())
        .flatMap(node ->
            lackOf(node).map(it -> new Obstacle(node.name() + " " + it.text(), it.fix())).stream())
        .findFirst();
  }

  private static Optional<Obstacle> failedPath(ClusterState state) {
    if (!state.hasSeveralHosts()) {
      return Optional.empty();
    }
    var absent = names(state, node -> node.status().state() != NodeState.READY);
    if (!absent.isEmpty()) {
      return Optional.of(
          new Obstacle(
              "the tunnel to " + absent + " cannot be tested",
              "start the nodes that are not ready, or remove them: skep node ls"));
    }
    for (var node : state.nodes().values()) {
      var report = report(node);
      for (var peer : state.nodes().values()) {
        if (!peer.id().equals(node.id()) && !report.fullSize().contains(peer.number())) {
          return Optional.of(failedPath(node.name() + " and " + peer.name(), report, peer));
        }
      }
    }
    return Optional.empty();
  }

  private static Obstacle failedPath(String ends, TunnelReport report, Node peer) {
    if (report.smallOnly().contains(peer.number())) {
      return new Obstacle(
          "large packets do not pass through the tunnel between " + ends,
          "let the firewalls pass IP fragments, or create the networks again, which lowers their MTU");
    }
    return report.silent().contains(peer.number())
        ? new Obstacle(
            "no packet passes through the tunnel between %s, probably because %d/udp is blocked"
                .formatted(ends, Node.TUNNEL_PORT),
            "allow %d/udp between the nodes in your provider's firewall and in the hosts' own rules"
                .formatted(Node.TUNNEL_PORT))
        : new Obstacle("the tunnel between " + ends + " is being tested", "wait a moment");
  }

  private static TunnelReport report(Node node) {
    return node.description()
        .dataPath()
        .flatMap(NodeDescription.DataPath::tunnel)
        .orElse(TunnelReport.NONE);
  }

  private static String names(ClusterState state, Predicate<Node> filter) {
    List<String> names =
        state.nodes().values().stream().filter(filter).map(Node::name).sorted().toList();
    return names.stream().limit(NODES_NAMED).collect(Collectors.joining(", "))
        + (names.size() > NODES_NAMED ? " and others" : "");
  }
}
