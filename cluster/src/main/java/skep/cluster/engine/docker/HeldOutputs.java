package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.core.DockerClientConfig;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.docker.DockerExec.ExecConnection;
import skep.model.ContainerSpec;
import skep.protocol.TaskTransfers;
import skep.text.Failures;

/// Connections to the output of containers, opened before their start and kept for `skep run`. The
/// log is no substitute: it replaces bytes that are not UTF-8, and rotates. Thread-safe.
final class HeldOutputs {
  /// A container blocks on output that nobody reads. The client comes when the start has been
  /// reported, which takes long on a busy node.
  private static final long HOLD_SECONDS = DockerEngine.BUSY_TIMEOUT.toSeconds();

  private final DockerClientConfig config;

  /// By container id.
  private final Map<String, ExecConnection> held = new ConcurrentHashMap<>();

  HeldOutputs(DockerClientConfig config) {
    this.config = config;
  }

  /// Runs `start`, attached to the container if its label asks for that.
  void start(InspectContainerResponse created, Runnable start) {
    var labels = created.getConfig().getLabels();
    if (labels == null
        || !ContainerSpec.isAttached(labels)
        || !"created".equals(created.getState().getStatus())) {
      start.run();
      return;
    }
    var id = created.getId();
    ExecConnection connection;
    try {
      connection =
          ExecConnection.attach(
              config,
              id,
              TaskTransfers.WITH_INPUT.equals(labels.get(TaskTransfers.ATTACH_LABEL)),
              Boolean.TRUE.equals(created.getConfig().getTty()));
    } catch (IOException e) {
      throw EngineException.unreachable("cannot attach to the container: " + Failures.message(e));
    }
    take(id).ifPresent(ExecConnection::close);
    held.put(id, connection);
    try {
      start.run();
    } catch (RuntimeException e) {
      release(id, connection);
      throw e;
    }
    CompletableFuture.delayedExecutor(HOLD_SECONDS, TimeUnit.SECONDS)
        .execute(() -> release(id, connection));
  }

  private void release(String containerId, ExecConnection connection) {
    if (held.remove(containerId, connection)) {
      connection.close();
    }
  }

  Optional<ExecConnection> take(String containerId) {
    return Optional.ofNullable(held.remove(containerId));
  }
}
