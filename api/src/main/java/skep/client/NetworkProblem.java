package skep.client;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// A problem that a node reports of its overlay networks (`GET /skep/networks/problems`).
///
/// @param node hostname
/// @param network name; empty: virtual addresses are not balanced in any network, so names lead to
///   the tasks themselves
/// @param text the reason
@Json
public record NetworkProblem(
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Node") String node,
    @Json.Property("Network") String network,
    @Json.Property("Text") String text) {

  public NetworkProblem {
    nodeId = Fields.text(nodeId);
    node = Fields.text(node);
    network = Fields.text(network);
    text = Fields.text(text);
  }

  /// The problem in words, without its node and network.
  public String explained() {
    return network.isEmpty() ? "names lead to tasks, not to virtual addresses: " + text : text;
  }
}
