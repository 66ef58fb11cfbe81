package skep.cluster.engine.docker;

import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.transport.DockerHttpClient.Request;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import skep.base.DockerUnit.DockerStopped;

/// Asks whether the Engine answers. `/_ping` takes none of its locks, so a busy Engine does.
///
/// @param period between two pings of an Engine that runs
record EnginePing(DockerClientConfig config, Duration period, Duration timeout) {
  enum PingResult {
    ANSWERS,
    SILENT,
    STOPPED,
    GONE
  }

  EnginePing(DockerClientConfig config) {
    this(config, Duration.ofSeconds(2), Duration.ofSeconds(8));
  }

  /// Blocks for at most the timeout.
  PingResult send() {
    var request = Request.builder().method(Request.Method.GET).path("/_ping").build();
    try (var response = new EngineHttp(config, Optional.of(timeout)).execute(request)) {
      return response.getStatusCode() == 200 ? PingResult.ANSWERS : PingResult.GONE;
    } catch (UncheckedIOException failed) {
      return switch (failed.getCause()) {
        case DockerStopped _ -> PingResult.STOPPED;
        case SocketTimeoutException _ -> PingResult.SILENT;
        case null, default -> PingResult.GONE;
      };
    }
  }
}
