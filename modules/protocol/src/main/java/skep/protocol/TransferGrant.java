package skep.protocol;

import io.avaje.jsonb.Json;

/// The leader's permission for one transfer. It works once, and only between the nodes it names.
///
/// @param id random
/// @param source id of the node that opens the stream, for itself or for its operator
/// @param request with the id of the target node, which runs the handler
/// @param via id of the node where both ends meet: one of them, or a manager that relays
/// @param address `host:port` of that node; empty if source and target are the same
@Json
public record TransferGrant(
    @Json.Property("ID") String id,
    @Json.Property("Source") String source,
    @Json.Property("SourceName") String sourceName,
    @Json.Property("TargetName") String targetName,
    @Json.Property("Request") TransferRequest request,
    @Json.Property("Via") String via,
    @Json.Property("Address") String address) {
  /// A node asks the leader for a grant here.
  public static final String PATH = "/skep/transfers";

  /// The leader announces a grant here, in a node's session.
  public static final String ANNOUNCE_PATH = "/local/transfers";

  public String target() {
    return request.node();
  }

  public String kind() {
    return request.kind();
  }

  /// The value of a parameter; empty if it is absent.
  public String param(String name) {
    return request.param(name);
  }
}
