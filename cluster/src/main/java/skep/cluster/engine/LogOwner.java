package skep.cluster.engine;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// What is known about the task of a log after the swarm has forgotten it.
///
/// @param task its name, `web.1`
/// @param stack of its service; empty: none
@Json
public record LogOwner(
    String taskId, String task, String serviceId, String service, String stack, boolean hasFailed) {

  public LogOwner {
    taskId = Fields.text(taskId);
    task = Fields.text(task);
    serviceId = Fields.text(serviceId);
    service = Fields.text(service);
    stack = Fields.text(stack);
  }

  /// Of a task about which only the id is known.
  public static LogOwner ofTask(String taskId) {
    return new LogOwner(taskId, "", "", "", "", false);
  }

  /// Stands for all tasks of a service.
  public static LogOwner ofService(String service, String stack) {
    return new LogOwner("", "", "", service, stack, false);
  }

  public LogOwner withoutTask() {
    return ofService(service, stack);
  }
}
