package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.shell.context.DaemonEndpoint;
import skep.shell.line.LineShell;
import skep.shell.line.ProcessShell;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;
import skep.tui.live.Dashboard.CommandRunner.BoundShell;
import skep.tui.live.Dashboard.CommandRunner.Dialog;

/// Two swarms on two sockets, known as `one` and `two`; `both` names a socket without a daemon
/// first.
class CurrentContextTest {
  private static final String NAMES = "node ls --format name";

  @TempDir Path directory;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  @AutoClose private FakeDaemon one;
  @AutoClose private FakeDaemon two;

  @BeforeEach
  void start() throws IOException {
    one = daemon("one");
    two = daemon("two");
    line("context create one --host " + url("one"));
    line("context create two --host " + url("two"));
    line("context create both --host " + url("none") + " --host " + url("two"));
    out.reset();
  }

  private FakeDaemon daemon(String name) throws IOException {
    var daemon = new FakeDaemon(directory.resolve(name));
    var node = ModelJson.write(Views.node(name, "ready"));
    daemon.answer("/nodes", "[" + node + "]");
    daemon.answer("/info", info(name, "active"));
    daemon.answer("/swarm", swarm(name));
    daemon.answer("/skep/status", ModelJson.write(Views.status(3)));
    return daemon;
  }

  private static String swarm(String id) {
    return "{\"ID\":\"%s\"}".formatted(id);
  }

  private String url(String name) {
    return "unix://" + directory.resolve(name);
  }

  private int line(String script) {
    return line(script, false);
  }

  private int line(String script, boolean isTerminal) {
    return program(DaemonEndpoint.local(directory.resolve("none")), isTerminal)
        .run(List.of("-c", script));
  }

