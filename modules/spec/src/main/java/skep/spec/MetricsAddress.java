package skep.spec;

import skep.model.IpRange;
import skep.model.Limits;

/// An address on which every node answers `GET /metrics`.
///
/// @param host an IP address, IPv6 without brackets; `0.0.0.0` or `::`: all addresses of the node
public record MetricsAddress(String host, int port) {

  /// @param text `0.0.0.0:9323` or `[::]:9323`
  /// @throws IllegalArgumentException naming what is wrong
  public static MetricsAddress parse(String text) {
    int colon = text.lastIndexOf(':');
    try {
      var host = text.substring(0, Math.max(0, colon));
      boolean isBracketed = host.startsWith("[") && host.endsWith("]");
      if (isBracketed == host.contains(":")) {
        var literal = isBracketed ? host.substring(1, host.length() - 1) : host;
        int port = Integer.parseInt(text.substring(colon + 1));
        boolean isIp = !literal.contains("/") && IpRange.parse(literal).isPresent();
        if (isIp && port >= 1 && port <= 65_535) {
          return new MetricsAddress(literal, port);
        }
      }
    } catch (NumberFormatException _) {
      // reported below, as for a port out of range
    }
    throw new IllegalArgumentException(
        "\"%s\" is not an IP address with a port, such as 0.0.0.0:9323"
            .formatted(Limits.shortened(text)));
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
