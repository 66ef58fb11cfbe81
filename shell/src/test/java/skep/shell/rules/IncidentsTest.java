package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Obeys;
import skep.cluster.sim.VirtualSwarm;
import skep.model.NodeDescription.EngineOutage;
import skep.shell.Run;
import skep.spec.RebootTurn;

/// `status`, `why` and `doctor`, which prints the list of problems, name the same cause and
/// command.
final class IncidentsTest {
  private static final String SHOP =
      """
      services:
        db: {<<: *base, volumes: ["data:/data"]}
        web:
          <<: *base
          command: %s
          depends_on: [db]
          environment: {LEVEL: '${LEVEL:-info}'}
          labels: {skep.route.shop.test: 80/http}
          deploy: {<<: *pausing, placement: {constraints: [node.hostname==node1]}}
      volumes: {data: {}}
      """;

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;
  private ComposeDirectory project;

  /// The database runs on node2.
  @BeforeEach
  void deploy() throws IOException {
    swarm = new VirtualSwarm("manager", "manager");
    project = ComposeDirectory.create(directory, "shop").compose(SHOP.formatted("http 80 200 hi"));
    swarm.skep("volume create --node node2 shop_data").exits(0);
    skep("up").exits(0);
  }

  private Run skep(String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", project.path().toString()), line);
  }

  private void killTheHostOfTheDatabase() throws IOException {
    swarm.killHost(2);
    swarm.await("node2 is down", () -> swarm.skep("status shop").out().contains("node2 is down"));
    swarm.pass(Duration.ofMinutes(1));
  }

  /// The commands that `status` offers for what fails.
  private List<String> commands() {
    var format = "{{range .Lines}}{{if eq .State \"failing\"}}{{println .Next}}{{end}}{{end}}";
    return skep("status --format '" + format + "'")
        .exits(1)
        .out()
        .strip()
        .lines()
        .distinct()
        .toList();
  }

  private void assertIncident(String cause, String command, String... services) {
    assertThat(commands()).containsExactly(command);
    var status = skep("status").exits(1).out();
    assertThat(status.lines().toList().get(1)).matches("  cause +FAILING +\\Q" + cause + "\\E.*");
    assertThat(status).containsOnlyOnce(command).containsPattern("\n    health +FAILING");
    for (var service : services) {
      assertThat(skep("why " + service).exits(0).out())
          .startsWith("problem: " + cause)
          .containsOnlyOnce(cause)
          .containsOnlyOnce("$ ")
          .containsOnlyOnce(command);
    }
  }

