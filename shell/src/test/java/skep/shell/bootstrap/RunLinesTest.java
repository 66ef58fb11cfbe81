package skep.shell.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import skep.shell.FakePacer;
import skep.shell.bootstrap.RunLines.Detail;
import skep.shell.terminal.Console;

class RunLinesTest {
  private static final Map<String, String> NAMES = Map.of("m1", "web", "n2", "store");
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final FakePacer pacer = new FakePacer(Instant.EPOCH);

  /// @return standard error, without the times of day
  private String run(Detail detail, boolean isTerminal) {
    var console =
        new Console(
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            isTerminal,
            Map.of(),
            Console.Keyboard.NOBODY);
    var lines = new RunLines(console, pacer, detail, host -> NAMES.getOrDefault(host, host));
    try (var _ = lines.open()) {
      synchronized (lines) { // Keeps the ticker out.
        lines.expect("m1", 2, "manager");
        lines.expect("n2", 2, "worker");
        lines.step("m1", "version.bring", "bring skep", "begin", "");
        lines.upload("m1", "JAR", 1, 4);
        for (int seconds : new int[] {19, 1, 5}) {
          pacer.pause(Duration.ofSeconds(seconds));
          lines.tick();
        }
        lines.step("m1", "version.bring", "bring skep", "done", "");
        lines.step("m1", "swarm.found", "create the swarm", "begin", "");
        lines.step("m1", "swarm.found", "create the swarm", "already", "");
        lines.step("n2", "swarm.join", "join as worker", "begin", "");
        lines.step("n2", "swarm.join", "join as worker", "failed", "no route");
      }
    }
    return err.toString(UTF_8).replaceAll("(?m)^[\\d:]{8} ", "");
  }

  @Test
  void a_log_has_a_line_for_each_host_and_no_long_silence() {
    assertThat(run(Detail.HOSTS, false))
        .isEqualTo(
            """
            working: web: bring skep (20s, 25% sent)
            web    ok: manager, 25.0s
            store  FAILED: join as worker: no route
            """);
    assertThat(out.size()).isZero();
  }

  @Test
  void a_terminal_shows_the_current_steps_and_keeps_only_the_results() {
    assertThat(run(Detail.HOSTS, true))
        .isEqualTo(
            """
            web    ok: manager, 25.0s
            store  FAILED: join as worker: no route
            """);
    assertThat(out.toString(UTF_8))
        .contains("web    bring skep (19s, 25% sent)\n", "store  waiting\n")
        .endsWith("\033[2A\033[J");
  }

  @Test
  void verbose_adds_the_steps() {
    assertThat(run(Detail.STEPS, true))
        .containsSubsequence(
            "web version.bring ok 25.0s\n",
            "web swarm.found already 0.0s\n",
            "web    ok: manager",
            "store swarm.join failed 0.0s: no route\n");
    assertThat(out.size()).isZero();
  }

  @Test
  void events_for_programs_have_the_names_of_the_inventory() {
    assertThat(run(Detail.JSON, true).lines())
        .hasSize(7)
        .allMatch(line -> line.matches("\\{\"time\":\"[^\"]+\",\"host\":\"(m1|n2)\",.*"));
    assertThat(out.size()).isZero();
  }
}
