package skep.cluster.api.tasks;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Filters;
import skep.cluster.api.JsonList;
import skep.cluster.api.Route;
import skep.core.orchestrator.MemberStops;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.AttachedNetwork;
import skep.model.Task.NetworkAttachment;

/// Docker's `/tasks`, answered from one state.
public final class TaskEndpoints {
  private final ClusterState state;

  private TaskEndpoints(ClusterReads reads) {
    state = reads.state();
  }

  public static List<Route> routes() {
    var texts = new TaskTexts();
    return List.of(
        Route.read("/tasks", (reads, call) -> new TaskEndpoints(reads).list(call, texts)),
        Route.read(
            "/tasks/{id}",
            (reads, call) ->
                reads.one(Task.KIND, call, task -> new TaskEndpoints(reads).shown(task, call))),
        Route.write("POST", "/skep/tasks/{id}/restart", TaskEndpoints::restartTask),
        Route.write("POST", "/skep/tasks/{id}/ignore-cluster", TaskEndpoints::ignoreCluster),
        Route.read(
            "/skep/clusters",
            (reads, _) -> ApiResponse.json(200, MemberStops.infos(reads.state()))),
        Route.leader("/skep/engine-sockets", (manager, _) -> EngineSockets.tasks(manager)));
  }

  private static CompletableFuture<ApiResponse> restartTask(ClusterWrites writes, Call call) {
    return writes.submit(
        call, new ControlRequest.RestartTask(call.id()), _ -> ApiResponse.empty(200));
  }

  private static CompletableFuture<ApiResponse> ignoreCluster(ClusterWrites writes, Call call) {
    var request = new ControlRequest.IgnoreCluster(call.id(), call.flag("restart"));
    return writes.submit(call, request, _ -> ApiResponse.empty(200));
  }

  /// With filters for few services or nodes, only their tasks are searched.
  private ApiResponse list(Call call, TaskTexts taskTexts) {
    var filters = Filters.of(call.request(), Task.KIND, List.of("service", "node", "_up-to-date"));
    var services = filters.of("service").map(named -> ids(Service.KIND, named));
    var nodes = filters.of("node").map(named -> ids(Node.KIND, named));
    var tasks =
        services.isPresent()
            ? services.get().stream().flatMap(id -> state.tasksOfService(id).values().stream())
            : nodes.isPresent()
                ? nodes.get().stream().flatMap(id -> state.tasksOfNode(id).values().stream())
                : state.tasks().values().stream();
    var found =
        tasks
            .filter(task ->
                nodes.map(ids -> ids.contains(task.nodeId().orElse(""))).orElse(true)
                    && upToDate(filters, task))
            .filter(task -> filters.match(Task.KIND, task, labels(task)))
            .toList();
    var shown = found.stream().map(task -> shown(task, call));
    var texts =
        call.isForDocker() && found.size() <= TaskTexts.MAX
            ? shown.map(task -> taskTexts.text(task.redacted()))
            : shown.map(new TaskListWriter(call::json)::text);
    return JsonList.of(call.request(), texts.iterator());
  }

  private Task shown(Task task, Call call) {
    var seen = isOfJob(task) ? task.ofJob() : task;
    return call.isForDocker() && !task.networks().isEmpty()
        ? seen.withNetworks(task.networks().stream().map(this::whole).toList())
        : seen;
  }

  private NetworkAttachment whole(NetworkAttachment attachment) {
    return state
        .object(Network.KIND, attachment.network().id())
        .map(AttachedNetwork::whole)
        .map(network -> new NetworkAttachment(network, attachment.addresses()))
        .orElse(attachment);
  }

  private boolean isOfJob(Task task) {
    return state.service(task.serviceId()).filter(of -> of.spec().mode().isJob()).isPresent();
  }

  private <T extends ClusterObject> List<String> ids(ObjectKind<T> kind, List<String> named) {
    return named.stream().map(name -> Lookup.find(state, kind, name).id()).distinct().toList();
  }

  /// A task also has the labels of its service.
  private SortedMap<String, String> labels(Task task) {
    var labels = new TreeMap<>(task.labels());
    state.service(task.serviceId()).ifPresent(service -> labels.putAll(service.labels()));
    return labels;
  }

  /// Whether the task matches its service's current spec; tasks of a removed service do not.
  private boolean upToDate(Filters filters, Task task) {
    var wanted = filters.of("_up-to-date");
    return wanted.isEmpty() || wanted.get().contains(String.valueOf(isUpToDate(task)));
  }

  private boolean isUpToDate(Task task) {
    return state
        .service(task.serviceId())
        .filter(service -> !service.isOutdated(task, state::node))
        .isPresent();
  }
}
