package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Optional;
import skep.model.Fields;
import skep.text.JsonText;

/// One line of `GET /skep/events`: a change of the swarm.
///
/// @param revision of the state with this change; several events may share one. To continue, open a
///   stream with `since=` the last revision that was read completely
/// @param time of the write, by the leader's clock
/// @param kind node, service, task or cluster
/// @param action create, update or remove
/// @param object JSON of the object after the change; of a removed object, its last state
/// @param cause for people, if known
@Json
public record SwarmEvent(
    @Json.Property("revision") long revision,
    @Json.Property("time") Instant time,
    @Json.Property("kind") String kind,
    @Json.Property("id") String id,
    @Json.Property("action") String action,
    @Json.Property("cause") Optional<String> cause,
    @Json.Raw @Json.Property("object") String object) {

  public SwarmEvent {
    // The JSON library writes it as one byte for each character.
    object = JsonText.ascii(object);
    cause = Fields.option(cause);
  }
}
