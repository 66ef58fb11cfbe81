package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `skep dash` on a real terminal, over the demo's swarm: it changes a service at its keyboard, and
/// gives the terminal back as it was, however it ends. It needs no hosts.
@Tag("lab")
@Tag("slow")
final class DashTest {
  @AutoClose private static DemoSwarm demo;

  @TempDir Path directory;

  @BeforeAll
  static void start(@TempDir Path files) {
    assumeTrue(Screen.isThere(), "no tmux on this machine");
    demo = DemoSwarm.start(files);
  }

  @Test
  void a_service_is_created_and_scaled_and_a_key_ends_the_dashboard() {
    try (var screen = dash()) {
      screen
          .answer(":")
          .line("service create --detach --no-resolve-image --name web --replicas 3 nginx");
      screen.press("3").shows("web +3/3 +running");
      screen.press("a", "s", "BSpace", "6", "Enter");
      screen.shows("web 3 -> 6: 3 tasks to start").shows("cancel \\(default\\)");
      screen.answer("y").shows("web +6/6 +running");

      assertRestored(screen.press("q").shows("Leave the dashboard").answer("y"), 0);
    }
  }

  @Test
  void it_continues_after_ctrl_z_and_ends_at_ctrl_c() {
    try (var screen = dash()) {
      screen.press("C-z").shows("Stopped").shows("exit code \\d+");
      screen.line("clear; fg; report").shows("HEALTHY");

      assertRestored(screen.press("C-c", "C-c"), 0);
    }
  }

  @Test
  void it_ends_at_sigterm() throws IOException {
    try (var screen = dash()) {
      var pid = Files.readString(directory.resolve("pid")).strip();
      Result.of(Skep.SOON, List.of("kill", "-TERM", pid)).ok();

      assertRestored(screen, 143);
    }
  }

  /// Starts the dashboard in an interactive shell, which records the terminal's settings before it
  /// and, with `report`, after it.
  private Screen dash() {
    var line =
        "report() { status=$?; stty -a >after; echo exit code $status; };"
            + " cd %s; stty -a >before; sh -c 'echo $$ >pid; exec %s'; report"
                .formatted(directory, String.join(" ", Skep.launch(Skep.jar(), "dash")));
    var screen =
        new Screen(120, 36, Map.of("SKEP_HOST", demo.socket(), "LANG", "C.UTF-8"), "sh -i");
    try {
      return screen.line(line).shows("HEALTHY");
    } catch (AssertionError e) {
      screen.close();
      throw e;
    }
  }

  private void assertRestored(Screen screen, int exitCode) {
    screen.shows("exit code " + exitCode);
    assertThat(directory.resolve("after")).hasSameTextualContentAs(directory.resolve("before"));
  }
}
