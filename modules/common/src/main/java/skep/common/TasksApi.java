package skep.common;

import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.ExecSpec;
import skep.protocol.ExecSpec.ExecCreated;

/// The routes about tasks. Their lists include the ended tasks that the swarm still keeps, and
/// respond with 404 if a filter names an unknown service or node.
public final class TasksApi {
  private TasksApi() {}

  public static ApiRead<List<Task>> list() {
    return CallPath.of("tasks").list(Task.class);
  }

  public static ApiRead<List<Task>> ofStack(String stack) {
    return list().filtered(StacksApi.filter(stack));
  }

  public static ApiRead<List<Task>> ofService(String... names) {
    return list().filtered(Map.of("service", List.of(names)));
  }

  public static ApiRead<List<Task>> ofNode(String name) {
    return list().filtered(Map.of("node", List.of(name)));
  }

  /// @param label `KEY` or `KEY=VALUE`
  public static ApiRead<List<Task>> labeled(String label) {
    return list().filtered(Map.of("label", List.of(label)));
  }

  public static ApiRead<List<Task>> named(String prefix) {
    return list().filtered(Map.of("name", List.of(prefix)));
  }

  /// The tasks of a service that are meant to run.
  public static ApiRead<List<Task>> runningOf(String service) {
    return ofService(service).filtered(desired(TaskState.RUNNING));
  }

  /// The filter for tasks with this desired state.
  public static Map<String, List<String>> desired(TaskState state) {
    return Map.of("desired-state", List.of(state.wire()));
  }

  public static ApiRead<Task> get(String id) {
    return CallPath.of("tasks", id).one(Task.class);
  }

  public static ApiWrite<String> restart(String id) {
    return CallPath.of("skep", "tasks", id, "restart").post("");
  }

  /// Lets a member of a cluster stop although another member is unhealthy.
  public static ApiWrite<String> ignoreCluster(String id, boolean restarts) {
    return CallPath.of("skep", "tasks", id, "ignore-cluster").flag("restart", restarts).post("");
  }

  /// @param verb `kill`, `pause` or `unpause`
  public static ApiWrite<String> signal(String id, String verb, Optional<String> signal) {
    return CallPath.of("skep", "tasks", id, verb).withIfPresent("signal", signal).post("");
  }

  public static ApiWrite<ExecCreated> createExec(String id, ExecSpec spec) {
    return CallPath.of("skep", "tasks", id, "exec").post(spec, ExecCreated.class);
  }

  public static ApiStream execOutput(String id, String exec) {
    return new ApiStream(CallPath.of("skep", "tasks", id, "exec").with("exec", exec));
  }

  public static ApiWrite<String> execInput(
      String id, String exec, byte[] bytes, long offset, boolean isEnd) {
    return CallPath.of("skep", "tasks", id, "exec", "input")
        .with("exec", exec)
        .with("at", offset)
        .with("end", isEnd ? 1 : 0)
        .post(Base64.getEncoder().encodeToString(bytes));
  }

  public static ApiWrite<String> resizeExec(String id, String exec, int rows, int columns) {
    return CallPath.of("skep", "tasks", id, "exec", "resize")
        .with("exec", exec)
        .with("rows", rows)
        .with("columns", columns)
        .post("");
  }
}
