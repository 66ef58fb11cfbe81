package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// A task that outlasts its grace period says that it was killed, and counts as no failure.
final class KilledTasksTest {
  private static final String WARNING =
      "warning: shop_worker did not stop within 10s and was killed; give it more time with"
          + " stop_grace_period, or make its first process handle SIGTERM\n";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private Run up(int version, String command, String deploy) throws IOException {
    var file =
        """
        services:
          worker: {<<: *base, command: %s, environment: {VERSION: "%d"}, deploy: {%s}}
        """
            .formatted(command, version, deploy);
    var project = ComposeDirectory.create(directory, "shop");
    return swarm.skep(project.compose(file).line("up"));
  }

  @Test
  void up_warns_once_and_ps_and_changes_show_the_kills() throws IOException {
    var deploy = "replicas: 2, update_config: {order: stop-first, failure_action: rollback}";
    up(1, "ignore-stop", deploy).exits(0);

    up(2, "idle", deploy).exits(0).complains(WARNING);

    assertThat(swarm.skep("service ps --no-trunc shop_worker").out())
        .containsPattern("Shutdown +Shutdown .*\"killed: it did not stop within 10s\"");
    assertThat(swarm.skep("ps shop_worker").out()).contains("killed: it did not stop");
    assertThat(swarm.skep("changes shop").out())
        .containsPattern("task killed +service +shop_worker +it did not stop within 10s; 2 times")
        .doesNotContain("task failed");
    assertThat(swarm.skep("status -p shop").out()).doesNotContain("FAILING", "killed");
    up(3, "idle", deploy).exits(0).complains("");
  }

  @Test
  void a_failed_release_warns_too() throws IOException {
    up(1, "ignore-stop", "").exits(0);

    assertThat(up(2, "exit 1", "").exits(1).err()).containsOnlyOnce(WARNING);
  }

  @Test
  void up_neither_waits_for_a_kill_nor_warns_of_an_earlier_releases() throws IOException {
    var deploy = "update_config: {order: start-first, monitor: %s}";
    up(1, "ignore-stop", deploy.formatted("1s")).exits(0);
    var first = swarm.container("shop_worker");

    up(2, "idle", deploy.formatted("1s")).exits(0).complains("");
    assertThat(swarm.running("shop_worker")).contains(first);
    up(3, "idle", deploy.formatted("20s")).exits(0).complains("");

    assertThat(swarm.skep("service ps shop_worker").out()).containsOnlyOnce("\"killed: ");
  }

  @Test
  void a_container_that_was_killed_by_a_command_is_not_blamed_on_the_next_release()
      throws IOException {
    swarm.shareFiles(1);
    var project =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {worker: {<<: *base, command: ignore-stop}}");
    swarm.skep(project.line("compose up -d")).exits(0);
    swarm.skep(project.line("compose stop")).exits(0);
    swarm.pass(Duration.ofMinutes(1));

    assertThat(up(2, "idle", "").exits(0).err()).doesNotContain("killed");
    assertThat(swarm.skep("changes shop").out()).doesNotContain("killed");
  }
}
