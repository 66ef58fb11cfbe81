package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.text.ShellWords;
import skep.model.ModelJson;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;

/// Copies a command in the dashboard of the swarm `one`, and pastes it into a shell that uses
/// `two`.
final class DashPasteTest {
  @TempDir Path home;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private FakeDaemon one;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private FakeDaemon two;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  @BeforeEach
  void start() throws IOException {
    one = daemon("one");
    two = daemon("two");
    run(Map.of(), List.of("context", "use", "two"));
    assertThat(paste("skep node ls --format name")).isEqualTo("two");
  }

  private FakeDaemon daemon(String name) throws IOException {
    var daemon = new FakeDaemon(home.resolve(name));
    daemon.answer("/nodes", ModelJson.write(List.of(Views.node(name, "ready"))));
    daemon.answer("/info", "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"active\"}}");
    daemon.answer("/swarm", "{\"ID\":\"%s\"}".formatted(name));
    daemon.answer("/skep/status", ModelJson.write(Views.status(3)));
    run(Map.of(), List.of("context", "create", name, "--host", url(name)));
    return daemon;
  }

  private String url(String name) {
    return "unix://" + home.resolve(name);
  }

  @ParameterizedTest
  @CsvSource({
    "node ls --format name, one",
    "node ls --format name && node ls --format name, one one",
    "--context two node ls --format name, two",
    "node ls --format name --context two && node ls --format name, two one"
  })
  void a_pasted_command_acts_on_the_swarm_of_the_dashboard(String line, String printed) {
    for (var chosen : List.of(Map.of("SKEP_CONTEXT", "one"), Map.of("SKEP_HOST", url("one")))) {
      assertThat(paste(copied(chosen, ":" + line + "\ny"))).isEqualTo(printed);
    }
  }

  @Test
  void every_kind_of_copied_command_names_the_context() {
    var chosen = Map.of("SKEP_CONTEXT", "one");

    assertThat(copied(chosen, "3L$")).startsWith("skep --context one logs -f");
    assertThat(copied(chosen, ":forward web 80\ny")).isEqualTo("skep --context one forward web 80");
    assertThat(copied(Map.of("SKEP_CONTEXT", "default"), ":node ls\ny"))
        .isEqualTo("skep --context default node ls");
  }

  private String copied(Map<String, String> variables, String keys) {
    var console = console(variables);
    var program =
        new Program(console, DaemonEndpoint.of(List.of(), console.environment()), () -> "1.2.3");
    var commands = new DashboardCommands(new CurrentContext(program, SystemPacer::new), console);
    var model = new DashDriver(Views.NOW).model().withLines(commands);
    var dash = new DashDriver(model.withSetup(commands.connection().setup()));
    dash.handle(new DashEvent.SwarmChanged(Views.managers(3))).type(keys);
    return dash.calls.stream()
        .filter(DashCall.Copy.class::isInstance)
        .map(call -> ((DashCall.Copy) call).text())
        .findFirst()
        .orElseThrow(() -> new AssertionError(dash.screen()));
  }

  /// Splits the line as bash does, and runs it.
  private String paste(String line) {
    var words = ShellWords.split(line);
    var assignment = "SKEP_HOST=";
    var variables =
        line.startsWith(assignment)
            ? Map.of("SKEP_HOST", words.getFirst().substring(assignment.length()))
            : Map.<String, String>of();
    return run(variables, words.subList(words.indexOf("skep") + 1, words.size()));
  }

  private String run(Map<String, String> variables, List<String> words) {
    output.reset();
    var console = console(variables);
    var endpoint = DaemonEndpoint.of(words, console.environment());
    new Program(console, endpoint, () -> "1.2.3").run(endpoint.words());
    console.out().flush();
    return output.toString(UTF_8).strip().replace('\n', ' ');
  }

  private Console console(Map<String, String> variables) {
    var environment = new TreeMap<>(variables);
    environment.putAll(Map.of("HOME", home.toString(), "PWD", home.toString()));
    var stream = new PrintStream(output, false, UTF_8);
    return new Console(stream, stream, false, environment, FakeKeyboard.NOBODY);
  }
}
