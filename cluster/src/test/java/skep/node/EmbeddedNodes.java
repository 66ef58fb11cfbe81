package skep.node;

import java.nio.file.Path;
import java.util.Optional;
import skep.agent.Ingress;
import skep.client.SwarmRequests.InitRequest;
import skep.engine.embedded.EmbeddedEngine;
import skep.node.state.NodeSettings;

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
