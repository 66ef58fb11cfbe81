package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.LoginProgress;
import skep.client.ApiClient;
import skep.shell.Program.TrainingDaemon;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.live.Dashboard;
import skep.tui.live.Dashboard.CommandRunner;
import skep.tui.model.DemoMode;
import skep.tui.model.DemoTour.Step;
import skep.tui.model.LocalSetup;
import skep.tui.resources.LocalProjects;
import skep.tui.terminal.DashScreen;

/// The dashboard before its swarm answers: while a demo forms, and while a login asks.
@Timeout(120)
final class DashStartTest {
  @TempDir Path directory;
  private final FakeTerminal terminal = new FakeTerminal(new Size(100, 30));
  private DashScreen screen = new DashScreen(terminal, Map.of("TERM", "xterm"));
  private final FormingDemo demo = new FormingDemo();

  @AfterEach
  void stop() {
    terminal.hangUp();
  }

  @Test
  void the_demo_forms_on_the_screen_and_then_begins_its_tour() throws IOException {
    var _ = open();
    terminal.awaitRedrawn("The first manager starts");
    terminal.type("K");
    terminal.awaitRedrawn("not yet");

    try (var _ = new TrainingDaemon(directory.resolve("s"))) {
      demo.step = Optional.of(Step.JOINING);
      terminal.awaitRedrawn("nginx");
      assertThat(terminal.output()).doesNotContain("OFFLINE", "quorum", "ends tour");

      demo.step = Optional.of(Step.STARTING);
      terminal.awaitRedrawn("ends tour");
      terminal.awaitRedrawn(demo.greeting());
    }
  }

  @ParameterizedTest
  @CsvSource({"JOINING, nginx", "STARTING, ends tour"})
  void the_tour_waits_while_the_user_is_at_the_prompt(Step formed, String before) throws Exception {
    try (var _ = new TrainingDaemon(directory.resolve("s"))) {
      demo.step = Optional.of(formed);
      var first = open();
      terminal.awaitRedrawn(before);
      terminal.type("P");
      assertThat(first.get()).isEqualTo(Dashboard.Departure.TO_PROMPT);
      assertThat(demo.tour).contains(formed == Step.STARTING ? Step.KILL : formed);
      screen.close();
      terminal.forget();

      demo.step = Optional.of(Step.STARTING);
      screen = new DashScreen(terminal, Map.of("TERM", "xterm"));
      var _ = open();

      terminal.awaitRedrawn("nginx");
      terminal.awaitRedrawn("ends tour");
    }
  }

  @Test
  void a_demo_that_cannot_form_ends_with_the_reason() {
    var dashboard = open();
    terminal.awaitRedrawn("The first manager starts");

    demo.step = Optional.empty();

    assertThatThrownBy(dashboard::get).hasMessageContaining("no free ports");
  }

  @Test
  void a_question_of_the_login_gets_the_terminal_and_its_keys() throws IOException {
    var _ = open();

    assertThat(screen.pause()).isTrue();
    assertThat(screen.pause()).as("a second question").isTrue();
    assertThat(terminal.isRaw()).isFalse();
    terminal.type("K");
    assertThat(terminal.read()).isEqualTo((int) 'K');

    terminal.forget();
    screen.resume();
    terminal.await("manager");
    assertThat(terminal.isRaw()).isTrue();
  }

  @Test
  void a_login_asks_nothing_after_the_dashboard_has_ended() {
    screen.close();

    assertThat(screen.pause()).isFalse();
  }

  private FutureTask<Dashboard.Departure> open() {
    var connection =
        new Dashboard.Connection(
            ApiClient.unix(directory.resolve("s")),
            0,
            "demo",
            LocalSetup.OF_SWARM,
            Optional.of(demo),
            () -> LoginProgress.NONE,
            () -> LocalProjects.NONE);
    InvocationHandler shell =
        (proxy, method, arguments) ->
            method.isDefault()
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : method.getName().equals("connection") ? connection : List.of();
    var runner =
        (CommandRunner)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CommandRunner.class}, shell);
    var setup =
        new Dashboard.Setup(runner, KeyMap.DEFAULT, false, false, List.of(), Optional.empty());
    var dashboard = new FutureTask<>(() -> Dashboard.run(setup, screen));
    Thread.ofPlatform().daemon().start(dashboard);
    return dashboard;
  }

  private static final class FormingDemo implements Dashboard.DemoNodes {
    /// Empty after a failure.
    volatile Optional<Step> step = Optional.of(Step.FOUNDING);

    volatile Optional<Step> tour = Optional.of(Step.FOUNDING);

    @Override
    public Optional<Step> tour() {
      return tour;
    }

    @Override
    public void pauseTour(Optional<Step> at) {
      tour = at;
    }

    @Override
    public DemoMode mode() {
      return new DemoMode(DemoMode.Kind.FIRST_SCREEN, OptionalInt.empty());
    }

    @Override
    public void watch(Runnable listener) {}

    @Override
    public Step step() throws IOException {
      return step.orElseThrow(() -> new IOException("no free ports"));
    }

    @Override
    public String greeting() {
      return "greetings";
    }

    @Override
    public void kill(String name) {}

    @Override
    public List<String> revive() {
      return List.of();
    }
  }
}