  private Program program(DaemonEndpoint endpoint, boolean isTerminal) {
    var console =
        new Console(
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, false, UTF_8),
            isTerminal,
            Map.of("HOME", directory.toString()),
            FakeKeyboard.NOBODY);
    return new Program(console, endpoint, () -> "1.2.3");
  }

  /// A shell that stays open while [#line] starts other processes.
  private CurrentContext open(String... flags) {
    var endpoint = DaemonEndpoint.of(List.of(flags), Map.of("HOME", directory.toString()));
    return new CurrentContext(program(endpoint, false), SystemPacer::new);
  }

  /// @return what it has printed on both streams
  private String type(CurrentContext shell, String line) {
    out.reset();
    err.reset();
    var console = shell.now().console();
    var lines = new LineShell(Commands.table(), shell, new ProcessShell());
    shell.builtins().forEach(lines::add);
    lines.typed(line, console);
    console.out().flush();
    console.err().flush();
    return printed() + output();
  }

  private String printed() {
    return out.toString(UTF_8);
  }

  private String output() {
    return err.toString(UTF_8);
  }

  private DashboardCommands dashboard() {
    var shell = open("--context", "one");
    return new DashboardCommands(shell, shell.now().console());
  }

  /// Runs the line as the dashboard's loop does, and returns what it has printed.
  private static String finish(DashboardCommands dashboard, BoundShell action, String line) {
    var outcome = action.run(line, new AnsweringDialog(() -> "y"));
    action.applySwitch();
    var _ = dashboard.connection();
    return outcome.out() + outcome.err();
  }

  private record AnsweringDialog(Supplier<String> answers) implements Dialog {
    @Override
    public void printed(List<String> lines) {}

    @Override
    public Optional<String> ask(String prompt, boolean isSecret) {
      return Optional.of(answers.get());
    }
  }

  @Test
  void an_action_of_the_dashboard_stays_with_the_swarm_that_was_shown() {
    var dashboard = dashboard();
    var before = dashboard.bind();
    var switching = dashboard.bind();
    assertThat(switching.run("use two", new AnsweringDialog(() -> "")).exit()).isZero();
    var meanwhile = dashboard.bind();
    switching.applySwitch();

    assertThat(dashboard.connection().context()).isEqualTo("two");
    assertThat(finish(dashboard, before, NAMES)).isEqualTo("one\n");
    assertThat(finish(dashboard, meanwhile, NAMES)).isEqualTo("one\n");
    assertThat(finish(dashboard, dashboard.bind(), NAMES)).isEqualTo("two\n");
  }

  @Test
  void the_pipe_of_an_action_survives_a_ctrl_c_that_is_meant_for_an_editor() {
    var dashboard = dashboard();

    assertThat(finish(dashboard, dashboard.bind(), NAMES + " | sh -c 'kill -INT $$; cat'"))
        .isEqualTo("one\n");
  }

  @Test
  void a_slow_switch_of_the_dashboard_does_not_undo_a_later_one() {
    var dashboard = dashboard();
    var slow = dashboard.bind();
    finish(dashboard, dashboard.bind(), "use two");
    finish(dashboard, slow, "use both");

    assertThat(dashboard.connection().context()).isEqualTo("two");
  }

  @Test
  void an_answer_does_not_count_for_another_swarm_of_the_same_name() {
    var dashboard = dashboard();
    finish(dashboard, dashboard.bind(), NAMES);
    one.answer("/info", info("one", "locked"));
    var waiting = dashboard.bind();
    var dialog =
        new AnsweringDialog(() -> {
          one.answer("/swarm", swarm("rebuilt"));
          finish(dashboard, dashboard.bind(), "use one");
          return "one";
        });

    assertThat(dashboard.bind().run("swarm unlock", dialog).err())
        .contains("has become another swarm");
    assertThat(finish(dashboard, waiting, NAMES)).contains("has become another swarm");
    assertThat(finish(dashboard, dashboard.bind(), NAMES)).isEqualTo("one\n");
  }

  @ParameterizedTest
  @CsvSource({
    "secret create key -",
    "certificate add shop -",
    "stack config -c -",
    "bootstrap plan -f -"
  })
  void an_action_does_not_read_the_keys_of_the_dashboard(String line) {
    var dashboard = dashboard();

    assertThat(finish(dashboard, dashboard.bind(), line)).contains("cannot read standard input");
  }

  @Test
  void a_job_has_its_own_context() {
    line("use one; node ls --format name & use two; fg");
    line("use one; use two && node ls --format name & fg; node ls --format name");

    assertThat(printed()).isEqualTo("one\ntwo\none\n");
  }

  @Test
  void a_shell_follows_the_context_that_its_job_chooses_unless_it_has_moved_on() {
    line("use one; context use two & fg; node ls --format name");
    assertThat(printed()).isEqualTo("two\ntwo\n");

    out.reset();
    line("use one; use two && context use both & fg; node ls --format name");
    assertThat(printed()).isEqualTo("both\none\n");
  }

  @Test
  void use_is_for_all_lines_that_follow() {
    int exit = line("use one\nnode ls --format name\nuse two\nnode ls --format name");

    assertThat(printed()).isEqualTo("one\ntwo\n");
    assertThat(exit).isZero();
    assertThat(Files.exists(directory.resolve(".config/skep/context"))).isFalse();
  }

  @Test
  void a_context_in_front_of_a_command_is_for_it_alone() {
    int exit = line("use one\n--context two node ls --format name\nnode ls --format name");

    assertThat(printed()).isEqualTo("two\none\n");
    assertThat(exit).isZero();
  }

  @Test
  void context_use_counts_at_once_as_it_would_between_processes() {
    int exit = line("context use two\nnode ls --format name");

    assertThat(printed()).isEqualTo("two\ntwo\n");
    assertThat(exit).isZero();
  }

  private static String info(String name, String state) {
    return "{\"Name\":\"%s\",\"Swarm\":{\"LocalNodeState\":\"%s\"}}".formatted(name, state);
  }

  @Test
  void a_context_passes_over_hosts_that_are_in_no_swarm() {
    one.answer("/info", info("one", "inactive"));
    two.answer("/info", info("two", "active"));
    line("context create all --host " + url("one") + " --host " + url("two"));
    out.reset();

    int exit = line("--context all node ls --format name");

    assertThat(printed()).isEqualTo("two\n");
    assertThat(output()).contains(url("two") + " answers, not", url("one") + ": it is in no swarm");
    assertThat(exit).isZero();
  }

  @Test
  void after_a_host_has_left_the_others_answer() {
    one.answer("/info", info("one", "active"));
    two.answer("/swarm", swarm("one"));
    one.answer("/swarm/leave", "");
    one.when("/swarm/leave", () -> one.answer("/info", info("one", "inactive")));
    line("context create all --host " + url("one") + " --host " + url("two"));
    out.reset();

    line("use all\nswarm leave --force --confirm one\n!sleep 1.1\nnode ls --format name");

    assertThat(printed()).isEqualTo("Node one left the swarm.\ntwo\n");
  }

  @Test
  void where_no_host_of_a_context_is_in_a_swarm_the_first_answers() {
    one.answer("/info", info("one", "inactive"));
    two.answer("/info", info("two", "inactive"));
    line("context create all --host " + url("one") + " --host " + url("two"));
    out.reset();

    line("--context all node ls --format name");

    assertThat(printed()).isEqualTo("one\n");
    assertThat(output()).contains("no host of all that answers is in a swarm");
  }

  @Test
  void a_person_is_told_who_answers() {
    line("use two", true);

    assertThat(printed()).isEqualTo("two: m1 answers\n");
  }

  @Test
  void a_manager_that_does_not_answer_is_passed_over_and_named() {
    int exit = line("use both\nnode ls --format name");

    assertThat(printed()).isEqualTo("two\n");
    assertThat(output())
        .startsWith("note: " + url("two") + " answers, not\n      " + url("none") + ": ");
    assertThat(exit).isZero();
  }

  @Test
  void an_unknown_one_names_the_nearest_and_all() {
    int exit = line("use tow\nnode ls");

    assertThat(exit).isEqualTo(3);
    assertThat(output())
        .startsWith(
            """
            error: no context tow
            hint:  did you mean two? there are: default, both, one, two
            """);
    err.reset();
    assertThat(line("--context tow node ls")).isEqualTo(3);
    assertThat(output()).startsWith("error: no context tow\nhint:  did you mean two?");
  }

  @Test
  void one_that_does_not_answer_is_in_use_all_the_same() throws IOException {
    two.close();

    int exit = line("use one\nuse two\nnode ls");

    assertThat(exit).isEqualTo(7);
    assertThat(printed()).isEmpty();
    assertThat(output())
        .contains("error: cannot connect to the skep daemon at " + directory.resolve("two"));
  }

  @Test
  void an_open_shell_does_not_follow_another_process_to_another_swarm() {
    line("context use one");
    var shell = open();
    assertThat(type(shell, NAMES)).isEqualTo("one\n");

    line("context use two");
    assertThat(type(shell, NAMES)).isEqualTo("one\n");

    line("context rm one; context create one --host " + url("two"));
    assertThat(type(shell, NAMES)).isEqualTo("one\n");
  }

  @Test
  void an_open_shell_tries_the_hosts_that_another_process_has_added() throws IOException {
    two.answer("/swarm", swarm("one"));
    line("context use one");
    var shell = open();
    assertThat(type(shell, NAMES)).isEqualTo("one\n");

    line(
        "context rm one; context create one --host %s --host %s".formatted(url("one"), url("two")));
    one.close();
    Files.delete(directory.resolve("one"));

    assertThat(type(shell, NAMES)).startsWith("two\n");
  }

  @Test
  void another_swarm_behind_the_same_context_gets_no_request_until_use() throws IOException {
    var asked = new AtomicInteger();
    two.when("/nodes", asked::incrementAndGet);
    line("context use one");
    var shell = open();
    type(shell, NAMES);
    line("context rm one; context create one --host " + url("two"));
    one.close();
    Files.delete(directory.resolve("one"));

    assertThat(type(shell, NAMES))
        .contains("another swarm answers there now; `use one` switches to it");
    assertThat(asked).hasValue(0);

    assertThat(type(shell, "use one; " + NAMES)).isEqualTo("two\n");
  }

  @Test
  void a_swarm_that_a_flag_has_chosen_stays_chosen() {
    var shell = open("--context", "one");

    assertThat(type(shell, "context use two; " + NAMES))
        .startsWith("two\none\n")
        .contains("this process stays with one");
    assertThat(type(shell, "use two; " + NAMES)).isEqualTo("two\n");
  }

  @Test
  void a_shell_uses_the_context_that_it_has_made_again_itself() {
    var shell = open("--context", "one");
    type(shell, NAMES);

    assertThat(type(shell, "context rm one; " + NAMES)).contains("the context one was removed");
    assertThat(type(shell, "context create one --host " + url("two") + "; " + NAMES))
        .endsWith("two\n");
  }

  @Test
  void use_wants_one_name() {
    assertThat(line("use")).isEqualTo(2);
    assertThat(output())
        .startsWith("error: use takes one context\nhint:  there are: default, both, one, two\n");
    err.reset();
    assertThat(line("--context one")).isEqualTo(2);
    assertThat(output()).startsWith("error: --context needs a name and a command\n");
  }

  @ParameterizedTest
  @CsvSource({
    "logs -tf web, true",
    "service logs --follow=true web, true",
    "logs -t forward, false"
  })
  void only_a_command_that_runs_on_is_pinned_to_its_swarm(String line, boolean isPinned) {
    var program = program(DaemonEndpoint.local(directory.resolve("none")), false);

    program.run(List.of(line.split(" ")));

    assertThat(program.link().pin().isArmed()).isEqualTo(isPinned);
  }
}
