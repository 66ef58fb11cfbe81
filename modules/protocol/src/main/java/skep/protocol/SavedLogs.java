package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// The logs that one node has of a service, or why the node cannot tell.
///
/// Requests name logs in the parameter `saved`, separated by commas: [#ALL], [#service], or the
/// name of a service, stack or task, or an id.
///
/// @param logs number of saved logs; 0 if only containers have logs
/// @param bytes of their files
/// @param error empty if the node has answered
@Json
public record SavedLogs(
    @Json.Property("Node") String node,
    @Json.Property("Service") String service,
    @Json.Property("Logs") int logs,
    @Json.Property("Bytes") long bytes,
    @Json.Property("Error") String error) {
  public static final String PATH = "/skep/saved-logs";
  public static final String PARAMETER = "saved";
  public static final String ALL = "*";

  public SavedLogs {
    node = Fields.text(node);
    service = Fields.text(service);
    error = Fields.text(error);
  }

  /// Names a service, but no stack of the same name.
  public static String service(String name) {
    return "service:" + name;
  }
}
