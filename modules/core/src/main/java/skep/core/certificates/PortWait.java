package skep.core.certificates;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.StatusTexts;

/// The leader's wait for port 80, before it checks a name and places an order. The first route of a
/// swarm starts the proxies and opens the firewalls, and until then no name can respond.
///
/// It waits for the nodes' reports, because a fixed delay would be too short under load.
///
/// @param since when an order was first held back; empty if all nodes were done at the last look
public record PortWait(Optional<Instant> since) {
  public static final PortWait NONE = new PortWait(Optional.empty());

  /// A node that never opens the port must not block certificates.
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// After a timeout, orders do not wait again for this long.
  private static final Duration MEMORY = Duration.ofMinutes(10);

  /// The wait after a look at the nodes' reports.
  public PortWait next(ClusterState state, IngressFacts facts, Instant now) {
    if (opening(state, facts).isEmpty()) {
      return NONE;
    }
    return isWithin(MEMORY, now) ? this : new PortWait(Optional.of(now));
  }

  public boolean holdsOrders(Instant now) {
    return isWithin(TIMEOUT, now);
  }

  private boolean isWithin(Duration time, Instant now) {
    return since.filter(at -> !now.isBefore(at) && now.isBefore(at.plus(time))).isPresent();
  }

  /// Names of the Ready nodes that may be about to serve port 80. A node whose port is taken or
  /// blocked is not among them, because only an operator can change that.
  public static List<String> opening(ClusterState state, IngressFacts facts) {
    var port = PublishedPort.tcp(IngressRouter.httpPorts(state).plain());
    return state.nodes().values().stream()
        .filter(node -> node.status().state() == NodeState.READY)
        .filter(node -> isOpening(node, port, facts))
        .map(Node::name)
        .sorted()
        .toList();
  }

  private static boolean isOpening(Node node, PublishedPort port, IngressFacts facts) {
    var report = facts.nodes().get(node.id());
    return report == null
        || report.version() < facts.version()
        || report.faults().stream().anyMatch(fault -> fault.port().equals(port) && mayPass(fault));
  }

  /// A proxy that starts slowly is reported as down.
  private static boolean mayPass(PortFault fault) {
    return fault.kind().equals(PortFault.PENDING) || StatusTexts.isProxyDown(fault.text());
  }
}
