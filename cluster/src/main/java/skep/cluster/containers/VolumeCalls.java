package skep.cluster.containers;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import skep.cluster.api.ApiResponse;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.session.AgentMessage;

/// Handler of a manager's requests about this node's volumes. Any thread may call it.
public final class VolumeCalls {
  private static final int REMOVE_SECONDS = 2;

  private final EngineVolumes volumes;
  private final Supplier<CompletableFuture<?>> report;

  /// Running removals, by volume name.
  private final Map<String, CompletableFuture<Boolean>> removals = new ConcurrentHashMap<>();

  /// @param report sends the node's volumes to the leader
  public VolumeCalls(EngineVolumes volumes, Supplier<CompletableFuture<?>> report) {
    this.volumes = volumes;
    this.report = report;
  }

  /// The usage of the volume `name`, or of all volumes.
  ApiResponse usage(AgentMessage.Call call) throws InterruptedException {
    var name = call.query().getOrDefault("name", "");
    return ApiResponse.json(
        200, ContainerCalls.await(volumes.usage(each -> name.isEmpty() || each.equals(name))));
  }

  ApiResponse imageVolumes() throws InterruptedException {
    return ApiResponse.json(200, ContainerCalls.await(volumes.imageVolumes()));
  }

  /// Status 202 means that files are still being deleted; the same request then waits again.
  ApiResponse remove(AgentMessage.Call call) throws InterruptedException {
    removals.values().removeIf(CompletableFuture::isDone);
    var removal =
        removals.computeIfAbsent(
            call.query().getOrDefault("name", ""),
            name -> volumes.remove(name).thenCompose(_ -> report.get().handle((_, _) -> true)));
    boolean isDone =
        ContainerCalls.await(
            removal.copy().completeOnTimeout(false, REMOVE_SECONDS, TimeUnit.SECONDS));
    return ApiResponse.json(isDone ? 200 : 202, Map.of());
  }
}
