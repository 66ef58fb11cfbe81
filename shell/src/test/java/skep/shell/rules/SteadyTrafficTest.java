package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.node.RealSwarm;
import skep.cluster.node.ScriptedSwarm;
import skep.shell.Run;

/// No request to a published port fails while its tasks are updated, moved or killed.
@ExtendWith(RealSwarm.Shared.class)
final class SteadyTrafficTest {
  private final RealSwarm swarm;

  private final int port = ScriptedSwarm.freePort();

  @TempDir Path directory;

  SteadyTrafficTest(RealSwarm swarm) {
    this.swarm = swarm;
  }

  @AfterEach
  void removeServices() {
    for (var stack : swarm.skep("stack ls --format {{.Name}}").exits(0).out().lines().toList()) {
      swarm.skep("compose -p %s down --purge --yes".formatted(stack)).exits(0);
    }
    for (var service : swarm.skep("service ls -q").exits(0).out().lines().toList()) {
      swarm.skep("service rm " + service).exits(0);
    }
  }

  private ComposeDirectory deployed(String name) throws IOException {
    var project =
        ComposeDirectory.create(directory, name)
            .compose(composeFile(port, ScriptedSwarm.freePort()));
    up(project).exits(0);
    return project;
  }

  private static String upLine(ComposeDirectory project, String... variables) throws IOException {
    return project.write(".env", String.join("\n", variables)).line("up");
  }

  private Run up(ComposeDirectory project, String... variables) throws IOException {
    return swarm.skep(upLine(project, variables));
  }

  /// Runs `up` with servers that start to listen only after their agent has found that they do not.
  private Run upSlowly(ComposeDirectory project, String server, String... variables)
      throws IOException {
    await("earlier versions have stopped", () -> swarm.running("good_web").size() == 2);
    var old = swarm.running("good_web");
    var known = new ArrayList<>(old);
    var up = swarm.inBackground(upLine(project, variables));
    for (int waiting = old.size(); waiting > 0; waiting--) {
      var successor = swarm.awaitContainer("good_web", known);
      await("the successor is probed", successor::isProbed);
      assertThat(swarm.running("good_web"))
          .filteredOn(old::contains)
          .hasSizeGreaterThanOrEqualTo(waiting);
      successor.run(server);
      known.add(successor);
    }
    return up.join();
  }

  private static String composeFile(int webPort, int dbPort) {
    return """
    services:
      web:
        <<: *base
        command: ${RUN:-http 80 200 v1}
        ports: ["%d:${PORT:-80}"]
        deploy:
          replicas: 2
          update_config: {monitor: 1ms}
          rollback_config: {monitor: 1ms}
          labels: {skep.compose.start-timeout: "${LIMIT:-1m}"}
      db:
        <<: *base
        runtime: ${RUNTIME:-}
        environment: {VERSION: "${DB:-1}"}
        ports: [{target: 5432, published: %d, mode: host}]
        volumes: ["data:/data"]
    volumes: {data: {}}
    """
        .formatted(webPort, dbPort);
  }

  @Test
  void old_tasks_serve_until_new_ones_listen_even_on_another_port() throws IOException {
    var project = deployed("good");
    try (var client = new PageClient(port, "v1")) {
      assertThat(upSlowly(project, "http 80 200 v2", "RUN=idle", "DB=2").exits(0).out())
          .contains("start-first: it has a published port", "stop-first: it has a writable volume");
      upSlowly(project, "http 90 200 v3", "RUN=idle", "DB=2", "PORT=90").exits(0);

      assertThat(client.results()).containsExactlyInAnyOrder("v1", "v2", "v3");
    }
    assertThat(ApiClient.unix(swarm.socket(1)).withTimeout(Await.LIMIT).get("/tasks").body())
        .contains("\"Ports\":[\"80/tcp\"],\"MemoryBytes\":8388608,\"AvailableBytes\":1073741824");
  }

  @Test
  void bad_versions_replace_no_task() throws IOException {
    var project = deployed("bad");
    var web = swarm.running("bad_web");
    var db = swarm.running("bad_db");
    try (var client = new PageClient(port, "v1")) {
      var failed = up(project, "RUN=idle", "LIMIT=1s", "RUNTIME=absent").exits(1);
      assertThat(failed.out() + failed.err()).contains("not listening on 80/tcp", "absent");

      up(project, "RUN=exit 3").exits(1);
      assertThat(up(project, "RUN=exit 0").exits(1).out()).contains("instead of serving");

      assertThat(swarm.skep("service rollback bad_web").exits(4).err())
          .contains("has taken its last change back");
      assertThat(swarm.running("bad_web")).isEqualTo(web);
      assertThat(swarm.running("bad_db")).isEqualTo(db);
      up(project).exits(0);
      assertThat(swarm.running("bad_web")).isEqualTo(web);
      assertThat(swarm.running("bad_db")).isEqualTo(db);
      assertThat(client.results()).containsExactly("v1");
    }
  }

  private PageClient published(String service) {
    swarm
        .skep(
            "service create --name %s --replicas 3 -p %d:80 --update-monitor 1ms --restart-delay 1ms registry.test/app http 80 200 up"
                .formatted(service, port))
        .exits(0);
    return new PageClient(port, "up");
  }

  @Test
  void no_request_fails_when_tasks_are_killed() {
    try (var client = published("killed")) {
      for (var victim : swarm.running("killed")) {
        var known = swarm.running("killed");
        victim.run("exit 137");
        swarm.awaitContainer("killed", known);
        swarm.skep("service wait killed").exits(0);
      }

      assertThat(client.results()).containsExactly("up");
    }
  }

  @Test
  void no_request_fails_in_a_drain_and_in_updates() {
    try (var client = published("moved")) {
      var node = swarm.skep("node inspect -f {{.ID}} node2").exits(0).out().strip();
      assertThat(on(node)).isNotEmpty();
      swarm.skep("node update --availability drain node2").exits(0);
      await("nothing runs on the drained node", () -> on(node).isEmpty());
      swarm.skep("node update --availability active node2").exits(0);

      for (var change : List.of("--force", "--env-add CYCLE=2")) {
        var before = swarm.running("moved");
        swarm.skep("service update " + change + " moved").exits(0);
        await(
            "the old tasks have stopped",
            () -> Collections.disjoint(swarm.running("moved"), before));
        assertThat(swarm.running("moved")).hasSize(3);
      }

      assertThat(client.results()).containsExactly("up");
    }
  }

  private List<ScriptedContainer> on(String node) {
    return swarm.running("moved").stream()
        .filter(container -> container.task().nodeId().orElseThrow().equals(node))
        .toList();
  }

  @Test
  void no_request_fails_and_no_task_is_replaced_while_the_daemon_of_a_task_restarts()
      throws IOException {
    try (var client = published("kept")) {
      var before = swarm.running("kept");

      swarm.killDaemon(2);
      assertThat(client.results()).containsExactly("up");
      swarm.startDaemon(2);
      // A task that starts there shows that the new daemon has taken over its containers.
      swarm
          .skep(
              "service create --name later --constraint node.hostname==node2 --update-monitor 1ms registry.test/app")
          .exits(0);

      assertThat(swarm.running("kept")).isEqualTo(before);
      assertThat(client.results()).containsExactly("up");
    }
  }
}
