package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// A release of `skep up` serves only after its migration has succeeded.
final class MigrationsTest {
  private final int port = ScriptedSwarm.freePort();

  @TempDir Path directory;

  private static String composeFile(int version, int port) {
    return """
    x-placed: &placed {<<: *deploy, placement: {constraints: [node.hostname == node3]}}
    services:
      migrate: {<<: *base, environment: {VERSION: "%1$d"}, deploy: *placed}
      web:
        <<: *base
        command: http 80 200 v%1$d
        ports: ["%2$d:80"]
        depends_on: {migrate: {condition: service_completed_successfully}}
        deploy: {<<: *placed, restart_policy: {delay: 1ms}}
    """
        .formatted(version, port);
  }

  @Test
  void the_old_version_serves_until_a_migration_succeeds_even_under_a_new_leader()
      throws IOException {
    try (var swarm = new VirtualSwarm("manager", "manager")) {
      assertThat(release(swarm, 1, 0).exits(0).out()).endsWith(":" + port + "\n");
      var first = swarm.container("shop_web");

      release(swarm, 2, 7).exits(1);
      assertThat(swarm.running("shop_web")).containsExactly(first);

      first.run("exit 137");
      var replacement = swarm.awaitContainer("shop_web", List.of(first));
      assertThat(replacement.task().spec().containerSpec().args()).endsWith("v1");

      swarm.skep(shop(3).line("up --no-wait")).exits(0);
      var migration = swarm.awaitContainer("shop_migrate", List.of());
      assertThat(swarm.running("shop_web")).containsExactly(replacement);
      swarm.killLeader();
      migration.run("exit 0");
      var released = swarm.awaitContainer("shop_web", List.of(replacement));
      assertThat(released.task().spec().containerSpec().args()).endsWith("v3");
    }
  }

  private ComposeDirectory shop(int version) throws IOException {
    return ComposeDirectory.create(directory, "shop").compose(composeFile(version, port));
  }

  private Run release(VirtualSwarm swarm, int version, int exitCode) throws IOException {
    var before = swarm.running("shop_web");
    var up = swarm.inBackground(shop(version).line("up"));
    var migration = swarm.awaitContainer("shop_migrate", List.of());
    assertThat(swarm.running("shop_web")).isEqualTo(before);
    migration.run("exit " + exitCode);
    return up.join();
  }
}
