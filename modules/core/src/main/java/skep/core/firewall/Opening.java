package skep.core.firewall;

import java.util.Comparator;
import java.util.List;
import skep.model.IpRange;

/// Incoming traffic that a firewall is to accept.
///
/// @param source an IP address; empty: anyone
/// @param ports at least one, all of one protocol
public record Opening(String source, List<PortRange> ports) {
  /// Normalizes, so that a rule that is read back equals the one that was added.
  public Opening {
    if (!source.contains("/")) {
      source = IpRange.parse(source).map(range -> range.address(0)).orElse(source);
    }
    ports = ports.stream().distinct().sorted(Comparator.comparingInt(PortRange::first)).toList();
  }

  boolean isIpv6() {
    return source.contains(":");
  }
}
