package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;

/// A migration that has the restart policy of the project's servers, as from a shared anchor.
final class InheritedRestartTest {
  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  private String skep(String line) {
    var run = swarm.skep(Map.of("PWD", directory.toString()), line);
    return run.out() + run.err();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "restart: always",
        "restart: unless-stopped",
        "deploy: {restart_policy: {condition: any}}"
      })
  void a_migration_that_has_succeeded_runs_again_only_at_the_next_up(String policy)
      throws IOException {
    swarm = new VirtualSwarm();
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        x-app: &app {%s}
        services:
          migrate: {<<: *app, image: hello-world}
          web:
            <<: *app
            image: registry.test/web
            depends_on: {migrate: {condition: service_completed_successfully}}
        """
            .formatted(policy));

    for (int runs = 1; runs <= 2; runs++) {
      assertThat(skep("up")).contains("shop is up").doesNotContain("earlier run");
      swarm.pass(Duration.ofMinutes(1));

      assertThat(skep("service ps --format {{.CurrentState}} shop_migrate").lines())
          .hasSize(runs)
          .allMatch(state -> state.startsWith("Complete"));
      assertThat(skep("service ps -q shop_web")).hasLineCount(1);
      assertThat(skep("status")).contains("1/1 tasks run").doesNotContain("FAILING");
      assertThat(skep("ps")).contains("shop_web.1").doesNotContain("shop_migrate");
    }
  }
}
