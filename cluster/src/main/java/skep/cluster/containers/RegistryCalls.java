package skep.cluster.containers;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import skep.cluster.api.ApiResponse;
import skep.cluster.engine.EngineRegistries;
import skep.core.images.RegistryLogins;
import skep.model.ModelJson;
import skep.model.TaskSpec;
import skep.protocol.RegistryRequests.RegistryCall;
import skep.protocol.RegistryRequests.RegistryResponse;

/// Handler of the leader's calls that come with a registry login. Blocks; thread-safe.
public final class RegistryCalls {
  private static final Duration PULL_WAIT = Duration.ofMinutes(1);

  private final Optional<EngineRegistries> registries;

  /// Logins for pulls that are about to be asked for, by image.
  private final Map<String, String> logins = new ConcurrentHashMap<>();

  public RegistryCalls(Optional<EngineRegistries> registries) {
    this.registries = registries;
  }

  public ApiResponse respond(String body) {
    var call = ModelJson.read(RegistryCall.class, body);
    var timeout = Duration.ofMillis(call.timeoutMs());
    var response =
        registries.map(engine ->
            switch (call.action()) {
              case CHECK -> engine.checkLogin(call.registryAuth(), timeout);
              case DESCRIBE -> engine.describe(call.image(), call.registryAuth(), timeout);
              case PULL -> keep(call);
            });
    return ApiResponse.json(
        200, response.orElse(new RegistryResponse(501, "the node has no Docker Engine")));
  }

  private RegistryResponse keep(RegistryCall call) {
    logins.put(call.image(), call.registryAuth());
    CompletableFuture.delayedExecutor(PULL_WAIT.toSeconds(), TimeUnit.SECONDS)
        .execute(() -> logins.remove(call.image(), call.registryAuth()));
    return new RegistryResponse(200, "{}");
  }

  /// The spec of a pull without a task, with the login that the leader has sent for it.
  public TaskSpec withLogin(TaskSpec spec) {
    return Optional.ofNullable(logins.get(spec.containerSpec().image()))
        .map(login -> RegistryLogins.withLogin(spec, login))
        .orElse(spec);
  }
}
