package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import skep.cluster.api.Admission;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.RootCa;
import skep.cluster.ca.SignedText;
import skep.cluster.ca.SwarmTls;
import skep.cluster.session.AgentMessage;
import skep.cluster.sim.SimScheduler;
import skep.cluster.transport.WebSocketSessions;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// A manager's swarm port on loopback with real certificates, and the contexts others dial it with.
final class NodePair implements AutoCloseable {
  static final SecureRandom RANDOM = new SecureRandom("any".getBytes(UTF_8));
  static final InstantSource CLOCK = InstantSource.system();

  final Instant now = Instant.now();
  final RootCa ca = RootCa.create("c1", now, RANDOM);
  final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  final FakeNode node = new FakeNode();
  final Set<String> removed = ConcurrentHashMap.newKeySet();

  /// What nodes were asked: every node has a session.
  final BlockingQueue<AgentMessage.Call> asked = new LinkedBlockingQueue<>();

  final ReverseCalls reverseCalls =
      new ReverseCalls((_, call) -> CompletableFuture.completedFuture(asked.add(call)));
  final NodeServer.Routes routes;
  final NodeServer server;

  /// For tests without sessions, whose loop never runs.
  NodePair() throws Exception {
    this(new WebSocketSessions(new SimScheduler(1).process("n1"), new IgnoredSessions()));
  }

  NodePair(WebSocketSessions sessions) throws Exception {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
    var tls = new SwarmTls(identity(ca, "n1", NodeRole.MANAGER), _ -> false, CLOCK);
    routes =
        new NodeServer.Routes(
            new FakeAdmission(),
            ApiOnSocket.api(node),
            _ -> CompletableFuture.failedFuture(ControlException.noLeader()),
            reverseCalls,
            sessions::configure,
            this::roleOf);
    server = new NodeServer("127.0.0.1", 0, tls.welcoming(EnumSet.allOf(NodeRole.class)), routes);
  }

  private Optional<NodeRole> roleOf(String id) {
    return Optional.of(id.startsWith("n") ? NodeRole.MANAGER : NodeRole.WORKER)
        .filter(_ -> !removed.contains(id));
  }

  int port() {
    return server.connector.getLocalPort();
  }

  String address() {
    return "127.0.0.1:" + port();
  }

  /// What the worker `id` dials managers with.
  SSLContext worker(String id) throws CaException {
    return workerTls(id).forManagers();
  }

  SwarmTls workerTls(String id) throws CaException {
    return new SwarmTls(identity(ca, id, NodeRole.WORKER), _ -> false, CLOCK);
  }

  NodeIdentity identity(RootCa from, String id, NodeRole role) throws CaException {
    var key = NodeKey.generate(RANDOM);
    var certificate =
        from.sign(
            key.csrPem(RANDOM), new PeerIdentity(id, role, "c1"), Duration.ofDays(1), now, RANDOM);
    return NodeIdentity.of(key, certificate);
  }

  @Override
  public void close() {
    server.close();
  }

  /// Admits every node that sends the token `good`.
  private final class FakeAdmission implements Admission {
    @Override
    public String rootPem() {
      return "the root";
    }

    @Override
    public Standing standing(String nodeId) {
      return new Standing(Instant.EPOCH, nodeId.equals("removed"), Optional.empty());
    }

    @Override
    public CompletableFuture<Epoch> greeted(SignedText greeting) {
      return CompletableFuture.completedFuture(Epoch.FIRST);
    }

    @Override
    public CompletableFuture<JoinResponse> join(JoinAsk ask, String client) {
      if (!ask.token().equals("good")) {
        throw ControlException.rpc(
            Kind.INVALID, "A valid join token is necessary to join this cluster");
      }
      return answer("new");
    }

    @Override
    public CompletableFuture<JoinResponse> renew(String nodeId, RenewAsk ask) {
      return answer(nodeId);
    }

    private CompletableFuture<JoinResponse> answer(String nodeId) {
      return CompletableFuture.completedFuture(
          new JoinResponse(
              nodeId,
              NodeRole.WORKER,
              "chain",
              "roots",
              List.of(address()),
              "",
              List.of(),
              new TreeMap<>(),
              Epoch.FIRST));
    }
  }
}
