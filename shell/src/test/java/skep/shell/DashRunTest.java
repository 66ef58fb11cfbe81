package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.LoginProgress;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.UserError;
import skep.model.Cluster;
import skep.model.ClusterBuilder;
import skep.model.ModelJson;
import skep.shell.terminal.Console;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.live.Dashboard;
import skep.tui.live.Dashboard.CommandRunner;
import skep.tui.model.LocalSetup;
import skep.tui.resources.LocalProjects;
import skep.tui.terminal.DashScreen;

/// The whole dashboard on a terminal of this test's, over a daemon of its own: what it says when
/// things around it go wrong, and how it leaves the terminal.
@Timeout(60)
final class DashRunTest {
  @TempDir private Path directory;
  private FakeTerminal terminal = new FakeTerminal(new Size(100, 30));
  private Optional<FakeDaemon> daemon = Optional.empty();
  private CompletableFuture<Exit> dash = new CompletableFuture<>();

  @BeforeEach
  void startDaemon() throws IOException {
    daemon = Optional.of(new FakeDaemon(socket()));
    answer("/nodes", ModelJson.write(List.copyOf(Views.managers(3).objects().nodes().values())));
    answer(
        "/services", ModelJson.write(List.copyOf(Views.managers(3).objects().services().values())));
    answer("/tasks", ModelJson.write(List.copyOf(Views.managers(3).objects().tasks().values())));
    answer("/swarm", ModelJson.write(cluster()));
    answer("/skep/status", ModelJson.write(Views.status(3)));
    answer("/skep/stats", "{\"Time\":\"2026-01-01T00:00:00Z\",\"Nodes\":[]}");
  }

  @AfterEach
  void stop() throws IOException {
    terminal.hangUp();
    if (daemon.isPresent()) {
      daemon.get().close();
    }
  }

  @Test
  void it_is_left_by_a_key_and_a_confirmation() {
    open();
    terminal.await("HEALTHY");

    terminal.type("q");
    terminal.await("Leave");
    terminal.type("y");

    assertThat(dash.join()).isEqualTo(Exit.OK);
    assertRestored();
  }

  @Test
  void a_terminal_that_is_too_small_is_not_touched() {
    terminal = new FakeTerminal(new Size(59, 14));

    open();

    assertThatThrownBy(dash::join)
        .hasCauseInstanceOf(UserError.class)
        .hasMessageContaining(
            "the terminal is too small for the dashboard: 59 x 14, it needs 60 x 15");
    assertThat(terminal.isTouched()).isFalse();
  }

  @Test
  void a_terminal_that_is_made_too_small_says_so_until_it_is_not() {
    open();
    terminal.await("HEALTHY");

    terminal.resize(new Size(40, 10));
    terminal.await("enlarge the terminal to 60 x 15");
    terminal.forget();
    terminal.resize(new Size(100, 30));

    terminal.await("HEALTHY");
  }

  @Test
  void a_bug_gives_the_terminal_back() {
    open();
    terminal.await("HEALTHY");

    terminal.breakDown();

    assertThatThrownBy(dash::join).hasCauseInstanceOf(IllegalStateException.class);
    assertRestored();
  }

  @Test
  void a_terminal_that_hangs_up_ends_it() {
    open();
    terminal.await("HEALTHY");

    terminal.hangUp();

    assertThatThrownBy(dash::join)
        .isInstanceOf(CompletionException.class)
        .hasMessageContaining("the terminal is gone");
    assertRestored();
  }

  @Test
  void a_daemon_that_goes_away_is_waited_for() throws IOException {
    open();
    terminal.await("HEALTHY");

    daemon.orElseThrow().close();
    terminal.await("OFFLINE");
    Files.delete(socket());
    terminal.forget();
    startDaemon();

    terminal.await("via");
  }

