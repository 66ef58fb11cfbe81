package skep.cluster.api.http;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.local.NodeApi;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.engine.EngineDialer;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;

/// A leader's API on a real unix socket.
final class ApiOnSocket implements AutoCloseable {
  final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  final FakeNode node = new FakeNode();
  final Path socket;
  final UnixApiServer server;

  ApiOnSocket(Path directory) throws IOException {
    this(directory, EngineDialer.NONE);
  }

  ApiOnSocket(Path directory, EngineDialer engine) throws IOException {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
    socket = directory.resolve("skep.sock");
    server = new UnixApiServer(socket, Optional.empty(), nodeApi(node, engine));
  }

  static NodeApi nodeApi(FakeNode node, EngineDialer engine) {
    return new NodeApi(api(node), engine, Thread::startVirtualThread, CommandHandler.NONE);
  }

  static SwarmApi api(FakeNode node) {
    return new SwarmApi(
        node,
        (_, _, _) ->
            CompletableFuture.failedFuture(new ControlException(Kind.NO_MANAGER, "none here")),
        InstantSource.system(),
        Thread::startVirtualThread,
        "0.1",
        LoginAccount.NONE);
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
