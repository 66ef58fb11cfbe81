package skep.cluster.ingress.nft;

import java.util.ArrayList;
import java.util.List;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;

/// What a node serves, depending on whether it can route responses to sockets that have a client's
/// address. Pure.
record ClientSources(IngressTable table, List<PortProblem> problems) {

  /// Whether the table needs those routing rules on `node`.
  static boolean areNeeded(IngressTable table, String node) {
    return table.routes().stream()
        .anyMatch(route -> route.options().isClientAddressKept() || showsClients(route, node));
  }

  /// Without the rules. A port with `client-address=keep` is closed, because its task relies on the
  /// address; other tasks see the node.
  static ClientSources lacking(IngressTable table, String node, String why) {
    var routes = new ArrayList<PortRoute>();
    var problems = new ArrayList<PortProblem>();
    for (var route : table.routes()) {
      if (route.options().isClientAddressKept()) {
        problems.add(
            new PortProblem(
                route.published(),
                PortProblem.Kind.UNSUPPORTED,
                "client-address=keep cannot be had on this node: " + why));
        continue;
      }
      if (showsClients(route, node)) {
        problems.add(
            new PortProblem(
                route.published(),
                PortProblem.Kind.DEGRADED,
                "tasks see this node's address, not their client's: " + why));
      }
      routes.add(
          route.withBackends(route.backends().stream().map(Backend::withoutClients).toList()));
    }
    return new ClientSources(table.withRoutes(routes), problems);
  }

  private static boolean showsClients(PortRoute route, String node) {
    return route.backends().stream().anyMatch(backend -> backend.seesClientsOf(node));
  }
}
