package skep.cluster.api.services;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.deployments.Deployments;
import skep.core.store.ClusterState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.protocol.StackRead;
import skep.protocol.StackState;
import skep.text.JsonText;
import skep.text.Value;

/// `GET /skep/stacks/{name}`: what a deployment is planned on. A stack that does not exist has a
/// state too, so that two first deployments cannot both succeed.
public final class StackStateEndpoint {
  /// A read that waits for an election must not delay the others beyond the client's timeout.
  private static final long READ_SECONDS = 3;

  private StackStateEndpoint() {}

  public static Route route() {
    return Route.of(
        "GET",
        StackEndpoints.PATH + "{id}",
        WorkerAccess.FULL,
        new Answerer.Read((reads, call) -> ApiResponse.json(200, of(reads.state(), call.id()))));
  }

  private static StackState of(ClusterState state, String stack) {
    return new StackState(
        Deployments.basis(state, stack),
        Deployments.revision(state, stack),
        Deployments.of(state, stack),
        new TreeMap<>());
  }

  /// Responds to any request. To a stack's state it adds the [StackRead]s that the request names.
  /// Each is a request of the same caller, so the roles and filters of its own route apply.
  ///
  /// @param router responds to one request; its futures never fail
  public static CompletableFuture<ApiResponse> withReads(
      ApiRequest request, Function<ApiRequest, CompletableFuture<ApiResponse>> router) {
    var names = request.query(StackRead.PARAMETER);
    if (names.isEmpty()) {
      return router.apply(request);
    }
    var stack = route().match(request.method(), Route.segments(request.path()));
    if (stack.isEmpty()) {
      return router.apply(request);
    }
    var wanted = List.of(names.get().split(","));
    var reads = Stream.of(StackRead.values()).filter(read -> wanted.contains(read.name())).toList();
    var plain = request.withQuery(new TreeMap<>());
    return router
        .apply(plain)
        .thenCompose(state -> {
          if (state.status() != 200) {
            return CompletableFuture.completedFuture(state);
          }
          var bodies = new ConcurrentSkipListMap<String, String>();
          var pending =
              reads.stream()
                  .map(read ->
                      router
                          .apply(request(plain, read, stack.get()))
                          .thenAccept(response ->
                              text(response).ifPresent(body -> bodies.put(read.name(), body))))
                  .toArray(CompletableFuture<?>[]::new);
          return CompletableFuture.allOf(pending)
              .completeOnTimeout(null, READ_SECONDS, TimeUnit.SECONDS)
              .thenApply(_ -> joined(state, new TreeMap<>(bodies)));
        });
  }

  private static ApiRequest request(ApiRequest plain, StackRead read, String stack) {
    var query = new TreeMap<String, String>();
    read.label(stack)
        .map(label -> Value.noFields().with("label", Value.ofTexts(List.of(label))))
        .ifPresent(filters -> query.put("filters", JsonText.write(filters)));
    if (read == StackRead.VOLUMES_WITH_FILES) {
      query.put("files", "1");
    }
    return plain.with("GET", read.path(stack), "").withQuery(query);
  }

  /// Empty for a refusal and for a list that is too long. The client then asks by itself.
  private static Optional<String> text(ApiResponse response) {
    if (response.body() instanceof ApiResponse.Body.Lines(var lines)) {
      lines.close();
      return Optional.empty();
    }
    return response.status() == 200 ? Optional.of(response.text()) : Optional.empty();
  }

  private static ApiResponse joined(ApiResponse state, SortedMap<String, String> reads) {
    var whole = ModelJson.read(StackState.class, state.text()).withReads(reads);
    return state.withBody(ApiResponse.json(200, whole).body());
  }
}
