package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The README's first service, typed as it stands there, in a swarm of simulated containers. Only
/// the address of the node is another.
final class ReadmeTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void the_first_service_works_as_described() throws IOException {
    var commands = new ArrayList<>(Readme.block("## A first service", "sh"));
    assertThat(commands).hasSizeGreaterThan(3);
    try (var demo = DemoSwarm.start(directory)) {
      var skep =
          "cd %s; export SKEP_HOST=%s; skep() { %s \"$@\"; }; "
              .formatted(directory, demo.socket(), String.join(" ", Skep.launch(Skep.jar())));
      for (var command : commands) {
        var line = command.replace("http://192.0.2.12", "--fail --silent http://127.0.0.1");
        assertThat(Result.of(LIMIT, List.of("sh", "-c", skep + line)).ok()).isNotEmpty();
      }
      assertThat(Result.of(LIMIT, List.of("sh", "-c", skep + "skep service ls")).ok())
          .contains("web", "5/5", "nginx:1.27");
    }
  }
}
