package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;

/// Compose's `--timeout` reaches the Engine as the grace period of the stop.
final class StopTimeoutTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  @ParameterizedTest
  @CsvSource({
    "a, compose down -t 60,                    60",
    "b, down -t 0,                             0",
    "c, compose stop --timeout 3,              3",
    "d, compose restart -t 60 db,              60",
    "e, compose up -d --force-recreate -t 60,  60"
  })
  void the_engine_gets_the_timeout(String name, String command, int seconds) throws IOException {
    var project =
        ComposeDirectory.create(directory, name)
            .compose(
                """
                services:
                  db: {<<: *base}
                  web: {<<: *base, depends_on: {db: {condition: service_started, restart: true}}}
                """);
    swarm.skep(project.line("compose up -d")).exits(0);
    var db = swarm.container(name + "_db");
    var web = swarm.container(name + "_web");

    var run = swarm.skep(project.line(command)).exits(0);

    assertThat(db.stopGrace()).contains(Duration.ofSeconds(seconds));
    assertThat(web.stopGrace()).contains(Duration.ofSeconds(seconds));
    assertThat(run.err()).doesNotContain("does not apply");
  }

  @Test
  void the_api_refuses_a_timeout_out_of_range() {
    for (var seconds : List.of("-1", "86401", "1m", "99999999999999999999")) {
      var path = ApiPath.of("services", "any").with("stopTimeout", seconds);
      assertThatThrownBy(() -> swarm.client(1).delete(path.toString(), "id"))
          .hasMessageContaining("from 0 to 86400");
    }
  }

  @Test
  void a_restarted_daemon_stops_with_the_same_timeout() throws IOException {
    var project =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {db: {<<: *base, command: linger}}");
    swarm.skep(project.line("compose up -d")).exits(0);
    var db = swarm.container("shop_db");
    swarm.skep(project.line("down -t 60 --timeout 1ms")).exits(5);
    swarm.await("the database is told to stop", db::isToldToStop);

    swarm.killDaemon(1);
    db.forgetStop();
    swarm.startDaemon(1);

    swarm.await("the database is told again", db::isToldToStop);
    assertThat(db.stopGrace()).contains(Duration.ofSeconds(60));
    db.run("exit 0");
    swarm.skep("node wait node1").exits(0);
  }
}
