package skep.cluster.api.tasks;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.users.AccessLog;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Commands in the containers of tasks. The leader checks the request and finds the node; the node
/// carries it out.
public final class ExecEndpoints {
  /// A command or a piece of its input is sent in the node's session as one text, which delays the
  /// session's other messages.
  private static final int BODY_CHARS_MAX = 30_000;

  private static final Duration LIMIT = RequestLimits.ON_LEADER;

  private ExecEndpoints() {}

  public static List<Route> routes(AccessLog log) {
    return List.of(
        route("POST", "", (manager, call) -> createExec(manager, call, log)),
        route("GET", "", ExecEndpoints::readExec),
        route("POST", "/input", ExecEndpoints::inputExec),
        route("POST", "/resize", ExecEndpoints::resizeExec));
  }

  private static Route route(String method, String suffix, Route.ManagerHandler handler) {
    return Route.of(
        method, "/skep/tasks/{id}/exec" + suffix, WorkerAccess.FULL, new Answerer.Leader(handler));
  }

  /// `POST /skep/tasks/{id}/exec`
  private static CompletableFuture<ApiResponse> createExec(
      ManagerAccess manager, Call call, AccessLog log) {
    var query = new TreeMap<String, String>();
    var task = running(manager, call);
    query.put("task", task.id());
    return log.entering(manager, call, task)
        .thenCompose(_ -> ask(manager, call, "/local/exec", query));
  }

  /// `GET /skep/tasks/{id}/exec?exec=`
  private static CompletableFuture<ApiResponse> readExec(ManagerAccess manager, Call call) {
    return ask(manager, call, "/local/exec", new TreeMap<>());
  }

  /// `POST /skep/tasks/{id}/exec/input?exec=&at=&end=`
  private static CompletableFuture<ApiResponse> inputExec(ManagerAccess manager, Call call) {
    return ask(manager, call, "/local/exec/input", new TreeMap<>());
  }

  /// `POST /skep/tasks/{id}/exec/resize?exec=&rows=&columns=`
  private static CompletableFuture<ApiResponse> resizeExec(ManagerAccess manager, Call call) {
    return ask(manager, call, "/local/exec/resize", new TreeMap<>());
  }

  static Task running(ManagerAccess manager, Call call) {
    var task = Lookup.find(manager.state(), Task.KIND, call.id());
    if (task.isStopped()
        || (task.state() != TaskState.RUNNING && task.state() != TaskState.STARTING)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "task %s is %s, not running"
              .formatted(task.name(), task.isStopped() ? "stopped" : task.state().wire()),
          "`skep service ps` shows which tasks run");
    }
    return task;
  }

  static CompletableFuture<ApiResponse> ask(
      ManagerAccess manager, Call call, String path, Map<String, String> more) {
    var body = call.request().body();
    if (body.length() > BODY_CHARS_MAX) {
      throw new ControlException(
          Kind.INVALID,
          "a command for a task and its arguments may have no more than %d characters"
              .formatted(BODY_CHARS_MAX),
          "let the command read the rest from its standard input (-i)");
    }
    var node =
        Lookup.find(manager.state(), Task.KIND, call.id())
            .nodeId()
            .orElseThrow(
                () -> new ControlException(Kind.PRECONDITION, "the task is on no node yet"));
    var query = new TreeMap<>(call.request().query());
    query.putAll(more);
    var request =
        call.request().method().equals("GET")
            ? NodeRequests.get(path, query)
            : NodeRequests.post(path, query, body);
    return manager.nodeCalls().call(node, request, LIMIT);
  }
}
