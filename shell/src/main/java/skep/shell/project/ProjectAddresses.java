package skep.shell.project;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.client.RouteInfo;
import skep.core.urls.WebPorts;
import skep.model.PortConfig;

/// Decides which addresses of a project are shown, and which of them is the application's URL.
final class ProjectAddresses {
  /// One way to reach a service.
  ///
  /// @param rank how likely it is the application; 0: no URL for the caller's browser
  record ProjectAddress(String service, String address, int rank) {
    boolean isUrl() {
      return rank > 0;
    }
  }

  private ProjectAddresses() {}

  static ProjectAddress of(RouteInfo route) {
    boolean isHttps = !route.tls().isEmpty();
    int rank = 100 + (isHttps ? 2 : 0) + (route.route().contains("/") ? 0 : 4);
    return new ProjectAddress(
        route.service(),
        (isHttps ? "https://" : "http://") + route.route(),
        route.route().contains("*") ? 0 : rank);
  }

  /// What the port's number suggests.
  ///
  /// @param host the address of a node that has the port
  static ProjectAddress of(String service, PortConfig port, String host) {
    return of(
        service,
        port,
        host,
        WebPorts.rank(port) == 0 ? "" : WebPorts.isHttps(port) ? "https" : "http");
  }

  /// @param scheme empty: the port is no web server's
  static ProjectAddress of(String service, PortConfig port, String host, String scheme) {
    boolean isDefault = port.publishedPort() == (scheme.equals("https") ? 443 : 80);
    boolean isAtHost = PortConfig.coversFamily(port.hostIps(), host);
    if (!isAtHost && port.hasWildcard()) {
      var family = port.hostIps().contains(PortConfig.ANY_IPV4) ? "IPv4" : "IPv6";
      return new ProjectAddress(
          service, "%s on the nodes' %s addresses".formatted(port.published(), family), 0);
    }
    var name = isAtHost ? host.contains(":") ? "[" + host + "]" : host : port.hosts().getFirst();
    var address =
        scheme.isEmpty()
            ? "%s:%d/%s".formatted(name, port.publishedPort(), port.protocol())
            : scheme + "://" + name + (isDefault ? "" : ":" + port.publishedPort());
    boolean isLoopback = name.startsWith("127.") || name.equals("[::1]");
    return isLoopback && !isAtHost
        ? new ProjectAddress(service, address + " on the nodes" + forwardHint(service, port), 0)
        : new ProjectAddress(service, address, scheme.isEmpty() ? 0 : WebPorts.rank(port));
  }

  /// The URL of a site behind the project's own proxy.
  static ProjectAddress ofSite(String service, PortConfig port, String site, String scheme) {
    return port.isLoopback()
        ? of(service, port, site, scheme)
        : of(
            service,
            PortConfig.of(port.protocol(), port.targetPort(), port.publishedPort(), "ingress"),
            site,
            scheme);
  }

  private static String forwardHint(String service, PortConfig port) {
    if (!port.protocol().equals("tcp")) {
      return "";
    }
    var local = port.publishedPort() == port.targetPort() ? "" : port.publishedPort() + ":";
    return "; from here: skep forward %s %s%d".formatted(service, local, port.targetPort());
  }

  /// The best one last.
  static List<ProjectAddress> sorted(List<ProjectAddress> endpoints) {
    var sorted = new ArrayList<>(endpoints.stream().distinct().toList());
    sorted.sort(
        Comparator.comparingInt(ProjectAddress::rank)
            .thenComparing(ProjectAddress::address, Comparator.reverseOrder()));
    return sorted;
  }
}
