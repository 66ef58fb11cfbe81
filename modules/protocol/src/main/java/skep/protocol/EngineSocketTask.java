package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// A running task that has the socket of its node's Docker Engine, although its service is to have
/// one of skep's (`GET /skep/engine-sockets`). An earlier version of skep made its container.
///
/// @param node its name
@Json
public record EngineSocketTask(
    @Json.Property("TaskID") String taskId,
    @Json.Property("Service") String service,
    @Json.Property("Node") String node) {

  public EngineSocketTask {
    taskId = Fields.text(taskId);
    service = Fields.text(service);
    node = Fields.text(node);
  }
}
