package skep.cluster.node;

import java.nio.file.Path;
import java.util.Collection;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import skep.cluster.agent.Ingress;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.state.NodeSettings;
import skep.core.SampleRecords;
import skep.protocol.SwarmRequests.InitRequest;

/// Nodes with the embedded engine and no ingress.
final class EmbeddedNodes {
  private EmbeddedNodes() {}

  static NodeSettings settings(Path state, Path socket, String name) {
    return new NodeSettings(
        state,
        socket,
        name,
        _ -> new EmbeddedEngine(name, "test", new ConcurrentHashMap<>()),
        _ -> Ingress.NONE,
        "test");
  }

  static InitRequest init(String address) {
    return SampleRecords.initRequest(address);
  }

  /// Closes all at once, because a manager that closes waits 2 s for the other nodes' connections.
  static void closeAll(Collection<Daemon> daemons) throws InterruptedException, ExecutionException {
    var closings =
        daemons.stream()
            .<Callable<Daemon>>map(daemon ->
                () -> {
                  daemon.close();
                  return daemon;
                })
            .toList();
    try (var threads = Executors.newCachedThreadPool()) {
      for (var closed : threads.invokeAll(closings)) {
        closed.get();
      }
    }
  }
}
