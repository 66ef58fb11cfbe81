package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import skep.base.Subprocess;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.cluster.node.RealSwarm;
import skep.common.Api;
import skep.common.Pacer;
import skep.shell.command.CommandContext;
import skep.shell.context.DaemonApi;
import skep.shell.dispatch.Shell;
import skep.shell.terminal.Console;

/// Real signals and a closed pipe for a real process of skep, against a swarm in this process.
@ExtendWith(RealSwarm.Shared.class)
@Timeout(120)
final class SignalsTest {
  private static RealSwarm swarm;
  @TempDir static Path directory;
  private final List<Process> processes = new ArrayList<>();

  @BeforeAll
  static void start(RealSwarm shared) throws IOException {
    swarm = shared;
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          web: {image: registry.test/web, deploy: {update_config: {monitor: 10ms}}}
          task: {image: registry.test/task, scale: 0}
        """);
    skep("compose up -d").exits(0);
  }

  @AfterAll
  static void removeProject() {
    skep("compose down --purge --yes").exits(0);
  }

  @AfterEach
  void end() {
    processes.forEach(Process::destroyForcibly);
  }

  private static Map<String, String> environment() {
    return Map.of("HOME", "/nowhere", "PWD", directory.toString());
  }

  private static Run skep(String line) {
    return swarm.skep(environment(), line);
  }

  /// The test's own parent may ignore these signals, which its children would inherit.
  private ProcessBuilder process(String line) {
    var words = new ArrayList<>(List.of("env", "--default-signal=HUP,INT"));
    words.addAll(ChildJvm.command(line.split(" ")));
    var builder = new ProcessBuilder(words).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().putAll(environment());
    builder.environment().put("SKEP_HOST", "unix://" + swarm.socket(3));
    return builder;
  }

  /// Returns when the process has printed a line that matches.
  private Process started(String line, String awaited) throws IOException {
    var process = process(line).start();
    processes.add(process);
    var reader = process.inputReader();
    var seen = new StringBuilder();
    assertThat(
            reader
                .lines()
                .peek(text -> seen.append(text).append('\n'))
                .anyMatch(text -> text.matches(awaited)))
        .as("%s in %s", awaited, seen)
        .isTrue();
    return process;
  }

  private static int signal(Process process, String name) throws InterruptedException {
    assertThat(Subprocess.of("sh", "-c", "kill -%s %d".formatted(name, process.pid())).run().isOk())
        .isTrue();
    return process.waitFor();
  }

  private static List<String> jobs() {
    return skep("service ls --format {{.Name}}")
        .exits(0)
        .out()
        .lines()
        .filter(name -> name.contains("-run-"))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"HUP, 129, 1", "INT, 130, 0"})
  void only_an_interrupt_stops_the_services_of_an_attached_up(String name, int exit, int replicas)
      throws Exception {
    skep("compose stop").exits(0); // Only new tasks print something.
    assertThat(signal(started("compose up", "web-1 .*"), name)).isEqualTo(exit);
    skep("service inspect -f {{.Spec.Mode.Replicated.Replicas}} web").prints(replicas + "\n");
  }

  @ParameterizedTest
  @CsvSource({"HUP, 129, 1", "TERM, 143, 0"})
  void only_an_interrupt_or_down_removes_a_running_job(String name, int exit, int left)
      throws Exception {
    assertThat(signal(started("run web idle", ".* listens .*"), name)).isEqualTo(exit);
    assertThat(jobs()).hasSize(left);
    if (left > 0) {
      skep("down").exits(0);
      assertThat(jobs()).isEmpty();
      skep("compose up -d").exits(0);
    }
  }

  /// A clock that is ahead, and whose pauses take a tenth of their time.
  private static final class Hurried implements Pacer {
    private volatile Duration ahead;

    Hurried(Duration ahead) {
      this.ahead = ahead;
    }

    @Override
    public Instant now() {
      return Instant.now().plus(ahead);
    }

    @Override
    public void pause(Duration length) throws InterruptedException {
      Thread.sleep(length.dividedBy(10));
      synchronized (this) {
        ahead = ahead.plus(length);
      }
    }

    @Override
    public Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }
  }

  enum Fault {
    NONE,
    CLOSED_OUTPUT,
    LOST_CONNECTION
  }

  /// Runs a command that meets the fault once it follows a log, and returns its errors.
  private static String run(String line, Fault fault, Duration later) throws IOException {
    var output = OutputStream.nullOutputStream();
    if (fault == Fault.CLOSED_OUTPUT) {
      output.close();
    }
    var out = new PrintStream(output, true, UTF_8);
    var errors = new ByteArrayOutputStream();
    var daemon = new DaemonApi(swarm.client(), _ -> {});
    var api =
        new Api() {
          @Override
          public String get(ApiPath path) {
            return daemon.get(path);
          }

          @Override
          public String post(ApiPath path, String json) {
            return daemon.post(path, json);
          }

          @Override
          public String delete(ApiPath path) {
            return daemon.delete(path);
          }

          @Override
          public LineFeed stream(ApiPath path) {
            // The connection is lost after the deployment, for which a command would wait again.
            if (fault == Fault.LOST_CONNECTION && !path.toString().startsWith("/skep/progress")) {
              throw new ApiException(503, "no manager answers", "NO_MANAGER", "");
            }
            return daemon.stream(path);
          }
        };
    var context =
        new CommandContext(
            new Console(
                out,
                new PrintStream(errors, true, UTF_8),
                false,
                environment(),
                Console.Keyboard.NOBODY),
            api,
            new Hurried(later),
            () -> {},
            Run.context(environment()).nodeEntry(),
            () -> "test");
    new Shell(CommandsForTests.table(), context).run(List.of(line.split(" ")));
    return errors.toString(UTF_8);
  }

  @ParameterizedTest
  @EnumSource(names = {"CLOSED_OUTPUT", "LOST_CONNECTION"})
  void a_closed_output_or_a_lost_connection_leaves_services_and_jobs(Fault fault)
      throws IOException {
    skep("compose stop").exits(0);
    run("compose up", fault, Duration.ZERO);
    skep("service inspect -f {{.Spec.Mode.Replicated.Replicas}} web").prints("1\n");

    assertThat(run("run shop_web idle", fault, Duration.ZERO))
        .contains("the command goes on as job");
    var job = jobs().getFirst();

    assertThat(skep("service ps --format {{.CurrentState}} " + job).out()).startsWith("Running");
    skep("service rm " + job).exits(0);
  }

  @Test
  void a_later_run_removes_the_jobs_that_have_ended() throws IOException {
    var create =
        "service create -d --name shop_task-run-%s --mode replicated-job --container-label skep.run.attach=true %s";
    skep(create.formatted("1111", "registry.test/task exit 0")).exits(0);
    skep(create.formatted("2222", "registry.test/web")).exits(0);
    skep("service wait shop_task-run-1111").exits(0);

    run("run shop_task exit 0", Fault.NONE, Duration.ofMinutes(30));
    assertThat(jobs()).contains("shop_task-run-1111", "shop_task-run-2222");
    run("run shop_task exit 0", Fault.NONE, Duration.ofHours(2));
    assertThat(jobs()).containsExactly("shop_task-run-2222");
    skep("service rm shop_task-run-2222").exits(0);
  }
}
