package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// An HTTP request as a node answered it, in a {@link LogLine} of `GET /skep/routes/logs`.
///
/// @param client address from which the node got the request
/// @param method and `host`, `path`: empty if the client sent no proper request
/// @param path without the query, which may hold secrets
/// @param status of the response; 0: the client left before there was one
/// @param bytes of the response with its head
/// @param micros from the request's head to the end of the response, in microseconds
/// @param isCut whether the connection ended in the middle of the response
@Json
public record AnsweredRequest(
    @Json.Property("Client") String client,
    @Json.Property("Method") String method,
    @Json.Property("Host") String host,
    @Json.Property("Path") String path,
    @Json.Property("Status") int status,
    @Json.Property("Bytes") long bytes,
    @Json.Property("Micros") long micros,
    @Json.Property("Cut") boolean isCut) {
  public AnsweredRequest {
    client = Fields.text(client);
    method = Fields.text(method);
    host = Fields.text(host);
    path = Fields.text(path);
  }
}
