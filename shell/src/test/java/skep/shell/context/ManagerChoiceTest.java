package skep.shell.context;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.common.UserDirectories;
import skep.shell.FakeDaemon;
import skep.shell.terminal.Console;

/// A context that bootstrap wrote for the manager `m` and the workers `a` and `b`.
final class ManagerChoiceTest {
  @TempDir Path home;
  private final Map<String, FakeDaemon> daemons = new TreeMap<>();
  private final List<String> probed = new CopyOnWriteArrayList<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();

  @BeforeEach
  void start() throws IOException {
    for (var name : List.of("m", "a", "b")) {
      var daemon = new FakeDaemon(home.resolve(name));
      daemons.put(name, daemon);
      daemon.answer("/name", name);
      daemon.when("/name", () -> asked.add(name));
      daemon.when("/info", () -> probed.add(name));
      become(name, "active", name.equals("m"), "ours");
    }
    new Contexts(UserDirectories.of(environment()))
        .write(
            new Contexts.Context(
                "prod",
                List.of(way("m")),
                Optional.of(List.of(way("a"), way("b"))),
                Optional.empty()));
  }

  @AfterEach
  void stop() throws IOException {
    for (var daemon : daemons.values()) {
      daemon.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"dead", "demoted", "locked", "cut off", "inactive"})
  void a_request_goes_once_to_the_promoted_host_which_is_then_tried_first(String fault)
      throws IOException {
    become("b", "active", true, "ours");
    fail(fault);

    ask(command());
    assertThat(asked).containsExactly("b");

    probed.clear();
    ask(command());
    assertThat(probed).startsWith("b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"demoted", "cut off"})
  void an_open_connection_moves_to_a_working_manager(String fault) throws Exception {
    var shell = command();
    assertThat(ask(shell)).isEqualTo("m");
    become("b", "active", true, "ours");
    fail(fault);

    for (int poll = 0; !ask(shell).equals("b"); poll++) {
      assertThat(poll).isLessThan(300);
      Thread.sleep(100);
    }
    assertThat(asked).doesNotContain("a");
  }

  @Test
  void neither_a_worker_nor_a_manager_of_another_swarm_gets_a_request() throws IOException {
    ask(command());
    become("b", "active", true, "theirs");
    fail("dead");
    probed.clear();
    var dashboard = command();

    for (int attempt = 0; attempt < 3; attempt++) {
      assertThatThrownBy(() -> ask(dashboard))
          .hasMessageContainingAll("a: it is not a manager", "b: it is in another swarm");
    }
    assertThat(asked).containsExactly("m");
    assertThat(probed).as("retries do not log in again").containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void without_any_quorum_a_manager_serves_and_the_next_command_does_not_search()
      throws IOException {
    fail("cut off");

    assertThat(List.of(ask(command()), ask(command()))).containsOnly("m");
    assertThat(probed).containsOnlyOnce("b");
  }

  private void fail(String fault) throws IOException {
    switch (fault) {
      case "dead" -> Files.delete(home.resolve("m"));
      case "demoted" -> become("m", "active", false, "");
      case "cut off" -> Objects.requireNonNull(daemons.get("m")).setQuorum(false);
      default -> become("m", fault, false, "");
    }
  }

  private void become(String name, String state, boolean isManager, String swarm) {
    Objects.requireNonNull(daemons.get(name))
        .answer(
            "/info",
            "{\"Swarm\":{\"LocalNodeState\":\"%s\",\"ControlAvailable\":%s,\"Cluster\":{\"ID\":\"%s\"}}}"
                .formatted(state, isManager, swarm));
  }

  private Contexts.Way way(String name) {
    return DaemonEndpoint.way("unix://" + home.resolve(name));
  }

  private Map<String, String> environment() {
    return Map.of("HOME", home.toString(), "SKEP_CONTEXT", "prod");
  }

  private RemoteDaemon command() {
    var silence = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
    var console = new Console(silence, silence, false, environment(), Console.Keyboard.NOBODY);
    return new RemoteDaemon(
        DaemonEndpoint.of(List.of(), environment()),
        new ConnectionConsole(console),
        new SwarmPin("prod"));
  }

  private static String ask(RemoteDaemon remote) {
    return remote.client().get("/name").body();
  }
}
