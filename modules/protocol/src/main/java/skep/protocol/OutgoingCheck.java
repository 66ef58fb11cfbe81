package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// One manager's test of its connection to the CA or the webhook (`GET /skep/outgoing`).
///
/// @param node name of the manager
/// @param target {@link #ACME} or {@link #WEBHOOK}
/// @param url without its secret parts
/// @param tested false if the manager could not be asked
/// @param problem empty if the connection works
@Json
public record OutgoingCheck(
    @Json.Property("Node") String node,
    @Json.Property("Target") String target,
    @Json.Property("URL") String url,
    @Json.Property("Tested") boolean tested,
    @Json.Property("Problem") String problem) {
  public static final String ACME = "acme";
  public static final String WEBHOOK = "webhook";

  public OutgoingCheck {
    node = Fields.text(node);
    target = Fields.text(target);
    url = Fields.text(url);
    problem = Fields.text(problem);
  }
}
