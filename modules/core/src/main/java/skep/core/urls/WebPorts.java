package skep.core.urls;

import java.util.List;
import skep.model.PortConfig;

/// What the number of a published port says about the server behind it.
public final class WebPorts {
  /// The rank of a port whose number says nothing.
  public static final int UNUSUAL = 1;

  /// Ports in containers that browsers usually reach, the most likely first.
  private static final List<Integer> WEB_PORTS = List.of(80, 443, 8080, 3000, 9443, 8000, 5000);

  private static final List<Integer> HTTPS_PORTS = List.of(443, 8443, 9443);

  /// Databases, queues, mail, SSH, DNS and debuggers.
  private static final List<Integer> OTHER_PROTOCOLS =
      List.of(
          21, 22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 995, 1025, 1433, 1521, 1883, 2181,
          2222, 3306, 4222, 5044, 5432, 5672, 6379, 8883, 9042, 9092, 9229, 9230, 9300, 11211,
          25565, 27017, 33060);

  /// How sure it is that a web server is behind a port.
  public enum Expectation {
    UNKNOWN,
    /// A port that web servers often use.
    LIKELY,
    /// Port 80 or 443.
    STANDARD,
    ROUTE
  }

  private WebPorts() {}

  /// How likely the port is the application's web server; 0: it is none.
  public static int rank(PortConfig port) {
    int target = port.targetPort();
    if (!port.protocol().equals("tcp") || OTHER_PROTOCOLS.contains(target)) {
      return 0;
    }
    return (WEB_PORTS.contains(target) ? 20 - WEB_PORTS.indexOf(target) : UNUSUAL)
        + (isDefault(port) ? 20 : 0);
  }

  public static Expectation expectation(PortConfig port) {
    int target = port.targetPort();
    if (target == 80 || target == 443) {
      return Expectation.STANDARD;
    }
    return WEB_PORTS.contains(target) || isHttps(port) || isDefault(port)
        ? Expectation.LIKELY
        : Expectation.UNKNOWN;
  }

  public static boolean isHttps(PortConfig port) {
    return HTTPS_PORTS.contains(port.targetPort());
  }

  private static boolean isDefault(PortConfig port) {
    return port.publishedPort() == (isHttps(port) ? 443 : 80);
  }
}