  @Test
  void a_dead_host_with_a_standby_copy_is_cured_by_the_promotion() throws IOException {
    skep("volume update --standby 5m shop_data").exits(0);
    var copied = "volume inspect -f '{{if .Standby.AsOf}}whole{{end}}' shop_data";
    swarm.await("a standby copy", () -> swarm.skep(copied).out().contains("whole"));
    killTheHostOfTheDatabase();
    swarm.container("shop_web").run("exit 1");
    swarm.pass(Duration.ofSeconds(20));

    var promote = "skep volume promote shop_data";
    assertIncident("node2 is down", promote, "db", "web", "shop");
    assertThat(skep("why db").out()).contains("Later writes are lost");
    assertThat(skep("doctor").exits(1).out()).containsSubsequence("node2 is down", promote);

    skep("volume promote --confirm shop_data shop_data").exits(0);
    skep("service wait shop_db shop_web").exits(0);
    assertThat(skep("status").out())
        .doesNotContain("cause")
        .containsPattern("swarm +GAP +node2 is down");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void no_copy_is_advised_while_the_home_reboots_or_its_docker_is_stopped(boolean isReboot)
      throws IOException {
    skep("volume update --standby 5m shop_data").exits(0);
    var copied = "volume inspect -f '{{if .Standby.AsOf}}whole{{end}}' shop_data";
    swarm.await("a standby copy", () -> swarm.skep(copied).out().contains("whole"));
    if (isReboot) {
      beginReboot("node2");
      swarm.shutDownHost(2);
    } else {
      swarm.engine(2).reportOutage(EngineOutage.STOPPED);
    }
    swarm.pass(Duration.ofMinutes(1));

    var command = isReboot ? "skep node wait node2" : "on node2: sudo systemctl start docker";
    assertThat(commands()).containsExactly(command);
    assertThat(skep("doctor").out()).contains(command).doesNotContain("volume promote");
  }

  private void beginReboot(String node) {
    skep("node update --availability pause --label-add skep.rebooting=active " + node).exits(0);
  }

  @Test
  void no_release_is_blamed_while_a_host_of_the_project_reboots() throws IOException {
    project.compose(SHOP.formatted("exit 1"));
    skep("up").exits(1);
    assertThat(commands()).containsExactly("skep rollback -p shop");

    beginReboot("node2");

    assertThat(commands()).doesNotContain("skep rollback -p shop");
  }

  @Test
  void a_turn_past_its_deadline_hides_no_bad_release() throws IOException {
    project.compose(SHOP.formatted("exit 1"));
    skep("up").exits(1);

    beginOverdueReboot("node2");

    assertThat(commands()).contains("skep rollback -p shop");
    assertThat(skep("status").out())
        .containsPattern("GAP +node2 has been paused")
        .contains("skep bootstrap reboot --if-required node2");
  }

  @Obeys("node-down")
  @Test
  void a_host_that_does_not_return_from_its_reboot_is_treated_as_dead() throws IOException {
    skep("volume update --standby 5m shop_data").exits(0);
    var copied = "volume inspect -f '{{if .Standby.AsOf}}whole{{end}}' shop_data";
    swarm.await("a standby copy", () -> swarm.skep(copied).out().contains("whole"));
    beginOverdueReboot("node2");
    swarm.shutDownHost(2);
    swarm.pass(Duration.ofMinutes(1));

    assertThat(skep("status").out()).doesNotContain("rebooting");
    assertThat(commands()).containsExactly("skep volume promote shop_data");
    skep("volume promote --confirm shop_data shop_data").exits(0);
    swarm.await("db runs elsewhere", () -> swarm.running("shop_db").size() == 1);
  }

  private void beginOverdueReboot(String node) {
    var label = "skep.rebooting=active boot=0 since=" + swarm.now().minus(RebootTurn.LIMIT);
    skep("node update --availability pause --label-add '%s' %s".formatted(label, node)).exits(0);
  }

  @Test
  void a_home_without_its_data_is_cured_by_the_promotion() throws IOException {
    skep("volume update --standby 5m shop_data").exits(0);
    var copied = "volume inspect -f '{{if .Standby.AsOf}}whole{{end}}' shop_data";
    swarm.await("a standby copy", () -> swarm.skep(copied).out().contains("whole"));
    skep("stop db").exits(0);
    swarm.await("its container is gone", () -> swarm.skep("service ps -q shop_db").out().isBlank());
    swarm.pass(Duration.ofSeconds(10));
    swarm.killDaemon(2);
    swarm.engine(2).volumes().remove("shop_data").join();
    swarm.startDaemon(2);
    skep("start -d db").exits(0);
    swarm.pass(Duration.ofSeconds(30));

    assertThat(commands()).containsExactly("skep volume promote shop_data");
    assertThat(skep("why db").out()).startsWith("problem: volume shop_data is missing");
  }

  @Test
  void a_stopped_dependency_is_the_cause_of_what_fails_without_it() {
    skep("stop db").exits(0);
    for (int i = 0; i < 2; i++) {
      var web = swarm.container("shop_web");
      web.run("exit 1");
      swarm.awaitContainer("shop_web", List.of(web));
    }

    assertIncident("shop_db is stopped", "skep start shop_db", "web");
  }

  @Test
  void a_dead_host_without_a_copy_has_to_come_back() throws IOException {
    killTheHostOfTheDatabase();

    assertIncident("node2 is down", "skep node wait node2", "db");
    assertThat(skep("status").out()).contains("No standby copy or backup");
  }

  @Test
  void a_failing_release_is_cured_by_the_rollback_and_is_one_row_of_the_history()
      throws IOException {
    project.compose(SHOP.formatted("exit 1"));
    skep("up").exits(1);

    assertIncident("release 2 (by ", "skep rollback -p shop", "web");
    assertThat(skep("doctor").out()).contains("skep rollback -p shop");

    skep("rollback").exits(0);
    skep("env set LEVEL=debug").exits(0);
    var author = skep("releases --format {{.Author}}").out().lines().toList().getLast();
    assertThat(author).contains("@node");
    var rows = skep("changes shop").out().lines().filter(row -> row.contains(" release ")).toList();
    assertThat(rows).hasSize(4).allMatch(row -> row.contains("@node"));
    assertThat(rows.get(1)).contains("release 2 (by ", "failed after", "shop_web: ");
    assertThat(rows.get(2)).contains("release 3 (rollback by ");
    assertThat(skep("changes").out()).doesNotContainPattern("(update|create|back) +service");
    assertThat(skep("changes --format wide").out()).containsPattern("update +service +shop_web");
  }

  @Test
  void maintenance_is_a_problem_for_every_judge() {
    skep("maintenance on").exits(0);

    assertThat(commands()).containsExactly("skep maintenance off shop");
    assertThat(skep("doctor").out()).contains("shop shows its maintenance page");
  }
}
