package skep.cluster.api.tasks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.core.store.ClusterState;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.SocketAccess;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.EngineSocketTask;

/// Search for tasks with the Docker Engine's own socket. Only nodes know how a container was made,
/// so those that run such services are asked.
final class EngineSockets {
  static final String PATH = "/local/engine-sockets";
  private static final Duration LIMIT = Duration.ofSeconds(3);

  private EngineSockets() {}

  static CompletableFuture<ApiResponse> tasks(ManagerAccess manager) {
    var state = manager.state();
    var byNode = new TreeMap<String, List<Task>>();
    for (var task : state.tasks().values()) {
      if (isToHaveOther(state, task)) {
        byNode.computeIfAbsent(task.nodeId().orElse(""), _ -> new ArrayList<>()).add(task);
      }
    }
    var asked = new ArrayList<CompletableFuture<List<EngineSocketTask>>>();
    byNode.forEach((id, tasks) ->
        state
            .node(id)
            .filter(node -> NodeAbility.of(node).takesWork())
            .ifPresent(node -> asked.add(ask(manager, node, tasks))));
    return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
        .thenApply(_ ->
            ApiResponse.json(
                200, asked.stream().flatMap(response -> response.join().stream()).toList()));
  }

  private static boolean isToHaveOther(ClusterState state, Task task) {
    return task.status().state() == TaskState.RUNNING
        && state
            .service(task.serviceId())
            .map(Service::spec)
            .filter(SocketAccess::isAskedBy)
            .map(state.socketAccess()::labelsFor)
            .filter(labels -> SocketAccess.of(labels) != SocketAccess.ENGINE)
            .isPresent();
  }

  /// A node that does not answer has problems of its own, which other checks show.
  private static CompletableFuture<List<EngineSocketTask>> ask(
      ManagerAccess manager, Node node, List<Task> tasks) {
    return manager
        .nodeCalls()
        .call(node.id(), NodeRequests.get(PATH, new TreeMap<>()), LIMIT)
        .thenApply(response ->
            response.status() == 200
                ? ModelJson.readList(String.class, response.text())
                : List.<String>of())
        .exceptionally(_ -> List.of())
        .thenApply(found ->
            tasks.stream()
                .filter(task -> found.contains(task.id()))
                .map(task -> new EngineSocketTask(task.id(), task.serviceName(), node.name()))
                .toList());
  }
}
