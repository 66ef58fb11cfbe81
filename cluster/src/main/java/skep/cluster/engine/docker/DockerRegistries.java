package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Base64;
import java.util.function.Function;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.EngineRegistries;
import skep.model.Limits;
import skep.protocol.RegistryRequests.RegistryResponse;

/// Asks registries through a Docker Engine, with its proxies and CAs.
record DockerRegistries(EngineDialer dialer) implements EngineRegistries {
  private static final int REASON_MAX = 200;

  @Override
  public RegistryResponse checkLogin(String registryAuth, Duration timeout) {
    var login = new String(Base64.getUrlDecoder().decode(registryAuth), UTF_8);
    return ask(timeout, client -> client.post("/auth", login, "").body());
  }

  @Override
  public RegistryResponse describe(String image, String registryAuth, Duration timeout) {
    var path = ApiPath.of(("distribution/" + image + "/json").split("/", -1)).toString();
    return ask(timeout, client -> client.get(path, registryAuth).body());
  }

  private RegistryResponse ask(Duration timeout, Function<ApiClient, String> request) {
    try {
      return new RegistryResponse(
          200, request.apply(ApiClient.over("", "", dialer::dial).withTimeout(timeout)));
    } catch (ApiException refusal) {
      // The first of several lines says only `errors:`.
      var reason = String.valueOf(refusal.getMessage()).strip().replaceAll("\\s+", " ");
      return new RegistryResponse(refusal.status(), Limits.shortened(reason, REASON_MAX));
    } catch (UnreachableException _) {
      return new RegistryResponse(
          503, "no response from the registry or the leader's Docker Engine");
    }
  }
}
