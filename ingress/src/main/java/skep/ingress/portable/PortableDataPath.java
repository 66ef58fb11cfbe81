package skep.ingress.portable;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import skep.ingress.DataPath;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortRefused;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.OpenPorts;
import skep.ingress.ServedPort;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;
import skep.text.Failures;

/// The data path for all systems, with the JDK's sockets and two virtual threads for each
/// connection.
public final class PortableDataPath implements DataPath {
  private final OpenPorts<PortableListener> ports;

  /// Includes closed listeners that still have connections.
  private final Set<PortableListener> listeners =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  public PortableDataPath(DataPathSettings settings) {
    this.ports = new OpenPorts<>(settings, new Opening(settings));
  }

  @Override
  public AppliedTable apply(IngressTable table) {
    var applied = ports.apply(table);
    if (table.httpRoutes().isEmpty()) {
      return applied;
    }
    var problems = new ArrayList<>(applied.problems());
    problems.add(
        new PortProblem(
            PublishedPort.tcp(table.httpPorts().plain()),
            PortProblem.Kind.UNSUPPORTED,
            "this node answers no HTTP routes: they are for daemons on Linux, not for `skep demo`"));
    return new AppliedTable(applied.version(), problems);
  }

  @Override
  public List<PortTraffic> traffic() {
    return ports.traffic();
  }

  @Override
  public void close() {
    ports.close();
    List.copyOf(listeners).forEach(PortableListener::cut);
  }

  private final class Opening implements OpenPorts.Opener<PortableListener> {
    private final DataPathSettings settings;

    Opening(DataPathSettings settings) {
      this.settings = settings;
    }

    @Override
    public Optional<PortProblem> refusal(PortRoute route) {
      var options = route.options();
      boolean isTcp = route.published().protocol().equals("tcp");
      if (options.isClientAddressKept()) {
        return unsupported(route, "client-address=keep is for nodes that run Linux");
      }
      if (options.hostIps().contains(PortConfig.ANY_IPV6)) {
        // The JDK cannot set IPV6_V6ONLY.
        return unsupported(route, "a port on IPv6 only is for daemons on Linux");
      }
      return options.isProxyProtocol() && !isTcp
          ? unsupported(route, "proxy-protocol is for tcp ports only")
          : Optional.empty();
    }

    @Override
    public PortableListener open(ServedPort port, Optional<InetAddress> ip) throws PortRefused {
      var published = port.published();
      var address = new InetSocketAddress(ip.orElse(null), published.port());
      // The JDK's usual socket takes 0.0.0.0 for both families.
      boolean isIpv4Only = ip.filter(InetAddress::isAnyLocalAddress).isPresent();
      try {
        var listener =
            published.protocol().equals("udp")
                ? new PortableUdpListener(port, address, isIpv4Only, settings.udpIdle())
                : new PortableTcpListener(port, address, isIpv4Only, settings.connectTimeout());
        listeners.add(listener);
        return listener;
      } catch (BindException e) {
        throw new PortRefused(
            PortProblem.Kind.ADDRESS_IN_USE,
            "port %s cannot be opened: another program has it, or the daemon may not"
                .formatted(published));
      } catch (IOException e) {
        throw new PortRefused(
            PortProblem.Kind.FAILED,
            "port %s cannot be opened: %s".formatted(published, Failures.message(e)));
      }
    }

    @Override
    public void close(PortableListener listener) {
      listener.close();
    }

    private static Optional<PortProblem> unsupported(PortRoute route, String text) {
      return Optional.of(new PortProblem(route.published(), PortProblem.Kind.UNSUPPORTED, text));
    }
  }

  /// Listener of a published port. Any thread may call it.
  interface PortableListener {
    /// Accepts no more connections; existing ones continue.
    void close();

    /// Closes existing connections too.
    void cut();
  }
}
