package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import skep.base.text.ShellWords;
import skep.cluster.node.RealSwarm;

/// The input and output of `exec` in a real process of skep, in a pseudo-terminal.
@ExtendWith(RealSwarm.Shared.class)
final class ExecStreamsProcessTest {
  private static final String WARNING = "-T sends it";

  private static RealSwarm swarm;
  @TempDir static Path directory;

  @BeforeAll
  static void start(RealSwarm shared) throws IOException {
    swarm = shared;
    var dump = new byte[3 << 20];
    new Random(1).nextBytes(dump);
    System.arraycopy("a\r\nb\n".getBytes(UTF_8), 0, dump, 300, 5);
    for (int i = 0; i < 256; i++) {
      dump[i] = (byte) (255 - i);
    }
    Files.write(directory.resolve("dump"), dump);
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: streams
        services:
          db: {image: registry.test/db, deploy: {update_config: {monitor: 10ms}}}
        """);
    compose("up -d");
  }

  @AfterAll
  static void removeProject() {
    compose("down --purge --yes");
  }

  private static void compose(String line) {
    var environment = Map.of("HOME", "/nowhere", "PWD", directory.toString());
    swarm.skep(environment, "compose " + line).exits(0);
  }

  private static Pty terminal(String script) throws IOException {
    var skep = ChildJvm.command().stream().map(ShellWords::quoted).collect(joining(" "));
    var file = Files.createTempFile(directory, "script", ".sh");
    Files.writeString(
        file,
        "cd '%s'; export HOME=$PWD; skep() { %s \"$@\"; }\n%s\necho finished"
            .formatted(directory, skep, script));
    return new Pty(swarm.socket(3), 200, 24, "sh " + file);
  }

  private static String sh(String script) throws IOException {
    try (var terminal = terminal(script)) {
      terminal.await("finished");
      return terminal.text().replace("\r", "");
    }
  }

  private static void assertDumps(String... names) {
    for (var name : names) {
      assertThat(directory.resolve(name)).hasSameBinaryContentAs(directory.resolve("dump"));
    }
  }

  @Test
  void a_dump_keeps_its_bytes_in_sh() throws IOException {
    var text =
        sh(
            """
            skep exec -T db cat < dump > file
            cat dump | skep exec -T db cat | cat > piped
            skep compose exec db cat < dump > composed
            """);

    assertThat(text).isEqualTo("finished\n");
    assertDumps("file", "piped", "composed");
  }

  @Test
  void a_dump_keeps_its_bytes_at_the_prompt_which_loses_no_key() throws IOException {
    try (var terminal = terminal("skep")) {
      for (var line :
          List.of(
              "exec -T db cat < dump > a",
              "exec -T db echo does not read > /dev/null",
              "exec db cat > /dev/null",
              "exec -T db cat < dump | cat > b",
              "compose exec db cat > c 2>&1 < dump")) {
        terminal.await("\033[?2004h"); // The editor reads a line.
        terminal.quiet();
        terminal.type(line + "; echo code=$?\r");
        terminal.await("code=0");
      }
    }
    assertDumps("a", "b", "c");
  }

  @Test
  void only_a_command_in_the_foreground_gets_a_terminal() throws IOException {
    var script =
        """
        skep exec db size 2> /dev/null
        set -m; skep exec db size & wait; echo last
        skep exec db size
        """;
    try (var terminal = terminal(script)) {
      terminal.await("200x24");
      terminal.type("\004");
      terminal.await("finished");

      assertThat(terminal.text()).containsSubsequence("last", "200x24");
    }
  }

  @Test
  void waiting_input_is_reported_and_left_for_the_next_reader() throws IOException {
    assertThat(sh("printf 'a\\nb\\n' | while read x; do skep exec db echo got $x; done"))
        .containsOnlyOnce(WARNING)
        .contains("got a\ngot b\n");
  }

  @Test
  void a_file_that_the_command_would_not_get_is_refused() throws IOException {
    var text =
        sh(
            """
            echo a > lines; echo b >> lines
            skep exec db echo ran < lines; echo code=$?
            while read x; do skep exec db echo got $x; done < lines
            """);

    assertThat(text).contains(WARNING, "code=2", "got a\ngot b\n").doesNotContain("ran\n");
  }

  @Test
  void a_closed_input_is_empty() throws IOException {
    assertThat(sh("skep exec db cat <&-")).isEqualTo("finished\n");
  }

  @Test
  void a_script_on_standard_input_is_not_the_input_of_its_commands() throws IOException {
    assertThat(sh("printf 'exec db cat\\nexec -T db cat\\nexec db echo last\\n' | skep"))
        .isEqualTo("last\nfinished\n");
  }

  @Test
  void input_that_does_not_arrive_is_a_failure() throws IOException {
    var text =
        sh(
            """
            skep exec -T db cat < .; echo unread=$?
            { skep exec -T db cat < /dev/zero; echo cut=$? >&2; } | true
            """);

    assertThat(text).contains("cannot read standard input", "unread=1", "cut=1");
  }

  @Test
  void a_killed_skep_is_a_failure_for_the_rest_of_its_line() throws IOException {
    var script =
        """
        skep -c 'exec -T db cat < /dev/zero |
          sh -c "head -c 1; kill -9 $PPID; cat" > /dev/null && echo moved > end || echo kept > end'
        until [ -s end ]; do sleep 0.1; done; cat end
        """;

    assertThat(sh(script)).endsWith("kept\nfinished\n");
  }
}
