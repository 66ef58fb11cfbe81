package skep.cluster.engine.docker;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import java.net.URI;

/// Connects tests to an engine other than that of the environment.
final class DockerEngines {
  private DockerEngines() {}

  /// @param socket `unix:///path` or `tcp://host:port`
  static DockerEngine at(URI socket, String clusterId) {
    var config =
        DefaultDockerClientConfig.createDefaultConfigBuilder().withDockerHost(socket.toString());
    return new DockerEngine(clusterId, config.build(), false);
  }
}
