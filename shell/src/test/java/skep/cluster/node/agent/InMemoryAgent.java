package skep.cluster.node.agent;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.agent.Agent;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.CopyWorker;
import skep.cluster.agent.LogKeeper;
import skep.cluster.agent.MountPreparer;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Route;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.data.files.NodeFiles;
import skep.cluster.engine.Engine;
import skep.cluster.loop.EventLoop;
import skep.cluster.node.agent.AgentRuntime.Means;
import skep.cluster.seal.DataKeys;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.sim.VirtualClock;
import skep.cluster.transfer.Transfers;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.model.VolumeRound;
import skep.protocol.model.Backup;
import skep.protocol.model.CopyJob;

/// The real agent and [NodeServices] of a node, on a simulated loop and without TLS.
public final class InMemoryAgent implements AutoCloseable {
  private final Transfers transfers;
  private final NodeServices services;
  private final Agent agent;

  /// How a node reaches the others.
  public record Links(SwarmApi api, SessionConnector sessions, Transfers.Dialer transfers) {}

  /// @param state empty on a worker
  public InMemoryAgent(
      VirtualClock clock,
      EventLoop loop,
      String clusterId,
      AgentConfig config,
      Links links,
      Means means,
      Path directory,
      DataKeys keys,
      Supplier<Optional<ClusterState>> state) {
    transfers = new Transfers(config.nodeId(), new LeaderCalls(links.api()), links.transfers());
    services =
        new NodeServices(
            clusterId,
            links.api(),
            transfers,
            directory,
            means,
            new NodeFiles.Settings(
                directory.resolve("files"),
                keys,
                config.nodeId(),
                () -> state.get().isPresent(),
                state),
            () ->
                CompletableFuture.completedFuture(
                    backup(state.get().orElseThrow(), config, clock.instant())),
            clock,
            this::agent);
    CopyWorker copies =
        new CopyWorker() {
          @Override
          public CopyAttempt start(CopyJob job) {
            var attempt = services.copies().start(job);
            clock.holdUntil(attempt.outcome());
            return attempt;
          }

          @Override
          public CompletableFuture<List<VolumeRound>> rounds() {
            var rounds = services.copies().rounds();
            clock.holdUntil(rounds);
            return rounds;
          }
        };
    var ports =
        new Agent.Ports(
            clock.holding(Engine.class, means.engine(), "stop"),
            links.sessions(),
            means.ingress(),
            means.overlay(),
            (_, _) -> {},
            clock.holding(MountPreparer.class, services.mounts()),
            copies,
            clock.holding(LogKeeper.class, services.logs()));
    agent =
        new Agent(
            loop, ports, config, clock.random("agent " + config.nodeId()), new AgentListener() {});
  }

  private Agent agent() {
    return agent;
  }

  private static Backup backup(ClusterState state, AgentConfig config, Instant now) {
    var cluster = state.cluster().orElseThrow();
    var chunks =
        StoreCodec.snapshot(state).stream()
            .map(chunk -> new String(chunk, StandardCharsets.UTF_8))
            .toList();
    return new Backup(
        cluster.id(),
        cluster.spec().name(),
        now,
        now,
        true,
        config.hostname(),
        config.epoch(),
        state.revision(),
        Backup.pieces(chunks));
  }

  public void start() {
    services.start();
  }

  public void sayGoodbye() {
    agent.sayGoodbye();
  }

  public Route.NodeHandler fence() {
    return services.fence();
  }

  public Transfers transfers() {
    return transfers;
  }

  /// Answers a call of the leader. Blocks.
  public ApiResponse response(ApiRequest request) {
    return services.response(
        new AgentMessage.Call(
            UUID.randomUUID().toString(),
            request.method(),
            request.path(),
            request.query(),
            request.body()));
  }

  /// Call it after the agent's loop has crashed.
  @Override
  public void close() {
    services.close();
  }
}
