package skep.core.firewall;

import java.util.List;

/// A firewall rule for incoming connections.
///
/// @param condition restricts it to some clients, in words: `from 10.0.0.0/8`; empty: all clients
/// @param isOwn whether skep has added it
public record Rule(RuleAction action, List<PortRange> ports, String condition, boolean isOwn) {
  /// A rule for more ports than this is about a client, not about a service.
  private static final int SERVICE_PORTS_MAX = 1000;

  public Rule {
    ports = List.copyOf(ports);
  }

  /// What happens to a connection that matches.
  public enum RuleAction {
    ALLOW,
    /// Allowed up to a rate.
    LIMIT,
    DENY
  }

  boolean covers(PortRange port) {
    return ports.stream().anyMatch(range -> range.contains(port));
  }

  /// Whether the rule was written for this port in particular.
  boolean names(PortRange port) {
    return ports.stream()
        .anyMatch(
            range -> range.contains(port) && range.last() - range.first() < SERVICE_PORTS_MAX);
  }
}
