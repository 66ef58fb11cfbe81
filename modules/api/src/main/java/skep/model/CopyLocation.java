package skep.model;

import io.avaje.jsonb.Json;

/// A copy of some volumes in one node's copy store, where no container can mount it.
///
/// @param id of the copy; never used again once the copy was dropped
/// @param nodeName for messages, also after the node was removed
@Json
public record CopyLocation(
    @Json.Property("ID") String id,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("NodeName") String nodeName) {
  public CopyLocation {
    id = Fields.need(id, "ID");
    nodeId = Fields.need(nodeId, "NodeID");
    nodeName = Fields.text(nodeName);
  }

  public static CopyLocation on(Node node, String id) {
    return new CopyLocation(id, node.id(), node.name());
  }
}
