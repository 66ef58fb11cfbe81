package skep.cluster.api.secrets;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.client.ServiceCreated.FileCreated;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.cluster.api.services.BlameRecorder;
import skep.cluster.api.services.StackEndpoints;
import skep.core.deployments.Deployments;
import skep.core.requests.ControlRequest;
import skep.core.requests.FileUser;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.text.JsonText;
import skep.text.Value;

/// Docker's `/secrets` and `/configs`, besides the generic routes.
public final class SecretEndpoints {

  private SecretEndpoints() {}

  public static List<Route> routes() {
    var users = Route.read("/skep/file-users", (reads, _) -> users(reads.state()));
    return Stream.of(routes(Secret.KIND), routes(Config.KIND), Stream.of(users))
        .flatMap(routes -> routes)
        .toList();
  }

  private static ApiResponse users(ClusterState state) {
    var rows = new ArrayList<Value>();
    for (var file : FileUser.all(state).entrySet()) {
      for (var user : file.getValue()) {
        rows.add(
            Value.noFields()
                .with("ID", file.getKey())
                .with("Kind", user.kind().name().toLowerCase(Locale.ROOT))
                .with("Name", user.name()));
      }
    }
    return ApiResponse.rawJson(200, JsonText.write(Value.list(rows, row -> row)));
  }

  private static Stream<Route> routes(ObjectKind<? extends StoredFile> kind) {
    var one = kind.path() + "/{id}";
    return Stream.of(
        Route.write("POST", kind.path() + "/create", (w, call) -> createFile(w, kind, call)),
        Route.write("POST", one + "/update", (w, call) -> updateFile(w, kind, call)),
        Route.write("DELETE", one, (w, call) -> removeFile(w, kind, call)));
  }

  private static CompletableFuture<ApiResponse> createFile(
      ClusterWrites writes, ObjectKind<? extends StoredFile> kind, Call call) {
    var request = new ControlRequest.CreateFile(kind, call.body(FileSpec.class));
    return writes.submit(call, request, id -> ApiResponse.json(201, new FileCreated(id)));
  }

  private static CompletableFuture<ApiResponse> updateFile(
      ClusterWrites writes, ObjectKind<? extends StoredFile> kind, Call call) {
    long version = call.version(kind.word());
    var before = Lookup.find(writes.manager().state(), kind, call.id());
    var spec = call.body(FileSpec.class, Optional.of(before.spec()));
    var roll = Optional.of(StackEndpoints.urlTimeout(call)).filter(_ -> call.flag("roll"));
    var request = new ControlRequest.UpdateFile(kind, call.id(), version, spec, roll);
    if (roll.isEmpty()) {
      return writes.submit(call, request, _ -> ApiResponse.empty(200));
    }
    var stacks =
        writes.manager().state().services().values().stream()
            .filter(it -> it.uses().contains(before.id()) && !it.stack().isEmpty())
            .map(Service::stack)
            .distinct()
            .toList();
    return BlameRecorder.record(writes.manager(), it -> stacks.contains(it.stack()))
        .thenCompose(
            _ -> writes.submit(call, request, _ -> rolled(writes.manager().state(), call, stacks)));
  }

  /// Responds with the ids of the deployments that the roll has begun, by their stacks.
  private static ApiResponse rolled(ClusterState state, Call call, List<String> stacks) {
    var ids = new TreeMap<String, Value>();
    for (var stack : stacks) {
      Deployments.begunBy(state, stack, call.requestId())
          .ifPresent(it -> ids.put(stack, Value.of(it.id())));
    }
    return ApiResponse.rawJson(200, JsonText.write(new Value.Fields(ids)));
  }

  private static CompletableFuture<ApiResponse> removeFile(
      ClusterWrites writes, ObjectKind<? extends StoredFile> kind, Call call) {
    return writes.submit(
        call, new ControlRequest.Remove(kind, call.id()), _ -> ApiResponse.empty(204));
  }
}
