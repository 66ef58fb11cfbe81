package skep.model;

import io.avaje.jsonb.Json;
import java.util.Locale;

/// What goes through the WireGuard tunnel between the nodes. Each value includes those before it.
public enum TunnelUse {
  /// Only networks that were created with the option `encrypted`, between their members.
  NONE,
  /// The tunnel connects all nodes, but new connections do not use it. It is being tested, or it
  /// stays for the connections that were open when encryption was turned off.
  IDLE,
  /// Connections to the tasks of published ports and routes.
  PORTS,
  /// All overlay networks too.
  ALL;

  public boolean includes(TunnelUse other) {
    return compareTo(other) >= 0;
  }

  /// Says in words what is encrypted.
  public String encrypted() {
    return switch (this) {
      case NONE, IDLE -> "only networks with the option `encrypted`";
      case PORTS -> "ports, routes, and networks with the option `encrypted`";
      case ALL -> "all networks, ports and routes";
    };
  }

  /// The name in JSON.
  @Json.Value
  public String wire() {
    return name().toLowerCase(Locale.ROOT);
  }
}
