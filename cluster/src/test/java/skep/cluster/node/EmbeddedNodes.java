package skep.cluster.node;

import java.nio.file.Path;
import java.util.Optional;
import skep.client.SwarmRequests.InitRequest;
import skep.cluster.agent.Ingress;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.state.NodeSettings;

/// Nodes with the embedded engine and no ingress.
final class EmbeddedNodes {
  private EmbeddedNodes() {}

  static NodeSettings settings(Path state, Path socket, String name) {
    return new NodeSettings(
        state, socket, name, _ -> new EmbeddedEngine(name, "test"), _ -> Ingress.NONE, "test");
  }

  static InitRequest init(String address) {
    return new InitRequest(address, address, false, false, Optional.empty(), Optional.empty());
  }
}
