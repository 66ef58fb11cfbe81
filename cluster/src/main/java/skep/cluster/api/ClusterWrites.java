package skep.cluster.api;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import skep.cluster.api.view.DryRunView;
import skep.core.requests.ControlRequest;
import skep.model.ClusterObject.ObjectKind;

/// Changes of the swarm, on the leader: submits requests to the leader loop, or previews them.
public record ClusterWrites(ManagerAccess manager) {

  /// Shorter than a client's time limit. A leader without a quorum notices within a second.
  public static final Duration TIMEOUT = RequestLimits.WRITE;

  public CompletableFuture<ApiResponse> remove(ObjectKind<?> kind, Call call) {
    return submit(call, new ControlRequest.Remove(kind, call.id()), _ -> ApiResponse.empty(200));
  }

  /// @param done makes the response from the id of the created object
  public CompletableFuture<ApiResponse> submit(
      Call call, ControlRequest request, Function<String, ApiResponse> done) {
    return submit(call, request, List.of(), done);
  }

  /// @param warnings for a dry run
  public CompletableFuture<ApiResponse> submit(
      Call call,
      ControlRequest request,
      List<String> warnings,
      Function<String, ApiResponse> done) {
    var response =
        call.flag("dryRun")
            ? manager
                .preview(call, request)
                .thenApply(preview -> ApiResponse.json(200, DryRunView.of(preview, warnings)))
            : manager.submit(call, request).thenApply(done);
    return limited(response);
  }

  public static <T> CompletableFuture<T> limited(CompletableFuture<T> response) {
    return response.copy().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
