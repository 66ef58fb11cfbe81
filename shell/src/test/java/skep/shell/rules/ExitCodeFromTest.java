package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;
import skep.cluster.node.ScriptedSwarm;
import skep.shell.Commands;
import skep.shell.Run;
import skep.shell.context.DaemonApi;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Console;
import skep.shell.kit.Shell;
import skep.shell.kit.SystemPacer;
import skep.text.ShellWords;

/// Where a container's exit is the result of `compose up`, the container runs once.
final class ExitCodeFromTest {
  @AutoClose private static ScriptedSwarm swarm;

  @TempDir Path directory;

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @BeforeAll
  static void start() throws IOException {
    swarm = new ScriptedSwarm();
  }

  /// The clock of [Run] stands still while a log is followed.
  private CompletableFuture<Integer> attached(String line) {
    var environment = Map.of("HOME", "/nowhere");
    var out = new PrintStream(printed, true, UTF_8);
    var context =
        new CommandContext(
            new Console(out, out, false, environment, Console.Keyboard.NOBODY),
            new DaemonApi(ApiClient.unix(swarm.socket(1)), _ -> {}),
            new SystemPacer.InterruptiblePacer(),
            () -> {},
            Run.context(environment).nodeEntry(),
            () -> "test");
    return CompletableFuture.supplyAsync(
            () -> new Shell(Commands.table(), context).run(ShellWords.split(line)),
            Thread::startVirtualThread)
        .orTimeout(60, TimeUnit.SECONDS);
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

    var up = attached(project.line("compose up " + flag));
    var tests = swarm.container(name + "_tests");
    assertThat(restartCondition(name + "_tests")).isEqualTo("none");
    tests.run("exit 4");
    swarm.container(name + "_db").run("healthy");

    assertThat(up.join()).as(printed.toString(UTF_8)).isEqualTo(4);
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

    var up = attached(project.line("compose up --exit-code-from tests"));
    var tests = swarm.container("shop_tests");

    assertThat(Stream.of("db", "cache", "helper").map(key -> restartCondition("shop_" + key)))
        .containsExactly("on-failure", "any", "none");
    assertThat(swarm.running("shop_db")).containsExactly(db);
    tests.run("exit 0");
    assertThat(up.join()).as(printed.toString(UTF_8)).isZero();
  }
}