  @Test
  void a_daemon_of_another_version_is_named_and_asked_again() {
    answer("/tasks", "{\"Tasks\":\"of a later version\"}");
    open();
    terminal.await("the daemon's API differs from this program's");

    answer("/tasks", "[]");

    terminal.await("HEALTHY");
  }

  @Test
  void a_change_of_another_version_does_not_silence_what_follows() throws IOException {
    open();
    terminal.await("HEALTHY");
    Await.await("it follows", () -> daemon.orElseThrow().followers() == 1);

    daemon.orElseThrow().tell("node", "n", List.of("not", "a", "node"));

    terminal.type("6");
    terminal.await("lost: the daemon's API differs");
    Await.await("it follows again", () -> daemon.orElseThrow().followers() == 2);
  }

  @Test
  void a_command_line_can_be_copied_to_the_clipboard() {
    open();
    terminal.await("HEALTHY");

    terminal.type(":");
    terminal.type("node ls");
    terminal.type("\n");
    terminal.await("y copy command");
    terminal.type("y");

    terminal.awaitRaw("\u001b]52;c;");
  }

  @Test
  void a_command_asks_for_a_name_and_a_secret_and_the_next_one_is_cancelled() {
    answer("/skep/registries", "{\"ID\":\"registry.test\"}");
    open();
    terminal.await("HEALTHY");

    terminal.type(":registry login registry.test\n");
    terminal.awaitRedrawn("Username:");
    terminal.type("ann\n");
    terminal.awaitRedrawn("Password:");
    terminal.type("hunter2\n");
    terminal.awaitRedrawn("done");
    assertThat(terminal.output()).doesNotContain("hunter2");

    terminal.type("\n:registry login other.test\n");
    terminal.awaitRedrawn("other.test");
    terminal.forget();
    terminal.awaitRedrawn("Username:");
    terminal.type("\u0003");
    terminal.awaitRedrawn("stopped");

    terminal.type(":service edit web\n");
    terminal.awaitRedrawn("the editor needs the terminal");
  }

  @Test
  void the_programs_name_alone_shows_what_there_is() {
    open();
    terminal.await("HEALTHY");

    terminal.type(":");
    terminal.type("docker");
    terminal.type("\n");

    // One word: cells that were blank before are not written again.
    terminal.await("Usage:");
  }

  @Test
  void mistakes_in_the_keymap_are_reported_and_its_defaults_hold() throws IOException {
    Files.createDirectories(directory.resolve("skep"));
    Files.writeString(directory.resolve("skep/keys.yaml"), "describe: [i]\nfly: [x]\nhelp: [i]\n");

    open();

    terminal.await("is not used: ");
    terminal.await("fly");
    terminal.type("?");
    terminal.await("Keys");
  }

  @Test
  void a_filter_that_is_not_an_expression_is_reported_and_hides_nothing() {
    open();
    terminal.await("HEALTHY");
    terminal.type("2");
    terminal.await("m1");

    terminal.type("/");
    terminal.type("m1[");

    terminal.await("no regular expression");
  }

  @Test
  void no_keymap_is_read_through_the_working_directory() throws IOException {
    Files.createDirectories(directory.resolve("skep"));
    Files.writeString(directory.resolve("skep/keys.yaml"), "fly: [x]\n");

    open(Path.of("").toAbsolutePath().relativize(directory).toString());

    terminal.awaitRedrawn("HEALTHY");
    assertThat(terminal.output()).doesNotContain("keys.yaml");
  }

  @Test
  void an_empty_config_home_stands_for_the_usual_one() throws IOException {
    Files.createDirectories(directory.resolve(".config/skep"));
    Files.writeString(directory.resolve(".config/skep/keys.yaml"), "fly: [x]\n");

    open("");

    terminal.awaitRedrawn("HEALTHY");
    assertThat(terminal.output()).contains("keys.yaml");
  }

