package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.model.ModelJson;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;

class ShellCompletionTest {
  @TempDir Path directory;

  /// On many boots of a machine the system gives processes a start that is up to a second too
  /// early. This process, too, started earlier than the program in it: by all the time that Tab may
  /// take.
  @Test
  void tab_offers_names_whatever_start_the_system_gives_for_the_process() throws Exception {
    var started = ProcessHandle.current().info().startInstant().orElseThrow();
    long timeoutMs = Duration.between(started, Instant.now()).toMillis();
    var socket = directory.resolve("s");
    try (var daemon = new FakeDaemon(socket)) {
      daemon.answer("/nodes", ModelJson.write(List.of(Views.node("m1", "ready"))));
      daemon.delay(Duration.ofMillis(50));

      assertThat(complete(socket, timeoutMs, "node", "inspect", "")).contains("m1\t");
    }
  }

  private static String complete(Path socket, long timeoutMs, String... words) {
    var out = new ByteArrayOutputStream();
    var stream = new PrintStream(out, false, UTF_8);
    var environment = Map.of("HOME", "/nowhere", "SKEP_COMPLETION_MS", String.valueOf(timeoutMs));
    var console = new Console(stream, stream, false, environment, FakeKeyboard.NOBODY);
    var line = new ArrayList<>(List.of("__complete", "--"));
    line.addAll(List.of(words));
    new Program(console, DaemonEndpoint.local(socket), () -> "1.2.3").run(line);
    return out.toString(UTF_8);
  }
}
