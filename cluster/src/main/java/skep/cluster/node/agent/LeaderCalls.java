package skep.cluster.node.agent;

import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.delivery.NodeImages.ImageLeader;
import skep.cluster.transfer.Transfers;
import skep.core.requests.ControlException.Kind;
import skep.model.ModelJson;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.ImageSources;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.model.ImageSync.ImageOrders;
import skep.protocol.model.ImageSync.ImageReport;

/// This node's own requests to the leader. They block, and throw {@link ApiException}.
record LeaderCalls(SwarmApi api) implements Transfers.Grants, ImageLeader {
  private static final int GRANT_TRIES = 5;
  private static final Duration GRANT_PAUSE = Duration.ofMillis(200);

  @Override
  public TransferGrant ask(TransferRequest request) {
    return retried(
        GRANT_PAUSE,
        () -> call("POST", TransferGrant.PATH, ModelJson.write(request), TransferGrant.class));
  }

  @Override
  public TransferGrant ask(TransferRequest request, String key) {
    var asked = NodeRequests.post(TransferGrant.PATH, new TreeMap<>(), ModelJson.write(request));
    return retried(
        GRANT_PAUSE, () -> call(asked.withHeader(ApiRequest.KEY, key), TransferGrant.class));
  }

  /// A busy or restarting manager may not accept a connection in time. The request was not sent
  /// then, so it can be repeated.
  ///
  /// @param pause before the second try; it grows with each further one
  static <T> T retried(Duration pause, Supplier<T> call) {
    for (int tries = 1; ; tries++) {
      try {
        return call.get();
      } catch (ApiException e) {
        if (tries == GRANT_TRIES || !e.kind().equals(Optional.of(Kind.NO_MANAGER.name()))) {
          throw e;
        }
        try {
          Thread.sleep(pause.multipliedBy(tries));
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          throw e;
        }
      }
    }
  }

  @Override
  public ImageOrders report(ImageReport report) {
    return call("POST", PushedImages.REPORT_PATH, ModelJson.write(report), ImageOrders.class);
  }

  @Override
  public ImageSources sources(String imageId) {
    return call("GET", PushedImages.SOURCES_PATH + "/" + imageId, "", ImageSources.class);
  }

  private <T> T call(String method, String path, String body, Class<T> type) {
    return call(
        new ApiRequest(method, path, new TreeMap<>(), new TreeMap<>(), body, new Origin.Local()),
        type);
  }

  private <T> T call(ApiRequest request, Class<T> type) {
    var response = api.handle(request).join();
    if (response.status() == 200) {
      return ModelJson.read(type, response.text());
    }
    throw failure(ApiException.of(response.status(), response.text()));
  }

  /// People read this message as the error of a copy or a task, so it loses Docker's RPC prefix.
  static ApiException failure(ApiException refusal) {
    return new ApiException(
        refusal.status(),
        ApiException.reason(refusal),
        refusal.kind().orElse(""),
        refusal.hint().orElse(""));
  }
}
