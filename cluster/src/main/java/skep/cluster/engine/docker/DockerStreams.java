package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.core.DockerClientConfig;
import io.avaje.json.JsonException;
import io.avaje.jsonb.Jsonb;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import skep.client.HttpReader;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.core.orchestrator.EarlyChecks;
import skep.model.SocketAccess;
import skep.text.Failures;

/// Logs, commands and usage of one engine's containers. Calls block on virtual threads.
///
/// @param config the engine's address, for requests that docker-java does not support
record DockerStreams(
    DockerClient client,
    DockerClientConfig config,
    String clusterId,
    ExecutorService threads,
    FreezeGate freezes)
    implements TaskStreams {
  @Override
  public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
    return async(() -> follow(containerOf(taskId), request));
  }

  private EngineFeed<LogPiece> follow(String containerId, LogRequest request) {
    var log = new DockerLogFeed(new EngineHttp(config, Optional.empty()), containerId, request);
    var feed = log.feed();
    threads.execute(() -> {
      try {
        log.copy();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        feed.fail(EngineException.unreachable("interrupted"));
      } catch (IOException | RuntimeException lost) { // docker-java's have no other type
        feed.fail(
            lost instanceof RuntimeException failure
                ? DockerErrors.of(client, failure)
                : EngineException.unreachable(Failures.message(lost)));
      }
    });
    return feed;
  }

  @Override
  public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
    return async(() -> made(containerOf(taskId), request));
  }

  ExecProcess made(String containerId, ExecRequest request) {
    var command =
        client
            .execCreateCmd(containerId)
            .withCmd(request.command().toArray(String[]::new))
            .withTty(request.isTty())
            .withPrivileged(request.isPrivileged())
            .withAttachStdin(request.hasInput())
            .withAttachStdout(true)
            .withAttachStderr(true);
    if (!request.environment().isEmpty()) {
      command.withEnv(request.environment());
    }
    if (!request.user().isEmpty()) {
      command.withUser(request.user());
    }
    if (!request.directory().isEmpty()) {
      command.withWorkingDir(request.directory());
    }
    return DockerExec.ofCommand(this, containerId, command.exec().getId(), request.isTty());
  }

  @Override
  public CompletableFuture<Void> kill(String taskId, String signal) {
    return async(() -> client.killContainerCmd(containerOf(taskId)).withSignal(signal).exec());
  }

  @Override
  public CompletableFuture<Void> setPaused(String taskId, boolean isPaused) {
    return async(() ->
        isPaused
            ? client.pauseContainerCmd(containerOf(taskId)).exec()
            : client.unpauseContainerCmd(containerOf(taskId)).exec());
  }

  @Override
  public CompletableFuture<Map<String, String>> running() {
    return async(() -> {
      var states = new TreeMap<String, String>();
      for (var container : containersOfSwarm()) {
        var taskId = container.getLabels().getOrDefault(Labels.TASK_ID, "");
        states.put(taskId, "paused".equals(container.getState()) ? "paused" : "running");
      }
      var notHealthy =
          client
              .listContainersCmd()
              .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId))
              .withFilter("health", List.of("starting", "unhealthy"));
      for (var container : notHealthy.exec()) {
        var taskId = container.getLabels().getOrDefault(Labels.TASK_ID, "");
        states.replace(taskId, "running", EarlyChecks.NOT_HEALTHY);
      }
      return states;
    });
  }

  private List<Container> containersOfSwarm() {
    return client.listContainersCmd().withLabelFilter(Map.of(Labels.SWARM_ID, clusterId)).exec();
  }

  @Override
  public CompletableFuture<List<ContainerUsage>> usage() {
    return async(() -> containersOfSwarm().stream().map(this::usageOf).toList())
        .thenCompose(DockerStreams::all);
  }

  @Override
  public CompletableFuture<List<String>> tasksWithEngineSocket() {
    return async(() ->
        containersOfSwarm().stream()
            .filter(container ->
                container.getMounts().stream()
                    .anyMatch(mount -> SocketAccess.isEngines(mount.getSource())))
            .map(container -> container.getLabels().getOrDefault(Labels.TASK_ID, ""))
            .toList());
  }

  private CompletableFuture<Optional<ContainerUsage>> usageOf(Container container) {
    var taskId = container.getLabels().getOrDefault(Labels.TASK_ID, "");
    return CompletableFuture.supplyAsync(
        () -> DockerStats.read(config, container.getId(), taskId), threads);
  }

  private static CompletableFuture<List<ContainerUsage>> all(
      List<CompletableFuture<Optional<ContainerUsage>>> asked) {
    return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          var known = new ArrayList<ContainerUsage>();
          asked.forEach(each -> each.join().ifPresent(known::add));
          return List.copyOf(known);
        });
  }

  String containerOf(String taskId) {
    var labels = Map.of(Labels.SWARM_ID, clusterId, Labels.TASK_ID, taskId);
    return client.listContainersCmd().withShowAll(true).withLabelFilter(labels).exec().stream()
        .map(Container::getId)
        .findFirst()
        .orElseThrow(() -> EngineException.notFound("task " + taskId + " has no container here"));
  }

  private <T> CompletableFuture<T> async(Supplier<T> call) {
    return CompletableFuture.supplyAsync(DockerErrors.typed(client, call), threads);
  }

  /// One reading of a container's counters (`one-shot`). Without that option, Docker takes two
  /// readings a second apart and computes the same difference.
  static final class DockerStats {
    private static final Jsonb JSONB = Jsonb.builder().build();
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private DockerStats() {}

    /// Blocks. Empty when the container has ended or the engine gives no counters.
    static Optional<ContainerUsage> read(
        DockerClientConfig config, String containerId, String taskId) {
      try (var wire = DockerWire.dial(config)) {
        // HTTP/1.0: the response is not chunked, and the connection ends after it.
        var request =
            "GET /containers/%s/stats?stream=false&one-shot=true HTTP/1.0\r\nHost: docker\r\n\r\n"
                .formatted(containerId);
        wire.out().write(request.getBytes(US_ASCII));
        wire.out().flush();
        var response = new HttpReader(wire.in());
        return response.status() == 200
            ? parsed(new String(response.stream().readNBytes(RESPONSE_BYTES_MAX), UTF_8), taskId)
            : Optional.empty();
      } catch (IOException silent) {
        return Optional.empty();
      }
    }

    static Optional<ContainerUsage> parsed(String json, String taskId) {
      try {
        var all = JSONB.type(Object.class).fromJson(json);
        long cpu = number(all, "cpu_stats", "cpu_usage", "total_usage");
        if (cpu == 0) {
          return Optional.empty(); // it has ended
        }
        long received = 0;
        long sent = 0;
        if (field(all, "networks") instanceof Map<?, ?> networks) {
          for (var network : networks.values()) {
            received += number(network, "rx_bytes");
            sent += number(network, "tx_bytes");
          }
        }
        long memory = number(all, "memory_stats", "usage");
        long droppable = number(all, "memory_stats", "stats", "inactive_file");
        return Optional.of(
            new ContainerUsage(
                taskId,
                Instant.parse(String.valueOf(field(all, "read"))),
                cpu,
                Math.max(0, memory - droppable),
                number(all, "memory_stats", "limit"),
                received,
                sent,
                number(all, "pids_stats", "current")));
      } catch (JsonException | IllegalStateException | DateTimeException bad) {
        return Optional.empty();
      }
    }

    private static Object field(Object of, String name) {
      Object found = of instanceof Map<?, ?> fields ? fields.get(name) : null;
      return found == null ? "" : found;
    }

    private static long number(Object of, String... path) {
      var found = of;
      for (var name : path) {
        found = field(found, name);
      }
      return found instanceof Number number ? number.longValue() : 0;
    }
  }
}
