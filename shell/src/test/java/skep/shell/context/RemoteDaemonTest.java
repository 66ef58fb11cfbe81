package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.shell.FakeDaemon;
import skep.shell.kit.Console;

/// A context of three managers, of which the first is dead.
final class RemoteDaemonTest {
  @TempDir Path directory;

  private final List<String> printed = new ArrayList<>();
  private final ConnectionNotes notes = new ConnectionNotes(printed::add);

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

    assertThat(printed).singleElement().asString().contains("second answers, not");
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

    assertThat(printed.getLast()).contains("third answers, not", "second").doesNotContain("first");
  }

  @Test
  void muted_notes_are_dropped() throws IOException {
    try (var _ = manager("second")) {
      try (var _ = notes.mute()) {
        remote().dial().close();
      }
      assertThat(printed).isEmpty();

      remote().dial().close();
    }

    assertThat(printed).hasSize(1);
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
    var silence = new PrintStream(OutputStream.nullOutputStream());
    var console = new Console(silence, silence, false, Map.of(), Console.Keyboard.NOBODY);
    return new RemoteDaemon(new DaemonEndpoint("", ways, List.of()), console, notes);
  }
}
