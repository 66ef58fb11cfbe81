package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;
import skep.tui.model.DashEvent;
import skep.tui.model.Streams;
import skep.tui.model.View;

/// Which lines the dashboard refuses, and which it runs beside others. No daemon answers.
final class DashboardCommandsTest {
  private final DashboardCommands commands;

  DashboardCommandsTest(@TempDir Path home) {
    var silence = new PrintStream(OutputStream.nullOutputStream());
    var environment = Map.of("HOME", home.toString(), "PWD", home.toString());
    var console = new Console(silence, silence, false, environment, FakeKeyboard.NOBODY);
    var program = new Program(console, DaemonEndpoint.local(home.resolve("none")), () -> "1.2.3");
    commands = new DashboardCommands(new CurrentContext(program, SystemPacer::new), console);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "compose attach web",
        "compose -p shop stats",
        "--context default compose stats",
        "compose export web",
        "compose commit web",
        "compose push"
      })
  void docker_does_not_get_the_terminal(String line) {
    var outcome = commands.ask(List.of(line.split(" ")));

    assertThat(outcome.err()).contains("needs the terminal; run it at the prompt");
    assertThat(outcome.exit()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "logs -f web | grep 500",
        "--context prod logs -f web",
        "logs --context=prod -tf web",
        "compose events"
      })
  void a_line_that_runs_on_gets_a_view_and_blocks_nothing(String line) {
    var dash = dash(false).type(":" + line + "\n");

    assertThat(dash.model().here().view()).isEqualTo(View.STREAM);
    assertThat(Streams.forwards(dash.model())).isEmpty();
    assertThat(dash.type(":logs web | wc\n").takeCommands()).containsExactly("logs web | wc");
  }

  @ParameterizedTest
  @ValueSource(strings = {"forward web 80", "--context prod forward web 80"})
  void a_forward_needs_no_view(String line) {
    assertThat(Streams.forwards(dash(false).type(":" + line + "\n").model())).containsExactly(line);
  }

  @Test
  void read_only_mode_refuses_a_pipe_that_runs_on() {
    var dash = dash(true).type(":logs -f web | sh\n");

    assertThat(dash.screen()).contains("was not run");
    assertThat(dash.model().streams()).isEmpty();
  }

  @Test
  void tab_completes_after_an_alias() {
    commands.lend("alias sl='service logs'");

    assertThat(commands.complete("sl --fol"))
        .isNotEmpty()
        .isEqualTo(commands.complete("service logs --fol"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"run db mysql -px", "service update --env-add A=x web"})
  void a_line_with_a_secret_is_in_no_history(String line) {
    commands.remember("node ls");
    commands.remember(line);

    assertThat(commands.history()).containsExactly("node ls");
    assertThat(dash(false).type(":" + line + "\n").model().history()).isEmpty();
  }

  @Test
  void only_lines_that_the_editor_can_hold_are_recalled() {
    commands.remember("echo 'a\\tb'");
    commands.remember("service rm a\nps");

    assertThat(commands.history()).containsExactly("echo 'a\\tb'");
  }

  private DashDriver dash(boolean isReadOnly) {
    var model = new DashDriver(Views.NOW).model().withLines(commands);
    return new DashDriver(model.withSettings(model.settings().withIsReadOnly(isReadOnly)))
        .handle(new DashEvent.SwarmChanged(Views.managers(3)));
  }
}
