package skep.core.firewall;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;

/// What a node knows about its host's firewall.
///
/// @param isRead false until the first attempt to read it has ended
/// @param rules empty: none is active, or it has not been read
/// @param isManaged whether the operator lets skep change it
/// @param handled the ports that were published when it was last read and changed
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
    for (var port : listening(table, ofDataPath)) {
      fault(port)
          .ifPresent(
              own ->
                  faults.merge(
                      port, own, (other, _) -> other.isServed() && !own.isServed() ? own : other));
    }
    return List.copyOf(faults.values());
  }

  private Optional<PortFault> fault(PublishedPort port) {
    if (rules.isEmpty()) {
      return Optional.of(
          isRead
              ? new PortFault(port, PortFault.DEGRADED, "the firewall may block it: " + error)
              : new PortFault(port, PortFault.PENDING, "reading the firewall's rules"));
    }
    var fault = rules.get().fault(port);
    if (fault.isPresent() && !handled.contains(port)) {
      // The operator may have opened it a moment ago.
      var text = isManaged ? "opening %s in %s" : "checking %s in %s";
      return Optional.of(
          new PortFault(port, PortFault.PENDING, text.formatted(port, rules.get().name())));
    }
    return fault;
  }
}
