package skep.shell;

import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.common.Api;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.context.DaemonApi;

/// A real daemon for commands under test. A stream is read whole, unless it follows a rollout or a
/// log.
///
/// @param beforeWrite hears of each request that may change something: `POST /path?query`
public record ClientApi(
    ApiClient client, Consumer<String> beforeWrite, UnaryOperator<String> afterRead)
    implements Api {
  public ClientApi(ApiClient client, Consumer<String> beforeWrite) {
    this(client, beforeWrite, response -> response);
  }

  public ClientApi(ApiClient client) {
    this(client, _ -> {});
  }

  @Override
  public String get(ApiPath path) {
    return afterRead.apply(client.get(path.toString()).body());
  }

  @Override
  public String post(ApiPath path, String json) {
    return post(path, json, UUID.randomUUID().toString());
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    beforeWrite.accept("POST " + path);
    return client.post(path.toString(), json, requestId).body();
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    beforeWrite.accept("TRANSFER " + request.kind());
    return TransferStream.open(client, request);
  }

  @Override
  public String delete(ApiPath path) {
    return delete(path, UUID.randomUUID().toString());
  }

  @Override
  public String delete(ApiPath path, String requestId) {
    beforeWrite.accept("DELETE " + path);
    return client.delete(path.toString(), requestId).body();
  }

  @Override
  public Api.LineFeed stream(ApiPath path) {
    if (path.toString().matches("/skep/progress.*|.*follow=1.*")) {
      return new DaemonApi(client, _ -> {}).stream(path);
    }
    return new FakeApi()
        .on("GET /lines", get(path).replaceAll("(?m)^\n", "")).stream(ApiPath.of("lines"));
  }

  @Override
  public boolean isLocal() {
    return true;
  }
}
