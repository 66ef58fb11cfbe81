package skep.cluster.engine;

import java.time.Duration;
import skep.protocol.RegistryRequests.RegistryResponse;

/// Questions that an engine asks registries. Calls block and never fail.
///
/// `registryAuth` is Docker's `X-Registry-Auth` document.
public interface EngineRegistries {
  RegistryResponse checkLogin(String registryAuth, Duration timeout);

  /// Docker's `GET /distribution/NAME/json`.
  RegistryResponse describe(String image, String registryAuth, Duration timeout);
}
