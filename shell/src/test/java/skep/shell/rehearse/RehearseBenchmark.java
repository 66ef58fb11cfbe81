package skep.shell.rehearse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.model.ModelJson;
import skep.shell.FakeDaemon;
import skep.shell.Views;

/// Prints how long the packaged `skep rehearse` takes for all hosts, pairs and labels: a new
/// process without an AOT cache, over a daemon that only serves the state. `-Dskep.rounds=N` sets
/// the rounds.
@Tag("slow")
@Tag("long")
@Timeout(600)
final class RehearseBenchmark {
  private static final Path PROGRAM = Path.of("target/skep");

  @Test
  void all_pairs(@TempDir Path directory) throws IOException, InterruptedException {
    assumeTrue(Files.isExecutable(PROGRAM), "needs `./mvnw package`");
    for (int hosts : new int[] {10, 100}) {
      var socket = directory.resolve("s" + hosts);
      try (var daemon = new FakeDaemon(socket)) {
        var state = MadeUpState.large(hosts);
        daemon.answer("/skep/rehearsal-state", state);
        daemon.answer("/skep/status", ModelJson.write(Views.status(3)));
        for (int round = Integer.getInteger("skep.rounds", 3); round > 0; round--) {
          long began = System.nanoTime();
          var text = rehearse(socket);
          System.out.printf(
              "%d hosts, state of %d kB: %.1f s, %d lines%n",
              hosts,
              state.length() / 1000,
              (System.nanoTime() - began) / 1e9,
              text.lines().count());
          assertThat(text).contains(hosts * (hosts - 1) / 2 + " pairs").doesNotContain("already");
          assertThat(text.lines()).hasSizeLessThan(120).allMatch(line -> line.length() <= 80);
        }
      }
    }
  }

  private static String rehearse(Path socket) throws IOException, InterruptedException {
    var command = new ProcessBuilder(PROGRAM.toString(), "rehearse").redirectErrorStream(true);
    command.environment().put("SKEP_HOST", "unix://" + socket);
    command.environment().put("SKEP_AOT", "0");
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    var process = command.start();
    var text = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(text).isZero();
    return text;
  }
}
