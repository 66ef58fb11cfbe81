package skep.client;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.Fields;

/// An element of `GET /skep/services/{id}/revisions` and `GET /skep/stacks/{name}/revisions`,
/// oldest first. The last one is current.
///
/// @param changes since the revision before, for people; without values of variables
@Json
public record RevisionInfo(
    @Json.Property("Number") long number,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("Changes") List<String> changes) {
  public RevisionInfo {
    changes = Fields.list(changes);
  }
}
