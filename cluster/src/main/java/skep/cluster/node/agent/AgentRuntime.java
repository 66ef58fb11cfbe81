package skep.cluster.node.agent;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.base.BootId;
import skep.client.DaemonDialer;
import skep.cluster.agent.Agent;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.Ingress;
import skep.cluster.api.Route;
import skep.cluster.api.VolumeGeneration;
import skep.cluster.api.http.ReverseCallClient;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.ca.SwarmTls;
import skep.cluster.data.files.NodeFiles;
import skep.cluster.engine.Engine;
import skep.cluster.engine.EngineDialer;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.state.SavedNode;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage;
import skep.cluster.stats.node.FrameSender;
import skep.cluster.stats.node.NodeRecorder;
import skep.cluster.stats.node.NodeRecorder.RecorderSources;
import skep.cluster.transfer.Transfers;
import skep.cluster.transport.WebSocketConnector;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription.TlsInfo;
import skep.protocol.model.Backup;
import skep.protocol.model.Epoch;

/// A running agent with its loop, its sessions and its engine.
public final class AgentRuntime implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(AgentRuntime.class.getName());
  private static final int LEAVE_SECONDS = 35;

  private final ThreadLoop loop;
  private final WebSocketConnector connector;
  private final Means means;
  private final RefusedNode dialer;
  private final Agent agent;
  private final UnaryOperator<String> dialled;
  private final ReverseCallClient reverseCalls;

  /// The session of the last call. Only the agent's loop uses it.
  private long sessionOfCalls;

  private final Transfers transfers;
  private final NodeServices services;
  private final NodeRecorder recorder;

  /// Tools of the agent on its node; closed with it, if it can be.
  public record Means(
      Engine engine,
      EngineDialer dialer,
      Ingress ingress,
      Overlay overlay,
      Optional<DaemonDialer> copier)
      implements AutoCloseable {
    @Override
    public void close() {
      close(ingress);
      close(overlay);
      close(engine);
    }

    private static void close(Object means) {
      if (means instanceof AutoCloseable closeable) {
        try {
          closeable.close();
        } catch (Exception e) { // what AutoCloseable declares; nothing is left to do about it
          LOG.log(Level.DEBUG, () -> "closing " + means, e);
        }
      }
    }
  }

  /// Which version of skep runs on which host.
  public record NodeProgram(String hostname, String version) {}

  /// @param dialled where to dial the manager with a given address
  /// @param managers their current addresses
  /// @param epoch newest epoch of the swarm that this node has seen
  /// @param listener hears what managers say, on the agent's loop
  /// @param onFailure called when a bug has stopped a loop; then call `close`
  public AgentRuntime(
      SwarmTls tls,
      SwarmApi api,
      Path stateDirectory,
      Means means,
      NodeFiles.Settings fileSettings,
      Supplier<CompletableFuture<Backup>> swarmState,
      NodeProgram program,
      SavedNode saved,
      UnaryOperator<String> dialled,
      Supplier<List<String>> managers,
      Epoch epoch,
      AgentListener listener,
      Consumer<Throwable> onFailure) {
    this.loop = new ThreadLoop("skep-agent", onFailure);
    this.means = means;
    this.dialled = dialled;
    means.ingress().onFailure(onFailure);
    means.overlay().onFailure(onFailure);
    int swarmPort = HostPort.parse(saved.listen(), Addresses.SWARM_PORT).port();
    means
        .ingress()
        .managerPorts(
            swarmPort,
            Addresses.raftPort(swarmPort),
            () -> tls.identity().role() == NodeRole.MANAGER);
    this.transfers = NodeTransfers.create(tls, api, dialled);
    this.services =
        new NodeServices(
            tls.identity().clusterId(),
            api,
            transfers,
            stateDirectory,
            means,
            fileSettings,
            swarmState,
            InstantSource.system(),
            this::agent);
    this.reverseCalls = new ReverseCallClient(tls::forManagers);
    this.connector = new WebSocketConnector(tls.mutual(Set.of(NodeRole.MANAGER)), loop);
    this.dialer =
        new RefusedNode(
            connector,
            tls,
            InstantSource.system(),
            its -> agent().removedIn(its, () -> leave(listener::removedFromSwarm)));
    var identity = tls.identity();
    this.agent =
        new Agent(
            loop,
            new Agent.Ports(
                means.engine(),
                (address, handler) -> dialer.connect(dialled.apply(address), handler),
                means.ingress(),
                means.overlay(),
                this::answer,
                services.mounts(),
                services.copies(),
                services.logs()),
            new AgentConfig(
                identity.nodeId(),
                program.hostname(),
                saved.managersForAgent(),
                epoch,
                Optional.of(identity.tlsInfo()),
                saved.dataPath(),
                Optional.of(Runtime.getRuntime().maxMemory()),
                Optional.of(program.version()),
                BootId.ofThisHost()),
            new Random(new SecureRandom().nextLong()),
            listener);
    this.recorder =
        new NodeRecorder(
            new RecorderSources(
                agent::takeTally,
                means.engine(),
                SimulatedLoad.ofHost(means.engine()),
                means.ingress()),
            new FrameSender(
                (to, request, limit) -> api.peers().call(dialled.apply(to), request, limit),
                managers,
                agent::lastManager,
                InstantSource.system(),
                FrameSender.turnOf(identity.nodeId())),
            InstantSource.system());
  }

  private Agent agent() {
    return agent;
  }

  public void start() {
    services.start();
    if (!"off".equals(System.getenv("SKEP_STATS"))) {
      recorder.start();
    }
  }

  private void leave(Runnable onLeft) {
    agent.leave(() ->
        Thread.startVirtualThread(() -> {
          services.clear();
          onLeft.run();
        }));
  }

  private void answer(String address, AgentMessage.Call call) {
    if (sessionOfCalls != agent.sessionNumber()) {
      sessionOfCalls = agent.sessionNumber();
      reverseCalls.reconnect();
    }
    Thread.ofVirtual()
        .name("skep-answer")
        .start(
            () -> reverseCalls.answer(dialled.apply(address), call.id(), services.response(call)));
  }

  public Transfers transfers() {
    return transfers;
  }

  public Route.NodeHandler fence() {
    return services.fence();
  }

  public Overlay overlay() {
    return means.overlay();
  }

  /// The highest generation of each volume, in the engine or in a copy such as a standby copy.
  public CompletableFuture<List<VolumeGeneration>> generations() {
    return means
        .engine()
        .volumes()
        .list()
        .thenCombine(services.copies().rounds(), VolumeGeneration::of);
  }

  /// Why there is no session, for the operator; empty: nothing is known to be wrong.
  public String trouble() {
    var reason = dialer.reason();
    return reason.isEmpty()
        ? agent.refusal().map(AgentMessage.HostRefused::reason).orElse("")
        : reason;
  }

  /// Seals project files, web certificates and the tunnel's key with the current data key. Blocks.
  public void reseal() throws IOException {
    services.reseal();
    means.ingress().reseal();
    means.overlay().reseal();
  }

  /// Why background jobs fail, for the operator.
  public List<String> failingJobs() {
    return services.failingJobs();
  }

  public boolean hasFailed() {
    return loop.hasFailed() || means.ingress().hasFailed() || means.overlay().hasFailed();
  }

  /// Tells the swarm that this node's manager is outdated.
  public void managerOutdated() {
    agent.managerOutdated();
  }

  /// Tells the swarm of the node's new certificate.
  public void certified(TlsInfo info) {
    agent.certified(info);
  }

  /// Whether the leader has refused this host as a copy of another.
  public boolean isCopy() {
    return agent.refusal().filter(AgentMessage.HostRefused::isCopy).isPresent();
  }

  public void sayGoodbye() {
    agent.sayGoodbye();
  }

  /// Removes the swarm's containers, for a node that leaves; waits for that, up to 35 s.
  public void leave() throws InterruptedException {
    var gone = new CountDownLatch(1);
    leave(gone::countDown);
    if (!gone.await(LEAVE_SECONDS, TimeUnit.SECONDS)) {
      LOG.log(Level.WARNING, "containers of the swarm are left on this host");
    }
  }

  /// Leaves the containers running.
  @Override
  public void close() {
    recorder.close();
    agent.stop();
    services.close();
    reverseCalls.close();
    loop.close();
    connector.close();
    means.close();
  }
}
