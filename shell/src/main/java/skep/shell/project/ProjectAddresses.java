package skep.shell.project;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import skep.client.RouteInfo;
import skep.model.PortConfig;
import skep.shell.project.AnswerWait.Expectation;

/// Decides which addresses of a project are shown, and which of them is the application's URL.
final class ProjectAddresses {
  /// Ports in containers that browsers usually reach, the most likely first.
  private static final List<Integer> WEB_PORTS = List.of(80, 443, 8080, 3000, 9443, 8000, 5000);

  /// The rank of a port whose number says nothing.
  static final int UNUSUAL = 1;

  private static final Set<Integer> HTTPS_PORTS = Set.of(443, 8443, 9443);

  /// Databases, queues, mail, SSH, DNS and debuggers.
  private static final Set<Integer> OTHER_PROTOCOLS =
      Set.of(
          21, 22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 995, 1025, 1433, 1521, 1883, 2181,
          2222, 3306, 4222, 5044, 5432, 5672, 6379, 8883, 9042, 9092, 9229, 9230, 9300, 11211,
          25565, 27017, 33060);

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
    return of(service, port, host, rank(port) == 0 ? "" : isHttps(port) ? "https" : "http");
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
        ? new ProjectAddress(
            service, address + " on the nodes only" + forwardHint(service, port), 0)
        : new ProjectAddress(service, address, scheme.isEmpty() ? 0 : rank(port));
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

  /// How likely the port is the application's web server; 0: it is none.
  static int rank(PortConfig port) {
    int target = port.targetPort();
    if (!port.protocol().equals("tcp") || OTHER_PROTOCOLS.contains(target)) {
      return 0;
    }
    return (WEB_PORTS.contains(target) ? 20 - WEB_PORTS.indexOf(target) : UNUSUAL)
        + (isDefault(port) ? 20 : 0);
  }

  static Expectation expectation(PortConfig port) {
    int target = port.targetPort();
    if (target == 80 || target == 443) {
      return Expectation.STANDARD;
    }
    return WEB_PORTS.contains(target) || isHttps(port) || isDefault(port)
        ? Expectation.LIKELY
        : Expectation.UNKNOWN;
  }

  static boolean isHttps(PortConfig port) {
    return HTTPS_PORTS.contains(port.targetPort());
  }

  private static boolean isDefault(PortConfig port) {
    return port.publishedPort() == (isHttps(port) ? 443 : 80);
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
