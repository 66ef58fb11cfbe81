package skep.node.agent;

import java.util.TreeMap;
import skep.api.ApiRequest;
import skep.api.ApiRequest.Origin;
import skep.api.server.SwarmApi;
import skep.client.ApiException;
import skep.client.PushedImages;
import skep.client.PushedImages.ImageSources;
import skep.client.TransferGrant;
import skep.client.TransferRequest;
import skep.delivery.NodeImages.ImageLeader;
import skep.model.ImageSync.ImageOrders;
import skep.model.ImageSync.ImageReport;
import skep.model.ModelJson;
import skep.transfer.Transfers;

/// This node's own requests to the leader. They block, and throw {@link ApiException}.
record LeaderCalls(SwarmApi api) implements Transfers.Grants, ImageLeader {

  @Override
  public TransferGrant ask(TransferRequest request) {
    return call("POST", TransferGrant.PATH, ModelJson.write(request), TransferGrant.class);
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
    var request =
        new ApiRequest(method, path, new TreeMap<>(), new TreeMap<>(), body, new Origin.Local());
    var response = api.handle(request).join();
    if (response.status() == 200) {
      return ModelJson.read(type, response.text());
    }
    var refusal = ApiException.of(response.status(), response.text());
    throw refusal.status() == 404 && refusal.kind().isEmpty()
        ? new ApiException(501, "this needs a newer version of skep on the managers", "", "")
        : refusal;
  }
}
