package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// What commands print and store when a new task crashes.
final class CrashOutputTest {
  private static final String LAST_LINE = "exits with code 3";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    Files.writeString(
        directory.resolve("compose.yaml"),
        "name: shop\nservices: {web: {image: registry.test/app, command: idle, restart: always}}");
    swarm.every(
        Duration.ofSeconds(3), () -> swarm.running("shop_web").forEach(it -> it.run("exit 3")));
  }

  private Run skep(String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", directory.toString()), line);
  }

  @Test
  void up_prints_the_last_lines_once_and_nothing_stores_them() {
    var errors = skep("up").exits(1).err();

    assertThat(errors)
        .containsOnlyOnce("shop_web.1 exited with 3, and printed last:")
        .containsOnlyOnce("  | " + LAST_LINE);
    assertThat(skep("status shop").out()).contains("has crashed 3 times").doesNotContain(LAST_LINE);
    assertThat(skep("changes").exits(0).out()).doesNotContain(LAST_LINE);
  }

  @Test
  void compose_up_keeps_its_short_wait_and_its_exit_code() {
    assertThat(skep("compose up --detach --wait").exits(0).err()).doesNotContain("printed last");
  }
}
