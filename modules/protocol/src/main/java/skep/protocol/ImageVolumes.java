package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// Paths that a task's image declares as `VOLUME` and that its service does not mount. Data in them
/// ends with the task.
@Json
public record ImageVolumes(
    @Json.Property("TaskID") String taskId, @Json.Property("Paths") List<String> paths) {
  public ImageVolumes {
    taskId = Fields.need(taskId, "TaskID");
    paths = Fields.list(paths);
  }
}
