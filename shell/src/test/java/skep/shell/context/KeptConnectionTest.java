package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.project.kit.UserDirectories;
import skep.project.kit.UserError;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.context.Contexts.Context;
import skep.shell.context.Contexts.Way;

class KeptConnectionTest {
  @TempDir Path home;

  private static Context context(String name) {
    var way = new Way("ssh://ops@m1:2222", "/key", "ops@jump", "", "/config");
    return new Context(name, List.of(way), true);
  }

  @Test
  void ssh_connects_as_the_context_says() {
    var environment = Map.of("HOME", "/home/a", "XDG_RUNTIME_DIR", "/run/user/1");

    assertThat(String.join(" ", new KeptConnection(context("prod"), environment).command()))
        .startsWith("ssh -o ControlMaster=auto -o ControlPath=/run/user/1/skep/%C ")
        .endsWith(
            " -F /config -i /key -J ops@jump"
                + " -L /run/user/1/skep/prod.sock:/run/skep/skep.sock ssh://ops@m1:2222 true");
  }

  @Test
  void a_path_that_no_socket_can_have_is_refused() {
    var connection = new KeptConnection(context("prod"), Map.of("HOME", "/" + "a".repeat(100)));

    assertThatExceptionOfType(UserError.class)
        .isThrownBy(connection::command)
        .withMessageContaining("too long");
  }

  /// The launcher would ask the swarm that the context has led to before.
  @Test
  void a_context_that_changes_leaves_no_socket_behind() throws IOException {
    var places = UserDirectories.of(Map.of("HOME", home.toString()));
    var contexts = new Contexts(places);
    var socket = places.runtime().resolve("prod.sock");
    Files.createDirectories(places.runtime());

    Files.createFile(socket);
    contexts.write(context("prod"));
    assertThat(socket).doesNotExist();

    Files.createFile(socket);
    contexts.remove("prod");
    assertThat(socket).doesNotExist();
  }

  @Test
  void a_kept_context_is_read_as_it_was_written() throws IOException {
    var contexts = new Contexts(UserDirectories.of(Map.of("HOME", home.toString())));
    contexts.write(context("prod"));

    assertThat(contexts.read("prod")).contains(context("prod"));
  }

  @Test
  void only_ssh_connections_can_be_kept() {
    Run.of(new FakeApi(), "context create a --host unix:///run/a.sock --keep-connection")
        .exits(2)
        .complains(
            """
            error: there is no SSH connection to unix:///run/a.sock
            hint:  leave --keep-connection out
            """);
  }
}
