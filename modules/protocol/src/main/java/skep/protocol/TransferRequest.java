package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;

/// Asks for a {@link TransferStream} to a handler on a node.
///
/// @param node id or name; empty: the node that is asked
/// @param kind name of the handler, which includes the direction, such as `image.send`
/// @param params the object of the transfer; short, since they travel in the node's session
@Json
public record TransferRequest(
    @Json.Property("Node") String node,
    @Json.Property("Kind") String kind,
    @Json.Property("Params") SortedMap<String, String> params) {
  /// `POST` on a node's socket. After the response's head, the connection carries the stream.
  public static final String PATH = "/skep/transfers/open";

  /// In place of a node: the manager that leads.
  public static final String LEADER = "@leader";

  @Json.Creator
  public TransferRequest {
    node = Fields.text(node);
    kind = Fields.text(kind);
    params = Fields.map(params);
  }

  public TransferRequest(String node, String kind, Map<String, String> params) {
    this(node, kind, new TreeMap<>(params));
  }

  /// The value of a parameter; empty if it is absent.
  public String param(String name) {
    return params.getOrDefault(name, "");
  }
}
