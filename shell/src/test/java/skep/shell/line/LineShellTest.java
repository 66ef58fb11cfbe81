package skep.shell.line;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.line.Builtins.Builtin;

class LineShellTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node ls",
        "skep node ls",
        "docker node ls",
        "$ docker node ls",
        "sudo docker node ls",
        "skep docker node ls"
      })
  void the_programs_own_name_is_swallowed(String line) {
    new Lined().line(line).exits(0).prints("[node, ls]\n");
  }

  /// Services have commands of the same names, or none.
  @ParameterizedTest
  @CsvSource({
    "docker ps -a --no-trunc | cat, ps -a --no-trunc",
    "$ docker run --rm alpine date, run --rm alpine date",
    "sudo docker image ls, image ls",
    "docker volume ls, volume ls"
  })
  void what_is_about_containers_goes_to_docker_itself(String line, String words) throws Exception {
    var docker = directory.resolve("docker");
    Files.writeString(docker, "#!/bin/sh\necho \"$DOCKER_HOST: $*\"\n");
    assertThat(docker.toFile().setExecutable(true)).isTrue();
    var lined = new Lined("PATH='%s':$PATH; ".formatted(directory));

    lined.line(line).exits(0).prints("unix:///run/skep/skep.sock: " + words + "\n");
  }

  @Test
  void the_rest_of_a_line_is_the_shells_and_the_commands_own_failure_counts_first() {
    new Lined().line("lines b a b | sort | uniq -c").exits(0).prints("      1 a\n      2 b\n");
    new Lined().line("fail 3 | wc -l").exits(3).prints("0\n").complains("error: failed\n");
    new Lined().line("lines a | grep b").exits(1).prints("");
    new Lined().line("lines a b | awk '{ n++ } END { print n; exit 4 }'").exits(4).prints("2\n");
  }

  @ParameterizedTest
  @CsvSource({
    "note a; note b, ab, 0",
    "; note a;; note b;, ab, 0",
    "note a && note b || note c, ab, 0",
    "fail 3 && note b || note c, c, 0",
    "note a || note b && note c, ac, 0",
    "note a && fail 3 && note b, a, 3",
    "fail 3 || exit 4 || note a; note b, '', 4",
    "fail 130 || note a; note b, '', 130",
    "'note a; note b &&\n\n note c', abc, 0",
    "'note a && \\\n !exit 7', a, 7",
    "note a; note b && && note c, '', 2",
    "note a; note b ||, '', 2",
    "note a && fail 5 & fg, a, 5",
    "exit 4 & fail 5 & fg %1 || note a; fg 2, a, 5",
    "alias n='note a'; n & unalias n; fg, a, 0",
    "note a > /dev/null & true, a, 0",
    "alias n='note a &', '', 2",
    "fg, '', 3",
    "fg x, '', 3"
  })
  void operators_join_commands(String text, String noted, int exit) throws Exception {
    for (var lined : List.of(new Lined().line(text), new Lined().script(text, false))) {
      assertThat(String.join("", lined.exits(exit).noted)).isEqualTo(noted);
    }
  }

  @Test
  void a_failure_before_a_semicolon_stops_only_a_script() throws Exception {
    new Lined().line("fail 3; lines a").exits(0).prints("a\n");
    new Lined().script("fail 3; lines a", false).exits(3).prints("");
    new Lined().script("fail 3; lines a", true).prints("a\n");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '~',
      textBlock =
          """
          fail 3 > /dev/null && echo moved, ~~, 3
          lines a > /dev/null && echo moved, moved, 0
          fail 3 > /dev/null || echo $?, 3, 0
          fail 3 > /dev/null 2>&1 || exit 7, ~~, 7
          fail 3 > /dev/null && echo moved || echo kept, kept, 0
          fail 3 > /dev/null; echo $?, 3, 3
          fail 3 > /dev/null; false || true, ~~, 3
          fail 3 > /dev/null # || true, ~~, 3
          fail 130 > /dev/null || true, ~~, 130
          lines a > /dev/full && echo moved, ~~, 1
          endless > /dev/full && echo moved, ~~, 1
          fail 3 | gzip > /dev/null && echo moved, ~~, 3
          fail 3 | cat > $(echo /dev/null | cat) && echo moved, ~~, 3
          fail 3 | cat > "$(echo "/dev/null")" && echo moved, ~~, 3
          fail 3 | cat | cat || echo $?, 3, 0
          fail 3 | echo \\|\\| "&&" '||', || && ||, 3
          lines a | echo "$(echo "a && b")", a && b, 0
          lines a | echo ${unset:-a && b}, a && b, 0
          lines a | grep b || echo $?, 1, 0
          endless | head -1 > /dev/null && echo enough, enough, 0
          endless | { read x && echo $x; }, y, 0
          endless | (read x && echo $x), y, 0
          endless | while read x && true; do echo $x; break; done, y, 0
          """)
  void the_rest_of_a_line_sees_the_exit_code(String line, String printed, int exit) {
    new Lined().line(line).exits(exit).prints(printed.isEmpty() ? "" : printed + "\n");
  }

  @Test
  void a_script_waits_for_its_jobs() throws Exception {
    new Lined()
        .script("lines a | cat &\nexit", false)
        .exits(0)
        .prints("a\n")
        .complains("[1] lines a | cat\n[1] done  lines a | cat\n");
  }

  @Test
  void jobs_lists_a_job_until_it_ends() {
    var gate = new Semaphore(0);
    var lined = new Lined();
    lined.shell.add(
        new Builtin(
            "block",
            "",
            "",
            (_, _) -> {
              gate.acquire();
              return 0;
            }));
    lined.shell.add(
        new Builtin(
            "release",
            "",
            "",
            (_, _) -> {
              gate.release();
              return 0;
            }));

    lined.line("block & jobs").prints("[1] running  block\n");
    lined.line("release; fg && jobs").exits(0).prints("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a;", "a && ", "a ||", "a & "})
  void completion_starts_again_after_an_operator(String head) {
    assertThat(Completer.place(head, head.length()).words()).isEmpty();
    assertThat(Completer.place(head + "node l", head.length() + 6).words()).containsExactly("node");
  }

  @Test
  void output_and_errors_go_to_files() throws Exception {
    var file = directory.resolve("my file");
    var lined = new Lined().line("lines a > '" + file + "'").exits(0);
    lined.line("lines b c | grep c >> '" + file + "'").exits(0).prints("").complains("");
    lined.line("fail 3 2>> '" + file + "'").exits(3).prints("").complains("");

    assertThat(file).hasContent("a\nc\nerror: failed\n");
    lined.line("fail 3 2>&1 | tr a-z A-Z").exits(3).prints("ERROR: FAILED\n").complains("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"> /no/such/file", "| grep (", "| wc > /no/such/file; (", ">"})
  void nothing_is_run_when_the_shell_cannot_do_its_part(String rest) {
    var lined = new Lined().line("note done " + rest);

    assertThat(lined.exit).isEqualTo(2);
    assertThat(lined.err.toString(UTF_8)).startsWith("sh: 1: ").hasLineCount(1);
    assertThat(lined.noted).isEmpty();
  }

  @Test
  void a_file_answers_what_a_command_asks() throws Exception {
    var file = Files.writeString(directory.resolve("key"), "SKEPKEY-1\nmore\n");

    new Lined().line("ask < " + file + " | head").exits(0).prints("SKEPKEY-1\n");
    new Lined()
        .line("ask < /no/such")
        .exits(1)
        .complains("error: cannot read /no/such: no such file or directory\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"endless | head -1", "endless | grep y | head -1"})
  void who_has_read_enough_ends_what_is_before(String line) {
    new Lined().line(line).exits(0).prints("y\n");
  }

  @Test
  void another_shells_commands() {
    new Lined().line("!printf 'a\\nb\\n' | head -1; echo b").exits(0).prints("a\nb\n");
    new Lined().line("!exit 7").exits(7);
  }

  @Test
  void aliases_stand_for_words() {
    new Lined()
        .line("alias nls='node ls' n=nls\nnls -q\nn\nalias nls")
        .exits(0)
        .prints("[node, ls, -q]\n[node, ls]\nalias nls='node ls'\n")
        .line("alias node='node -x'\nnode ls")
        .prints("[node, -x, ls]\n")
        .line("unalias nls\nnls")
        .prints("[nls]\n")
        .line("alias x='a | b'")
        .exits(2)
        .complains("error: an alias cannot contain a | b\n");
  }

  @Test
  void settings_change_lines() {
    new Lined()
        .line("set format json\nnode ls\nservice rm web\nnode ls --format table\nnode ls -q\nset")
        .prints(
            """
            [node, ls, --format, json]
            [service, rm, web]
            [node, ls, --format, table]
            [node, ls, -q]
            editing-mode emacs
            format json
            time relative
            timing off
            """)
        .line("set format table\nnode ls")
        .prints("[node, ls]\n")
        .line("set tining on")
        .exits(2)
        .complains(
            "error: no setting is called tining\nhint:  there are: editing-mode, format, time, timing\n");
  }

  @Test
  void times_can_be_set_where_a_command_shows_any() {
    new Lined()
        .line("set time iso\nnode ps\nnode ps --time=relative\nnode ls")
        .exits(0)
        .prints("[node, ps, --time, iso]\n[node, ps, --time=relative]\n[node, ls]\n");
    new Lined()
        .line("set time utc")
        .exits(2)
        .complains("error: time cannot be \"utc\"\nhint:  use relative or iso\n");
  }

  @Test
  void why_explains_the_last_failure() {
    new Lined()
        .line("why")
        .prints("nothing has failed yet\n")
        .line("lines a\nfail 6 | cat\nlines b")
        .line("fail 6")
        .line("lines fine | head -n 0\nwhy")
        .exits(0)
        .prints(
            """
            a
            b
            `fail 6` ended with exit code 6 (no-quorum): No quorum: too few managers reach each other; \
            nothing was changed.
            It said:
              error: failed
            Look at: swarm status
            """);
  }

  @Test
  void words_that_say_nothing_are_refused() {
    new Lined()
        .line("set tining")
        .exits(2)
        .complains(
            "error: no setting is called tining\nhint:  there are: editing-mode, format, time, timing\n");
    var lined = new Lined().line("exit now");
    lined.exits(2).complains("error: not an exit code: now\nhint:  `exit` alone leaves with 0\n");
    assertThat(lined.shell.isOver()).isFalse();
  }

  @Test
  void a_file_is_sourced() throws Exception {
    var file = directory.resolve("a.skep");
    Files.writeString(file, "alias l='lines x'\nl\nfail 3\nlines never\n");

    new Lined()
        .line("source " + file + "\nl")
        .exits(0)
        .prints("x\nx\n")
        .complains("error: failed\n" + file + ":3: stopped: exit code 3: fail 3\n");
    new Lined()
        .line("source /no/such")
        .exits(1)
        .complains("error: cannot read /no/such: no such file or directory\n");
  }

  @Test
  void a_syntax_error_is_reported_in_one_line() {
    new Lined().line("node ls 'x").exits(2).complains("error: unclosed quote '\n");
    new Lined()
        .line("node ls << x")
        .exits(2)
        .complains(
            """
            error: << is not supported by skep yet
            hint:  use < FILE: its first line answers what the command asks
            """);
  }

  @Test
  void exit_ends_with_its_code() {
    var lined = new Lined().line("exit 4\nlines never").exits(4).prints("");

    assertThat(lined.shell.isOver()).isTrue();
  }

  @Test
  void words_of_the_line_have_a_summary() {
    assertThat(new Lined().shell.builtins().values())
        .allMatch(builtin -> !builtin.summary().isEmpty())
        .extracting(Builtin::name)
        .containsAll(List.of("alias", "exit", "set", "source", "why"));
  }
}
