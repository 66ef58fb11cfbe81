package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.command.Command;
import skep.shell.context.DaemonApi;
import skep.text.JsonText;

/// What scripts get from the last of three managers, which has a worker too. Simulated managers
/// always count as reachable and up to date, so the lab tests dead managers and the age.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StaleStateTest {
  private static final Map<String, String> STRICT =
      Map.of("HOME", "/nowhere", "SKEP_REQUIRE_QUORUM", "1");

  @AutoClose
  private final VirtualSwarm swarm = VirtualSwarm.withImpatient(1, "manager", "manager", "worker");

  private final String rowsWithQuorum;

  StaleStateTest(@TempDir Path directory) throws IOException {
    var file =
        Files.writeString(
            directory.resolve("compose.yaml"), "services: {api: {image: registry.test/api}}");
    skep("up -p shop -f " + file).exits(0);
    skep("service create --name web --replicas 4 registry.test/web").exits(0);
    rowsWithQuorum = skep(STRICT, "service ls --format json").exits(0).out();
    for (int node = 2; node <= 3; node++) {
      swarm.killDaemon(node);
    }
    swarm.pass(Duration.ofMinutes(1));
  }

  private Run skep(String line) {
    return skep(Map.of("HOME", "/nowhere"), line);
  }

  private Run skep(Map<String, String> environment, String line) {
    return swarm.skep(environment, new DaemonApi(swarm.client(1), _ -> {}), line);
  }

  @Test
  void current_rows_have_numbers_and_no_age() {
    assertThat(rowsWithQuorum)
        .contains("\"RunningTasks\":4", "\"DesiredTasks\":4", "\"Replicas\":\"4/4\"")
        .doesNotContain("Stale");
  }

  @Test
  void no_wait_succeeds() {
    for (var id : skep("node ls -q").out().lines().toList()) {
      assertThat(skep("node wait --timeout 3s " + id).exits(5).err())
          .contains("not known to be ready");
      skep(STRICT, "node wait --timeout 3s " + id).exits(6);
    }
    skep("service wait --timeout 3s web").exits(5);
    skep("stack wait --timeout 3s shop").exits(5);
  }

  @Test
  void a_worker_is_not_called_ready() {
    assertThat(skep("node ls --format {{.Hostname}},{{.Status}},{{.Ready}}").exits(6).out().lines())
        .contains("node1,Ready,true", "node4,Unknown,false");
    skep("node inspect --format {{.Status.State}} node1 node4").exits(6).prints("ready\nunknown\n");
    assertThat(skep("doctor --format wide").out())
        .contains("only a leader knows")
        .doesNotContain("all 4 are ready");
  }

  @Test
  void clients_of_docker_see_the_same() {
    assertThat(swarm.client(1).get("/v1.43/nodes").body()).contains("\"State\":\"unknown\"");
    assertThat(swarm.client(1).get("/nodes/node4").body()).contains("\"State\":\"ready\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node ls",
        "service ls",
        "ps",
        "service ps web",
        "service inspect web",
        "changes",
        "releases -p shop",
        "compose -p shop ps"
      })
  void rows_have_their_age_and_the_flag_changes_the_exit_code(String line) {
    assertThat(skep(line + " --format json").exits(6).out().lines().map(JsonText::read))
        .isNotEmpty()
        .allMatch(row -> row.get("Stale").isTrue() && row.get("StaleSeconds").isPresent());
    assertThat(skep(line + " --require-quorum").exits(6).err()).contains("may be out of date");
    skep(STRICT, line + " --require-quorum=false").exits(0);
    skep(Map.of("HOME", "/nowhere", "SKEP_REQUIRE_QUORUM", "0"), line).exits(0);
  }

  @Test
  void a_person_gets_only_the_warning() {
    var api = new DaemonApi(swarm.client(1), _ -> {});
    var pacer = new FakePacer(Run.START);
    Run.paced(pacer, api, Map.of("HOME", "/nowhere"), "node ls", OutputStream.nullOutputStream())
        .exits(0);
    Run.paced(pacer, api, STRICT, "node ls", OutputStream.nullOutputStream()).exits(6);
  }

  @Test
  void the_projects_of_compose_are_marked() {
    assertThat(skep("compose ls --format json").out()).contains("\"Stale\":true");
  }

  @Test
  void every_list_and_wait_is_known_to_only_read() {
    assertThat(Commands.table().commands())
        .filteredOn(it ->
            it.path()
                .getLast()
                .matches("ls|ps|inspect|wait|releases|revisions|snapshots|images|volumes|diff"))
        .filteredOn(it -> it.safety().effect() != Command.Effect.NEVER)
        .map(Command::fullName)
        .as("it can remove the project")
        .containsExactly("skep compose wait");
  }

  @Test
  void no_read_of_the_swarm_succeeds_in_a_pipe() {
    assertThat(Commands.table().commands())
        .filteredOn(command -> command.isReading() && command.positionals().min() == 0)
        .map(command -> String.join(" ", command.path()))
        .filteredOn(line -> skep(STRICT, line).exit() != 6 || skep(line).exit() == 0)
        .as("the commands that show how the manager itself is")
        .containsExactlyInAnyOrder("swarm status", "info");
  }
}
