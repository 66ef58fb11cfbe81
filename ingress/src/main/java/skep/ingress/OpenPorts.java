package skep.ingress;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortRefused;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;

/// The open ports of a data path, updated with each table.
///
/// @param <L> listener of a port
public final class OpenPorts<L> {
  private final DataPathSettings settings;
  private final Opener<L> opener;
  private final TreeMap<PublishedPort, Open<L>> open = new TreeMap<>();
  private boolean isClosed;

  /// Opens and closes single ports of a data path.
  ///
  /// @param <L> listener of a port
  public interface Opener<L> {
    /// Why this node cannot serve `route`; empty if it can.
    Optional<PortProblem> refusal(PortRoute route);

    /// @param ip the only address to listen on, or the wildcard of the only family; empty: all
    L open(ServedPort port, Optional<InetAddress> ip) throws PortRefused;

    /// Waits until the sockets of closed listeners are closed.
    default void awaitClosed() {}

    /// Accepts no more connections; existing ones continue.
    void close(L listener);
  }

  private record Open<L>(ServedPort port, List<L> listeners) {}

  public OpenPorts(DataPathSettings settings, Opener<L> opener) {
    this.settings = settings;
    this.opener = opener;
  }

  public synchronized AppliedTable apply(IngressTable table) {
    var routes = table.byPort();
    var gone = open.keySet().stream().filter(port -> !routes.containsKey(port)).toList();
    gone.forEach(this::close);
    var problems = new ArrayList<PortProblem>();
    for (var route : table.routes()) {
      serve(route).ifPresent(problems::add);
    }
    return new AppliedTable(table.version(), problems);
  }

  public synchronized List<PortTraffic> traffic() {
    return open.values().stream().map(each -> each.port().traffic()).toList();
  }

  /// Closes all ports for good.
  public synchronized void close() {
    isClosed = true;
    List.copyOf(open.keySet()).forEach(this::close);
  }

  private Optional<PortProblem> serve(PortRoute route) {
    var refusal = opener.refusal(route);
    var published = route.published();
    var current = open.get(published);
    if (refusal.isPresent() || isClosed) {
      close(published);
      return refusal;
    }
    var ips = route.options().hostIps();
    if (current != null && current.port().options().hostIps().equals(ips)) {
      current.port().update(route);
      return Optional.empty();
    }
    // Only the listeners are replaced, so open and waiting connections keep their port.
    var port = current == null ? new ServedPort(route, settings) : current.port();
    if (current != null) {
      open.remove(published);
      current.listeners().forEach(opener::close);
      opener.awaitClosed();
      port.update(route);
    }
    var listeners = new ArrayList<L>();
    try {
      if (ips.stream().anyMatch(ip -> ip.contains(":")) && HostAddresses.lacksIpv6()) {
        throw new PortRefused(
            PortProblem.Kind.UNSUPPORTED,
            "port %s needs IPv6, which is disabled on this node; enable it, or publish the port without an IPv6 address"
                .formatted(published));
      }
      if (ips.isEmpty()) {
        listeners.add(opener.open(port, Optional.empty()));
      }
      for (var ip : ips) {
        listeners.add(opener.open(port, Optional.of(InetAddress.ofLiteral(ip))));
      }
      open.put(published, new Open<>(port, listeners));
      return Optional.empty();
    } catch (PortRefused refused) {
      port.hold().close();
      listeners.forEach(opener::close);
      return Optional.of(new PortProblem(published, refused.kind(), refused.text()));
    }
  }

  private void close(PublishedPort published) {
    var closing = open.remove(published);
    if (closing != null) {
      closing.port().hold().close();
      closing.listeners().forEach(opener::close);
    }
  }
}
