package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;

/// Where a container's exit is the result of `compose up`, the container runs once.
final class ExitCodeFromTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private static String restartCondition(String service) {
    var format = "{{.Spec.TaskTemplate.RestartPolicy.Condition}}";
    return swarm.skep("service inspect --format " + format + " " + service).exits(0).out().strip();
  }

  @ParameterizedTest
  @CsvSource({
    "from, --exit-code-from tests, 'restart: always,'",
    "anyexit, --abort-on-container-exit, ''",
    "failure, --abort-on-container-failure, ''"
  })
  void tests_that_fail_while_another_service_is_starting_run_once(
      String name, String flag, String restart) throws IOException {
    var project =
        ComposeDirectory.create(directory, name)
            .compose(
                """
                services:
                  tests: {<<: *base, %s command: idle}
                  db: {<<: *base, healthcheck: {test: [CMD, is-set-up]}}
                  web: {<<: *base, depends_on: {db: {condition: service_healthy}}}
                """
                    .formatted(restart));

    var up = swarm.inBackground(project.line("compose up " + flag));
    var tests = swarm.container(name + "_tests");
    assertThat(restartCondition(name + "_tests")).isEqualTo("none");
    tests.run("exit 4");
    swarm.container(name + "_db").run("healthy");

    up.join().exits(4);
    assertThat(swarm.skep("service ps -q " + name + "_tests").exits(0).out().lines())
        .hasSizeLessThanOrEqualTo(1);
  }

  @Test
  void a_running_service_stays_and_a_restart_policy_of_the_files_holds() throws IOException {
    var project =
        ComposeDirectory.create(directory, "shop")
            .compose(
                """
                services:
                  db: *base
                  cache: {<<: *base, restart: always}
                  helper: *base
                  tests: *base
                """);
    swarm.skep(project.line("compose up -d db")).exits(0);
    var db = swarm.container("shop_db");

    var up = swarm.inBackground(project.line("compose up --exit-code-from tests"));
    var tests = swarm.container("shop_tests");

    assertThat(Stream.of("db", "cache", "helper").map(key -> restartCondition("shop_" + key)))
        .containsExactly("on-failure", "any", "none");
    assertThat(swarm.running("shop_db")).containsExactly(db);
    tests.run("exit 0");
    up.join().exits(0);
  }
}
