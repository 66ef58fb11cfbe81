package skep.model;

import io.avaje.jsonb.Json;

/// A service whose replicas all run on one node, although another node could take some.
///
/// @param service its name
/// @param node its name
@Json
public record SharedHost(
    @Json.Property("Service") String service,
    @Json.Property("Node") String node,
    @Json.Property("Replicas") long replicas) {

  public SharedHost {
    service = Fields.text(service);
    node = Fields.text(node);
  }

  public String text() {
    return "all %d replicas of %s run on %s, although other hosts could take some"
        .formatted(replicas, service, node);
  }

  /// The command that spreads the replicas.
  public String command() {
    return "skep restart " + service;
  }
}