  @Test
  void an_action_ends_while_an_earlier_one_still_waits_for_the_daemon() {
    var release = new CompletableFuture<String>();
    answer("/networks/slow", "{}");
    daemon.orElseThrow().when("/networks/slow", release::join);
    open();
    terminal.await("HEALTHY");
    try {
      List.of(":network rm slow", "\n").forEach(terminal::type);
      terminal.awaitRedrawn("running ...");
      List.of(":context rm nowhere", "\n").forEach(terminal::type);
      terminal.awaitRedrawn("no context nowhere");
      terminal.forget();
      terminal.awaitRedrawn("running ...");
    } finally {
      release.complete("");
    }
  }

  @Test
  void a_late_event_of_the_old_swarm_is_dropped_after_a_switch() throws Exception {
    var late = new CompletableFuture<String>();
    var connection = new AtomicReference<>(connection("old", late));
    var next = connection("staging", CompletableFuture.completedFuture("fresh"));
    InvocationHandler shell =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "connection" -> connection.get();
              case "bind" ->
                  new CommandRunner.BoundShell() {
                    @Override
                    public CommandRunner.Outcome run(String line, CommandRunner.Dialog dialog) {
                      return new CommandRunner.Outcome(0, "switched", "");
                    }

                    @Override
                    public void applySwitch() {
                      connection.set(next);
                    }
                  };
              default ->
                  method.isDefault()
                      ? InvocationHandler.invokeDefault(proxy, method, arguments)
                      : List.of();
            };
    var runner =
        (CommandRunner)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CommandRunner.class}, shell);
    var setup =
        new Dashboard.Setup(runner, KeyMap.DEFAULT, false, false, List.of(), Optional.empty());
    try (var screen = new DashScreen(terminal, Map.of("TERM", "xterm"))) {
      Thread.ofPlatform().daemon().start(new FutureTask<>(() -> Dashboard.run(setup, screen)));
      terminal.await("HEALTHY");
      terminal.type(":use staging\n");
      terminal.awaitRedrawn("switched");
      terminal.forget();
      terminal.awaitRedrawn("HEALTHY");

      late.complete("stale");

      List.of("3", "a", "e").forEach(terminal::type);
      terminal.awaitRedrawn("deploy fresh?");
    }
  }

  private Dashboard.Connection connection(String name, CompletableFuture<String> project) {
    return new Dashboard.Connection(
        ApiClient.unix(socket()),
        0,
        name,
        LocalSetup.OF_SWARM,
        Optional.empty(),
        () -> LoginProgress.NONE,
        () -> new LocalProjects(Optional.empty(), new TreeMap<>(), Optional.of(project.join())));
  }

  private void open() {
    open(directory.toString());
  }

  private void open(String configHome) {
    var console =
        new Console(
            new PrintStream(new ByteArrayOutputStream()),
            new PrintStream(new ByteArrayOutputStream()),
            true,
            Map.of(
                "HOME",
                directory.toString(),
                "XDG_CONFIG_HOME",
                configHome,
                "TERM",
                "xterm-256color",
                "LANG",
                "C.UTF-8"),
            FakeKeyboard.NOBODY);
    var context =
        LocalProgram.over(ApiClient.unix(socket()), console).context(console, new Standing());
    dash =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return DashCommand.open(context, terminal, false, false);
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            command -> Thread.ofPlatform().daemon(true).start(command));
  }

  /// As a shell finds it: cooked, on its main screen, with a cursor.
  private void assertRestored() {
    Await.await("the terminal is restored", () -> !terminal.isRaw());
    assertThat(terminal.output()).endsWith("\u001b[?1049l").contains("\u001b[?25h");
  }

  private Path socket() {
    return directory.resolve("s");
  }

  private void answer(String path, String json) {
    daemon.orElseThrow().answer(path, json);
  }

  static Cluster cluster() {
    return ClusterBuilder.builder().id("c").build();
  }

  /// Nobody waits here.
  private static final class Standing implements Pacer {
    @Override
    public Instant now() {
      return Run.START;
    }

    @Override
    public void pause(Duration length) {}

    @Override
    public Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }
  }
}
