package skep.cluster.api.local;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.server.SwarmApi;
import skep.model.ModelJson;
import skep.protocol.RegistryRequests;
import skep.protocol.RegistryRequests.RegistryResponse;

/// Asks a registry through the leader, so the swarm's login never reaches this node. Blocks.
record StoredLogins(SwarmApi swarm) {
  /// The response to Docker's `GET /distribution/NAME/json`; empty if the swarm has no login for
  /// the image, or the leader cannot be asked.
  Optional<ApiResponse> distribution(String image, Duration timeout) {
    var query =
        new TreeMap<>(Map.of("image", image, "timeoutMs", Long.toString(timeout.toMillis())));
    return Optional.of(
            swarm.handle(NodeRequests.get(RegistryRequests.DISTRIBUTION_PATH, query)).join())
        .filter(response -> response.status() == 200)
        .map(response -> ModelJson.read(RegistryResponse.class, response.text()))
        .map(response ->
            response.status() == 200
                ? ApiResponse.rawJson(200, response.text())
                : ApiResponse.error(response.status(), response.text()));
  }
}
