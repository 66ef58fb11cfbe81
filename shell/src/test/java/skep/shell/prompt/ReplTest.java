package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.shell.CommandsForTests;
import skep.shell.line.InputLine;
import skep.shell.prompt.WordKinds.WordKind;
import skep.shell.terminal.SharedTerminal;

class ReplTest {
  @TempDir Path directory;

  private Typed typed(String... lines) throws IOException {
    return Typed.keys(String.join("\n", lines) + "\n", directory.toString());
  }

  private Path history() {
    return directory.resolve("skep/history");
  }

  @Test
  void lines_are_run_and_shown_without_an_escape() throws IOException {
    var typed = typed("docker node ls --format '{{.Hostname}}'", "nod lss", "why", "exit");

    assertThat(typed.screen())
        .doesNotContain("\033")
        .contains("m1\nm2\n")
        .contains("error: unknown command: skep nod\nhint:  did you mean skep node?")
        .contains("`nod lss` ended with exit code 2 (usage)");
    assertThat(typed.exit()).isZero();
  }

  @Test
  void the_output_of_a_job_carries_its_number() throws IOException {
    assertThat(typed("echo x & fg", "exit").screen()).contains("[1] x\n", "[1] done  echo x\n");
  }

  @Test
  void the_first_screen_names_the_ways_to_begin() throws IOException {
    assertThat(typed("!sleep 0.5", "exit").screen())
        .contains("No daemon answers here. Ways to begin:", "swarm init", "swarm join", "demo")
        .contains("[prod NO-DAEMON] >");
  }

  @Test
  void a_terminal_that_this_host_does_not_know_is_taken_for_an_xterm() {
    assertThat(SharedTerminal.type(Map.of("TERM", "newest-terminal"))).isEqualTo("xterm-256color");
    assertThat(SharedTerminal.type(Map.of("TERM", "dumb"))).isEqualTo("dumb");
    assertThat(SharedTerminal.type(Map.of())).isEqualTo("dumb");
  }

  @Test
  void a_line_goes_on_until_it_is_whole() throws IOException {
    var file = directory.resolve("lines");

    assertThat(typed("echo 'a", "b' |", "wc -l > " + file, "exit 3").exit()).isEqualTo(3);

    assertThat(file).hasContent("2\n");
  }

  @Test
  void the_end_of_input_leaves_with_the_last_code() throws IOException {
    assertThat(typed("node inspect nobody").exit()).isEqualTo(3);
  }

  @Test
  void history_is_kept_between_shells_without_secrets_and_for_its_owner_only() throws IOException {
    typed(
        "node ls",
        "swarm join --token SKEPTKN-1-abc 10.0.0.1:2377",
        "env set -p shop A=hush",
        "config:set A=hush",
        "secrets set A=hush",
        "service create -e DB_PASSWORD=x i");

    var second = typed("history");

    assertThat(second.screen()).contains("    1  node ls");
    assertThat(Files.readString(history()))
        .contains("node ls")
        .doesNotContain("SKEPTKN", "PASSWORD", "hush");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(history())))
        .isEqualTo("rw-------");
  }

  @Test
  void two_shells_at_once_both_keep_their_lines() throws Exception {
    var first = Thread.ofPlatform().start(() -> quietly("echo one", "!sleep 0.3", "echo two"));
    quietly("echo three", "!sleep 0.1", "echo four");
    first.join();

    assertThat(Files.readString(history()))
        .contains("echo one", "echo two", "echo three", "echo four");
  }

  @Test
  void the_shell_and_the_dashboard_read_each_other_s_lines_unchanged() throws IOException {
    var lines = List.of("echo '{{.Name}}\\t$1\\n\\\\'", "echo 'a\nb'");
    var file = new HistoryFile(history());
    lines.forEach(file::add);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(history())))
        .isEqualTo("rw-------");
    assertThat(typed("history").screen()).contains("1  " + lines.get(0), "2  " + lines.get(1));

    typed(lines.get(0), lines.get(1), " echo unlisted");

    assertThat(file.lines(3)).containsExactly("history", lines.get(0), lines.get(1));
  }

  @Test
  void the_shell_recalls_what_was_added_while_the_dashboard_was_open() throws IOException {
    var typed = typed(" !echo 1:ps >> " + history(), "dash --help", "history");

    assertThat(typed.screen()).contains("1  ps", "2  dash --help", "3  history");
    assertThat(new HistoryFile(history()).lines(9)).containsExactly("ps", "dash --help", "history");
  }

  @Test
  void files_of_earlier_versions_and_damaged_ones_are_read_whole() throws IOException {
    var file = new HistoryFile(history());
    file.prepare();
    Files.writeString(history(), "1:a\\\\tb\\nc\n2:a\\tb\\\nno stamp\n3:4:\u00ff\n", ISO_8859_1);

    assertThat(file.lines(9)).containsExactly("a\\tb\nc", "a\\tb\\", "no stamp", "4:\ufffd");
  }

  @Test
  void a_long_history_loses_its_oldest_lines() throws IOException {
    var file = new HistoryFile(history());
    file.prepare();
    Files.writeString(history(), ("1:" + "x".repeat(60) + "\n").repeat(20_000) + "2:ps\n");

    file.add("top");

    assertThat(file.lines(30_000)).hasSize(10_001).endsWith("ps", "top");
  }

  private void quietly(String... lines) {
    try {
      typed(lines);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void a_history_that_cannot_be_used_is_reported_in_one_line() throws IOException {
    Files.createDirectories(history());

    var typed = typed("echo fine", "history");

    assertThat(typed.screen().lines().filter(line -> line.startsWith("warning:")))
        .singleElement()
        .asString()
        .startsWith("warning: no history is kept: cannot use " + history());
    assertThat(typed.screen()).contains("    1  echo fine");
  }

  @Test
  void a_question_mark_at_the_end_asks_for_help() throws IOException {
    assertThat(typed("node rm ?").screen())
        .contains("Usage:  skep node rm [OPTIONS] NODE [NODE...]");
  }

  @Test
  void help_lists_the_words_of_the_line_too() throws IOException {
    assertThat(typed("help", "help watch").screen())
        .containsSubsequence("  up ", "Daily Commands:", "Builtins:", "  alias ")
        .contains("  watch ", "/bin/sh")
        .contains("Usage:  watch [-n SECONDS] COMMAND");
    assertThat(typed("help --all").screen()).containsSubsequence("  node ls ", "Builtins:");
  }

  @Test
  void words_are_known_or_not() {
    var kinds = new WordKinds(CommandsForTests.table(), Set.of("watch"));
    var line = "docker node ls --quiet --nope 'x' | grep y";

    assertThat(kinds.of(InputLine.last(line).words(), -1, Set.of("a")))
        .containsExactly(
            WordKind.COMMAND,
            WordKind.COMMAND,
            WordKind.COMMAND,
            WordKind.FLAG,
            WordKind.UNKNOWN,
            WordKind.QUOTED);
    assertThat(kinds.of(InputLine.last("a").words(), -1, Set.of("a")))
        .containsExactly(WordKind.COMMAND);
  }

  @Test
  void a_word_being_typed_is_not_yet_unknown() {
    var kinds = new WordKinds(CommandsForTests.table(), Set.of());

    assertThat(kinds.of(InputLine.last("nod").words(), 3, Set.of()))
        .isEqualTo(List.of(WordKind.PLAIN));
    assertThat(kinds.of(InputLine.last("nox").words(), 3, Set.of()))
        .isEqualTo(List.of(WordKind.UNKNOWN));
  }
}
