package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// The body of `POST /skep/volumes/keep`: what the other side of a recovery has.
///
/// @param returningNodes ids of the nodes that are about to rejoin this swarm
@Json
public record OtherSide(
    @Json.Property("Copies") List<OtherCopy> copies,
    @Json.Property("ReturningNodes") List<String> returningNodes) {

  public OtherSide {
    copies = Fields.list(copies);
    returningNodes = Fields.list(returningNodes);
  }

  /// A copy of a volume as the other side knows it.
  @Json
  public record OtherCopy(
      @Json.Property("Volume") String volume,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Generation") long generation) {}
}
