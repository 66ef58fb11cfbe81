package skep.core.firewall;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.PortConfig;

/// What a node knows about its host's firewall.
///
/// @param isRead false until the first attempt to read it has ended
/// @param rules empty: none is active, or it has not been read
/// @param isManaged whether the operator lets skep change it
/// @param handled the ports that were to be open when the firewall was last read and changed
/// @param error of the last attempt to read or change it; empty: none
public record FirewallState(
    boolean isRead,
    Optional<Ruleset> rules,
    boolean isManaged,
    List<PublishedPort> handled,
    String error) {

  /// No firewall is active.
  public static final FirewallState NONE =
      new FirewallState(true, Optional.empty(), false, List.of(), "");

  public static final FirewallState UNREAD =
      new FirewallState(false, Optional.empty(), false, List.of(), "");

  public FirewallState {
    handled = List.copyOf(handled);
  }

  /// The ports of `table` that this node has bound for other hosts. Opening another one would
  /// expose whichever program holds it.
  public static List<PublishedPort> listening(IngressTable table, List<PortFault> faults) {
    var ports = new TreeSet<PublishedPort>();
    table.routes().stream()
        .filter(route -> !PortConfig.areLoopback(route.options().hostIps()))
        .forEach(route -> ports.add(route.published()));
    table.httpRoutes().forEach(route -> ports.addAll(table.httpPorts().of(route.spec())));
    faults.stream()
        .filter(fault -> !fault.isServed() && !fault.kind().equals("TOO_MANY_FILES"))
        .forEach(fault -> ports.remove(fault.port()));
    return List.copyOf(ports);
  }

  /// Returns the ports that skep may have open in a managed firewall: the [#listening] ports,
  /// without the private ports that stay closed on all nodes.
  public static List<PublishedPort> toOpen(IngressTable table, List<PortFault> faults) {
    var routes = table.routes().stream().filter(route -> !route.options().isLeftClosed());
    return listening(table.withRoutes(routes.toList()), faults);
  }

  /// Returns the private ports of `table`. skep keeps its rule for such a port if [#toOpen] lists
  /// the port, but opens none that was closed.
  public static List<PublishedPort> privatePorts(IngressTable table) {
    return table.routes().stream()
        .filter(route -> route.options().isDatabase())
        .map(PortRoute::published)
        .toList();
  }

  /// Returns `table` as this node serves it. A confined port gets its requested addresses while the
  /// firewall is known to allow it only to clients that the host's owner has chosen for it.
  public IngressTable served(IngressTable table) {
    return table.withRoutes(
        table.routes().stream()
            .map(it ->
                it.options().isConfined() && isAllowedByOwner(it.published())
                    ? it.withOptions(it.options().asRequested())
                    : it)
            .toList());
  }

  private boolean isAllowedByOwner(PublishedPort port) {
    return error.isEmpty() && rules.filter(it -> it.isAllowedByOwner(port)).isPresent();
  }

  /// Whether every client may reach the port. Only then may the kernel forward it to tasks, since
  /// forwarded packets do not pass the firewall's rules for incoming ones.
  public boolean isOpenToAll(PublishedPort port) {
    return rules
        .map(active -> active.access(port).kind() == PortAccess.Kind.OPEN)
        .orElse(isRead && error.isEmpty());
  }

  /// The faults of the data path and those that the firewall causes, sorted by port.
  public List<PortFault> faults(IngressTable table, List<PortFault> ofDataPath) {
    if (equals(NONE)) {
      return ofDataPath;
    }
    var faults = new TreeMap<PublishedPort, PortFault>();
    ofDataPath.forEach(fault -> faults.putIfAbsent(fault.port(), fault));
    var routes = table.byPort();
    for (var port : listening(served(table), ofDataPath)) {
      var options = Optional.ofNullable(routes.get(port)).map(PortRoute::options);
      fault(port, options.orElse(RouteOptions.NONE))
          .ifPresent(own -> faults.merge(port, own, FirewallState::graver));
    }
    return List.copyOf(faults.values());
  }

  private static PortFault graver(PortFault ofDataPath, PortFault own) {
    return ofDataPath.isServed() && !own.kind().equals(PortFault.DEGRADED) ? own : ofDataPath;
  }

  private Optional<PortFault> fault(PublishedPort port, RouteOptions options) {
    if (rules.isEmpty()) {
      return Optional.of(
          isRead
              ? new PortFault(port, PortFault.DEGRADED, "the firewall may block it: " + error)
              : new PortFault(port, PortFault.PENDING, "reading the firewall's rules"));
    }
    var fault = options.isDatabase() ? rules.get().databaseFault(port) : rules.get().fault(port);
    if (fault.isEmpty() && options.isConfined()) {
      var text = "%s has a rule that allows %s from everywhere".formatted(rules.get().name(), port);
      fault = Optional.of(new PortFault(port, PortFault.DATABASE_OPENED, text));
    }
    // skep may be about to delete its rule, or the operator may have added one a moment ago.
    boolean isLeftClosed = options.isLeftClosed();
    boolean isToOpen = fault.isPresent() && !options.isDatabase();
    if (isLeftClosed ? handled.contains(port) : isToOpen && !handled.contains(port)) {
      var text = isManaged && !isLeftClosed ? "opening %s in %s" : "checking %s in %s";
      return Optional.of(
          new PortFault(port, PortFault.PENDING, text.formatted(port, rules.get().name())));
    }
    return fault;
  }
}
