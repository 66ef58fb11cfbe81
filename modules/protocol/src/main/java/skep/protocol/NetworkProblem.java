package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// A problem that a node reports of its overlay networks (`GET /skep/networks/problems`).
///
/// @param node hostname
/// @param network name; empty: virtual addresses are not balanced in any network, so names lead to
///   the tasks themselves
/// @param text the reason
/// @param fix the remedy if the node has the network, but a path to other nodes is blocked; empty
///   for other problems
/// @param services names of the services that a blocked path affects
@Json
public record NetworkProblem(
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Node") String node,
    @Json.Property("Network") String network,
    @Json.Property("Text") String text,
    @Json.Property("Fix") String fix,
    @Json.Property("Services") List<String> services) {

  public NetworkProblem {
    nodeId = Fields.text(nodeId);
    node = Fields.text(node);
    network = Fields.text(network);
    text = Fields.text(text);
    fix = Fields.text(fix);
    services = Fields.list(services);
  }

  public boolean isBlockedPath() {
    return !fix.isEmpty();
  }

  /// The problem in words, without its node and network.
  public String explained() {
    return network.isEmpty() ? "names lead to tasks, not to virtual addresses: " + text : text;
  }
}
