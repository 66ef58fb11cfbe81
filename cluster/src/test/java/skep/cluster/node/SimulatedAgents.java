package skep.cluster.node;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import skep.cluster.agent.Agent;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.Ingress;
import skep.cluster.agent.NoServices;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.ca.SwarmTls;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Gate;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.embedded.ServerlessEngine;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.join.Joining;
import skep.cluster.overlay.Overlay;
import skep.cluster.stats.node.FrameSender;
import skep.cluster.stats.node.NodeRecorder;
import skep.cluster.stats.node.NodeRecorder.RecorderSources;
import skep.cluster.transport.WebSocketConnector;
import skep.ingress.log.DaemonLog;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription.Resources;
import skep.protocol.SwarmRequests.JoinRequest;

/// Many workers in one process, for `lab/capacity-bench`. Joins, certificates, sessions, agents and
/// recorders are the real ones; the engine is the embedded one, without a server for each task.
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
    var request =
        new JoinRequest("0.0.0.0:2377", "", List.of(manager), token, Optional.empty(), "");
    var joined = Joining.join(request, Addresses.ofThisHost(), hostname, true);
    var identity = joined.identity();
    var tls = new SwarmTls(identity, _ -> false, InstantSource.system());
    var loop = new ThreadLoop(hostname, _ -> System.exit(1));
    var connector = new WebSocketConnector(tls.mutual(Set.of(NodeRole.MANAGER)), loop);
    var engine = engine(hostname);
    var agent =
        new Agent(
            loop,
            new Agent.Ports(
                engine,
                connector,
                Ingress.NONE,
                Overlay.SIMULATED,
                (_, _) -> {},
                NoServices.MOUNTS,
                NoServices.COPIES,
                NoServices.LOGS),
            new AgentConfig(
                identity.nodeId(),
                hostname,
                joined.saved().managersForAgent(),
                joined.epoch(),
                Optional.of(identity.tlsInfo()),
                "",
                Optional.empty(),
                Optional.empty(),
                Optional.empty()),
            new SplittableRandom(hostname.hashCode()),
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

  /// The embedded engine of a large host, without servers.
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  private static Engine engine(String hostname) {
    var embedded =
        new ServerlessEngine(hostname, new TreeMap<>(), InstantSource.system(), Runnable::run);
    var large = new Resources(16_000_000_000L, 64L << 30);
    var random = new Random(hostname.hashCode());
    var streams =
        Gate.before(
            TaskStreams.class,
            embedded.streams(),
            "usage",
            _ ->
                embedded
                    .streams()
                    .usage()
                    .thenApply(all -> all.stream().map(each -> noisy(each, random)).toList()));
    return Gate.before(
        Engine.class,
        embedded,
        call ->
            switch (call.name()) {
              case "describe" -> embedded.describe().thenApply(node -> node.withResources(large));
              case "streams" -> streams;
              default -> call.pass();
            });
  }

  /// Random numbers, which compress as badly as real ones.
  private static ContainerUsage noisy(ContainerUsage idle, Random random) {
    long cpuNanos = System.nanoTime() / 10 + random.nextLong(1_000_000_000);
    return new ContainerUsage(
        idle.taskId(), Instant.now(), cpuNanos, random.nextLong(1 << 16) << 12, 0, 0, 0, 1);
  }
}
