package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.user.SampleKeys;
import skep.tui.cells.Area.Size;

/// The whole dashboard, for a viewer and on a worker's read-only socket, in a swarm in this
/// process.
final class DashRightsInSwarmTest {
  @TempDir static Path directory;
  @AutoClose private static VirtualSwarm swarm;

  @AutoClose("hangUp")
  private final FakeTerminal terminal = new FakeTerminal(new Size(160, 45));

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    var key = Files.writeString(directory.resolve("ann.pub"), SampleKeys.line(1));
    var stack = Files.writeString(directory.resolve("s.yml"), "services: {web: {image: crash}}");
    root("stack deploy -d --resolve-image never -c " + stack + " bank");
    root("user add ann --role view --stack shop --key " + key);
    root("swarm update --worker-access read");
  }

  private static String root(String line) {
    return swarm.skep(line).exits(0).out();
  }

  @Test
  void a_viewer_is_named_and_the_dashboard_asks_for_nothing_that_is_refused() {
    open(swarm.userClient(1, 1));
    press("", "ann: view");
    press("", "PROBLEM");

    press("3a", "ann may only view");
    press("q\n", "stack bank is not granted to ann");
    press("2\n", "not rehearsed: only for administrators");
    press(":stack\n\n", "stack bank is not granted to ann");
    press(":history\n", "WHEN");
    assertThat(root("changes")).doesNotContainIgnoringCase("refus");

    press(":service rm bank_web\n", "exit 1: Error response");
    swarm.await("that refusal is recorded", () -> root("changes").contains("refus"));
  }

  @Test
  void a_read_only_socket_is_named() {
    open(swarm.client(4));

    press("", "READ-ONLY SOCKET");
    press("3a", "this worker's socket is read-only");
  }

  private void press(String keys, String text) {
    terminal.forget();
    terminal.type(keys);
    terminal.awaitRedrawn(text);
  }

  private void open(ApiClient client) {
    var plain = Run.context(Map.of("HOME", directory.toString(), "LANG", "C.UTF-8"));
    var context =
        LocalProgram.over(client, plain.console()).context(plain.console(), plain.pacer());
    Thread.ofPlatform()
        .daemon(true)
        // The test ends it by hanging up.
        .uncaughtExceptionHandler((_, _) -> {})
        .start(() -> {
          try {
            var _ = DashCommand.open(context, terminal, false, false);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
