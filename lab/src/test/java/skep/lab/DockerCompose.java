package skep.lab;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// The real Docker Compose, with which tests compare skep.
final class DockerCompose {
  private DockerCompose() {}

  /// Makes this machine's program the host's `docker compose`. Skips the test if there is none.
  static void installOn(Host host) throws IOException {
    host.install(program(), "/usr/local/lib/docker/cli-plugins/docker-compose");
  }

  /// Makes it the `docker compose` of the operator who has this home.
  static void installFor(Path home) throws IOException {
    var plugins = Files.createDirectories(home.resolve(".docker/cli-plugins"));
    Files.createSymbolicLink(plugins.resolve("docker-compose"), program());
  }

  /// This machine's program. Skips the test if there is none.
  static Path program() throws IOException {
    var program =
        Stream.of(System.getenv("PATH").split(":", -1))
            .map(directory -> Path.of(directory, "docker-compose"))
            .filter(Files::isExecutable)
            .findFirst()
            .orElseGet(() -> abort("docker-compose is not in the path"));
    return program.toRealPath();
  }
}
