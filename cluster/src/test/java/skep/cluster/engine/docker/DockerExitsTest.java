package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.core.DockerClientImpl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.engine.TaskContainer;

class DockerExitsTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir private Path directory;
  private Instant now = START;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # exit code, second of the exit and of its inspection, new kills, event, suspected
          137, 10,  11,  1, die,  true
          137, 10,  11,  0, die,  false
          137, 10,  11,  1, kill, false
          143, 10,  11,  1, die,  false
          1,   10,  11,  1, die,  false
          137, -10, 11,  1, die,  false
          137, 600, 601, 1, die,  false
          """)
  void a_sigkill_that_nobody_sent_is_blamed_on_memory_if_the_kernel_killed_then(
      int code, int exitAt, int inspectedAt, int kills, String action, boolean isSuspected)
      throws IOException {
    try (var engine = MockEngine.of(Map.of("/info", "{\"SystemTime\": \"%s\"}".formatted(START)))) {
      var event =
          "{'Action':'%s','timeNano':%d000000000,'Actor':{'ID':'c','Attributes':{'signal':'9'}}}"
              .formatted(action, START.getEpochSecond() + exitAt);
      engine
          .server()
          .createContext(
              "/events",
              exchange -> {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(event.replace('\'', '"').getBytes(UTF_8));
                exchange.close();
              });
      var config = new EngineConfig(engine.config());
      var client = DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.empty()));
      var vmstat = Files.writeString(directory.resolve("vmstat"), "pgfault 1\noom_kill 7\n");
      var exits = new DockerExits(client, new KernelOomKills(vmstat), () -> now);
      var running = TaskContainer.created("c", "t").withPhase(TaskContainer.Phase.RUNNING);
      var _ = exits.explained(running, START);

      Files.writeString(vmstat, "pgfault 2\noom_kill %d\n".formatted(7 + kills));
      now = START.plusSeconds(inspectedAt);
      var exited =
          running
              .withPhase(TaskContainer.Phase.EXITED)
              .withExitCode(code)
              .withChangedAt(START.plusSeconds(exitAt));

      assertThat(exits.explained(exited, START).isOomSuspected()).isEqualTo(isSuspected);
      now = now.plusSeconds(3600);
      assertThat(exits.explained(exited, START).isOomSuspected()).isEqualTo(isSuspected);
    }
  }
}
