package skep.ingress;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import skep.ingress.http.OwnResponse;

/// Tells load balancers whether to send clients to this node. It depends on the node alone: neither
/// one broken application nor a lost quorum may take every node out. Any thread may call it.
///
/// A node takes itself for cut off when its last connection to every task has failed. So one that
/// is cut off but has a working task of its own still passes.
public final class NodeReadiness {
  private final AtomicInteger turn = new AtomicInteger();
  private volatile List<ServedRoute> routes = List.of();
  private volatile boolean isDrained;
  private volatile boolean lacksPort;

  void update(List<ServedRoute> served, boolean isNodeDrained) {
    routes = served;
    isDrained = isNodeDrained;
  }

  /// @param isLacking whether port 80 or 443 is wanted and could not be opened
  public void lacksPort(boolean isLacking) {
    lacksPort = isLacking;
  }

  /// @param probe tests a task, because a node that gets no clients would never notice its return
  public OwnResponse response(BiConsumer<Target, ServedPort> probe) {
    if (isDrained) {
      return OwnResponse.refusal(503, "this node is drained");
    }
    if (lacksPort) {
      return OwnResponse.refusal(503, "this node cannot open one of its HTTP ports");
    }
    // A new task that does not listen yet is unreachable from all nodes.
    long now = System.nanoTime();
    var served =
        routes.stream()
            .filter(route -> route.requests().rotation().hasTasks())
            .filter(route ->
                route.requests().rotation().reachesAny() || !route.requests().hold().isOpen(now))
            .toList();
    // Tasks are expected to fail during maintenance.
    if (served.stream().allMatch(ServedRoute::isInMaintenance)
        || served.stream().anyMatch(route -> route.requests().rotation().reachesAny())) {
      return new OwnResponse(200, "Cache-Control: no-store\r\n", "ok\n");
    }
    var route = served.get(Math.floorMod(turn.getAndIncrement(), served.size())).requests();
    route.rotation().next().ifPresent(target -> probe.accept(target, route));
    return OwnResponse.refusal(503, "this node reaches no task");
  }
}
