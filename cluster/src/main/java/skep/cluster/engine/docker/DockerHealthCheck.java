package skep.cluster.engine.docker;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.HookCommands;
import skep.model.ContainerHooks.Hook;

/// Runs a container's health check as the Engine does: as a command with the container's user,
/// variables and directory. The container's configuration already includes its image's check.
final class DockerHealthCheck {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
  private static final List<String> DEFAULT_SHELL = List.of("/bin/sh", "-c");

  private DockerHealthCheck() {}

  /// Blocks until the check has ended or timed out. The Engine's list of open commands also has its
  /// own checks, and those of an earlier daemon.
  static CheckOutcome run(EngineHttp http, DockerStreams streams, String containerId) {
    var container = DockerUses.inspect(http, containerId);
    var found = container.config().check().filter(check -> check.test().size() > 1);
    if (found.isEmpty() || found.get().startInterval().filter(Duration::isPositive).isPresent()) {
      return CheckOutcome.LEFT_TO_ENGINE;
    }
    var check = found.get();
    if (DockerUses.openCommands(http, container).anyMatch(open -> open.isRunOf(check))) {
      return CheckOutcome.NOT_PASSED;
    }
    var shell = container.config().shell().isEmpty() ? DEFAULT_SHELL : container.config().shell();
    var prefix = check.test().getFirst().equals("CMD-SHELL") ? shell : List.<String>of();
    var words = Stream.concat(prefix.stream(), check.test().stream().skip(1)).toList();
    var failure =
        HookCommands.run(
            List.of(new Hook(words, "", false, "", List.of())),
            check.timeout().filter(Duration::isPositive).orElse(DEFAULT_TIMEOUT),
            request -> streams.made(containerId, request));
    return failure.isEmpty() ? CheckOutcome.PASSED : CheckOutcome.NOT_PASSED;
  }
}
