package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// A port of a service that a node's firewall blocks, or may block (`GET /skep/blocked-ports`).
///
/// @param port a published port or a port of the service's routes: `80/tcp`
/// @param state one of the constants of this class
/// @param problem for people: `ufw blocks 80/tcp`
/// @param fix what opens the port, on that node; empty unless it is blocked
@Json
public record BlockedPort(
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Service") String service,
    @Json.Property("Port") String port,
    @Json.Property("Node") String node,
    @Json.Property("State") String state,
    @Json.Property("Problem") String problem,
    @Json.Property("Fix") String fix) {

  public static final String BLOCKED = "blocked";

  /// The node is reading or changing its firewall.
  public static final String PENDING = "pending";

  /// The node has not reported on the newest ports yet.
  public static final String BEHIND = "behind";

  /// Another program has the port. Only the list with `inPlace=1` has this state; it is about the
  /// hosts of projects in place, and leaves firewalls out.
  public static final String TAKEN = "taken";

  public BlockedPort {
    problem = Fields.text(problem);
    fix = Fields.text(fix);
  }
}
