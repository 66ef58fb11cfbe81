package skep.cluster.node;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.SwarmRequests.JoinRequest;
import skep.cluster.agent.Agent;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.CopyWorker;
import skep.cluster.agent.Ingress;
import skep.cluster.agent.LogKeeper;
import skep.cluster.agent.MountPreparer;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.ca.SwarmTls;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.MemoryVolumes;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.join.Joining;
import skep.cluster.overlay.Overlay;
import skep.cluster.stats.node.FrameSender;
import skep.cluster.stats.node.NodeRecorder;
import skep.cluster.stats.node.NodeRecorder.RecorderSources;
import skep.cluster.transport.WebSocketConnector;
import skep.core.overlay.plan.BridgeNetwork;
import skep.ingress.log.DaemonLog;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.Task;

/// Many workers in one process, for `lab/capacity-bench`. Joins, certificates, sessions, agents and
/// recorders are the real ones; containers are entries of a map.
public final class SimulatedAgents {
  private SimulatedAgents() {}

  /// Prints a line when all have joined, and runs until its standard input ends.
  ///
  /// @param words the number of agents, a manager's `host:port`, and the worker token
  public static void main(String[] words) throws IOException {
    DaemonLog.toStandardError();
    DaemonLog.onlyTrouble();
    for (int number = 1; number <= Integer.parseInt(words[0]); number++) {
      start("agent" + number, words[1], words[2]);
    }
    System.out.println("joined");
    System.in.readAllBytes();
    System.exit(0);
  }

  private static void start(String hostname, String manager, String token) throws IOException {
    var request = new JoinRequest("0.0.0.0:2377", "", List.of(manager), token, Optional.empty());
    var joined = Joining.join(request, Addresses.ofThisHost(), hostname);
    var identity = joined.identity();
    var tls = new SwarmTls(identity, _ -> false, InstantSource.system());
    var loop = new ThreadLoop(hostname, _ -> System.exit(1));
    var connector = new WebSocketConnector(tls.mutual(Set.of(NodeRole.MANAGER)), loop);
    var engine = new InstantEngine();
    var agent =
        new Agent(
            loop,
            new Agent.Ports(
                engine,
                connector,
                Ingress.NONE,
                Overlay.SIMULATED,
                (_, _) -> {},
                MountPreparer.NONE,
                CopyWorker.NONE,
                LogKeeper.NONE),
            new AgentConfig(
                identity.nodeId(),
                hostname,
                joined.saved().managersForAgent(),
                joined.epoch(),
                Optional.of(identity.tlsInfo()),
                "",
                Optional.empty(),
                Optional.empty()),
            new Random(),
            new AgentListener() {});
    agent.start();
    var sender =
        new FrameSender(
            new ForwardClient(tls::forManagers),
            joined.saved()::managersForAgent,
            agent::lastManager,
            InstantSource.system(),
            FrameSender.turnOf(identity.nodeId()));
    new NodeRecorder(
            new RecorderSources(agent::takeTally, engine, Optional::empty, Ingress.NONE),
            sender,
            InstantSource.system())
        .start();
  }

  /// Does everything at once.
  private static final class InstantEngine implements Engine, TaskStreams, MemoryVolumes.Host {
    private final Map<String, TaskContainer> containers = new ConcurrentHashMap<>();
    private final Random random = new Random();

    @Override
    public <T> CompletableFuture<T> call(Supplier<T> effect) {
      return CompletableFuture.supplyAsync(effect, Runnable::run);
    }

    private CompletableFuture<Void> run(Runnable effect) {
      return CompletableFuture.runAsync(effect, Runnable::run);
    }

    @Override
    public boolean isInUse(String name) {
      return false;
    }

    @Override
    public CompletableFuture<NodeDescription> describe() {
      return call(
          () ->
              NodeDescription.UNKNOWN
                  .withPlatform(new Platform("x86_64", "linux"))
                  .withResources(new Resources(16_000_000_000L, 64L << 30)));
    }

    @Override
    public CompletableFuture<List<TaskContainer>> containers() {
      return call(() -> List.copyOf(containers.values()));
    }

    @Override
    public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
      return run(() -> {});
    }

    @Override
    public CompletableFuture<TaskContainer> create(Task task, TaskNetworks networks) {
      var bytes = new byte[32];
      random.nextBytes(bytes);
      var id = HexFormat.of().formatHex(bytes);
      return call(() -> containers.computeIfAbsent(id, _ -> TaskContainer.created(id, task.id())));
    }

    @Override
    public CompletableFuture<List<BridgeNetwork>> networks() {
      return call(List::of);
    }

    @Override
    public CompletableFuture<Void> createNetwork(BridgeNetwork network) {
      return run(() -> {});
    }

    @Override
    public CompletableFuture<Void> removeNetwork(BridgeNetwork network) {
      return run(() -> {});
    }

    @Override
    public CompletableFuture<Void> start(String containerId) {
      return enter(containerId, Phase.RUNNING, 4711);
    }

    @Override
    public CompletableFuture<Void> stop(String containerId, Duration grace) {
      return enter(containerId, Phase.EXITED, 0);
    }

    private CompletableFuture<Void> enter(String containerId, Phase phase, int pid) {
      return run(
          () ->
              containers.computeIfPresent(
                  containerId,
                  (id, old) ->
                      TaskContainer.created(id, old.taskId())
                          .withPhase(phase)
                          .withPid(pid)
                          .withChangedAt(Instant.now())));
    }

    @Override
    public CompletableFuture<Void> rename(String containerId, Optional<String> name) {
      return run(() -> containers.computeIfPresent(containerId, (_, old) -> old.withName(name)));
    }

    @Override
    public CompletableFuture<Void> remove(String containerId) {
      return run(() -> containers.remove(containerId));
    }

    @Override
    public CompletableFuture<TaskContainer> inspect(String containerId) {
      return call(
          () ->
              Optional.ofNullable(containers.get(containerId))
                  .orElseThrow(
                      () -> new EngineException(EngineException.Kind.NOT_FOUND, containerId)));
    }

    @Override
    public AutoCloseable watch(EngineListener listener) {
      listener.reachable(true);
      return () -> {};
    }

    @Override
    public TaskStreams streams() {
      return this;
    }

    @Override
    public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
      return TaskStreams.NONE.logs(taskId, request);
    }

    @Override
    public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
      return TaskStreams.NONE.exec(taskId, request);
    }

    /// Random numbers, which compress as badly as real ones.
    @Override
    public CompletableFuture<List<ContainerUsage>> usage() {
      return call(() -> containers.values().stream().map(this::usage).toList());
    }

    private ContainerUsage usage(TaskContainer container) {
      long cpuNanos = System.nanoTime() / 10 + random.nextLong(1_000_000_000);
      return new ContainerUsage(
          container.taskId(), Instant.now(), cpuNanos, random.nextLong(1 << 16) << 12, 0, 0, 0, 1);
    }

    @Override
    public EngineVolumes volumes() {
      return new MemoryVolumes(this, new TreeMap<>());
    }
  }
}
