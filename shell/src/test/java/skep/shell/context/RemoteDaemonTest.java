package skep.shell.context;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.shell.FakeDaemon;
import skep.shell.terminal.Console;

/// A context of three managers, of which the first is dead.
final class RemoteDaemonTest {
  @TempDir Path directory;

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final ConnectionConsole notes = new ConnectionConsole(console(printed));

  @Test
  void a_cancelled_request_keeps_the_connection_that_others_share() throws IOException {
    var remote = remote();
    try (var _ = manager("second")) {
      remote.dial().close();

      Thread.currentThread().interrupt();
      assertThatThrownBy(remote::dial).isInstanceOf(IOException.class);
      assertThat(Thread.interrupted()).isTrue();
      remote.dial().close();
    }

    assertThat(notes()).singleElement().asString().contains("second answers, not");
  }

  @Test
  void a_manager_that_was_passed_over_is_tried_last() throws IOException {
    var remote = remote();
    try (var _ = manager("third")) {
      try (var _ = manager("second")) {
        remote.dial().close();
      }
      // A closed socket accepts connections until its thread has left `accept`.
      Files.deleteIfExists(directory.resolve("second"));
      assertThatThrownBy(remote::dial).isInstanceOf(IOException.class);

      remote.dial().close();
    }

    assertThat(notes().getLast()).contains("third answers, not", "second").doesNotContain("first");
  }

  @Test
  void notes_go_where_they_are_redirected_to() throws IOException {
    try (var _ = manager("second")) {
      try (var _ = notes.redirect(console(OutputStream.nullOutputStream()))) {
        remote().dial().close();
      }
      assertThat(notes()).isEmpty();

      remote().dial().close();
    }

    assertThat(notes()).hasSize(1);
  }

  private FakeDaemon manager(String name) throws IOException {
    var daemon = new FakeDaemon(directory.resolve(name));
    daemon.answer("/info", "{\"Swarm\":{\"LocalNodeState\":\"active\"}}");
    return daemon;
  }

  private RemoteDaemon remote() {
    var ways =
        Stream.of("first", "second", "third")
            .map(name -> new Contexts.Way("unix://" + directory.resolve(name), "", "", "", ""))
            .toList();
    return new RemoteDaemon(new DaemonEndpoint("", ways), notes, new SwarmPin("test"));
  }

  private List<String> notes() {
    return Stream.of(printed.toString(UTF_8).split("note: ")).filter(it -> !it.isEmpty()).toList();
  }

  private static Console console(OutputStream output) {
    var stream = new PrintStream(output, true, UTF_8);
    return new Console(stream, stream, false, Map.of(), Console.Keyboard.NOBODY);
  }
}
