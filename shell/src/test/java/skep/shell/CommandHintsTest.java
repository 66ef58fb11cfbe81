package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.User.UserRole;
import skep.shell.context.DaemonEndpoint;
import skep.shell.help.CommandHints;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;

final class CommandHintsTest {
  @TempDir static Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ADMIN  | init                   | bootstrap apply or skep up
          DEPLOY | init                   | up
          VIEW   | init                   |
          ADMIN  | redeploy               | up
          ADMIN  | help deploy            | up
          VIEW   | deploy                 |
          DEPLOY | ssh console            | exec
          DEPLOY | config set A=hush      | env set
          DEPLOY | config:set A=hush      | env set
          VIEW   | config set A=hush      |
          ADMIN  | secrets                | env or skep secret
          ADMIN  | secrets set A=hush     | env set
          VIEW   | secrets                | secret
          VIEW   | apps                   | stack ls
          ADMIN  | apps:destroy shop      | down
          VIEW   | app logs -f            | logs
          VIEW   | audit                  | changes
          VIEW   | revisions              | releases
          DEPLOY | releases:rollback v3   | rollback
          VIEW   | app details            | status
          ADMIN  | pg:backups             | backup
          DEPLOY | pg:backups             |
          ADMIN  | restore                | volume restore
          ADMIN  | pg:backups:restore b1  | volume restore
          DEPLOY | restore                |
          ADMIN  | alerts                 | swarm update --webhook
          VIEW   | docs                   | help guide
          DEPLOY | rolback                | rollback
          VIEW   | rolback                |
          ADMIN  | bootstrp               | bootstrap
          DEPLOY | bootstrp               |
          DEPLOY | service scal           | service scale
          VIEW   | service scal           |
          ADMIN  | promote n1             | node promote
          DEPLOY | promote n1             |
          ADMIN  | :                      |
          """)
  void an_unknown_command_gets_what_was_meant_if_the_role_may_run_it(
      UserRole role, String line, String meant) {
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, UTF_8);
    var environment = Map.of("HOME", directory.toString());
    var console = new Console(stream, stream, false, environment, FakeKeyboard.NOBODY);
    var program = new Program(console, DaemonEndpoint.local(directory.resolve("none")), () -> "1");
    var swarm = new CurrentContext(program, SystemPacer::new);
    swarm.noteRole(swarm.current(), role);

    assertThat(swarm.run(List.of(line.split(" ")), console)).isEqualTo(2);

    assertThat(output.toString(UTF_8))
        .contains(meant == null ? "hint:  see " : "hint:  did you mean skep " + meant + "? see ")
        .doesNotContain("hush");
  }

  @Test
  void every_foreign_phrase_gets_its_hint_without_a_request() {
    var api = new FakeApi();
    CommandHints.foreign()
        .forEach((phrase, targets) ->
            assertThat(Run.of(api, phrase.replace(' ', ':')).exits(2).err())
                .contains("did you mean skep " + String.join(" or skep ", targets) + "?"));
    assertThat(api.calls).isEmpty();
  }

  @Test
  void every_target_is_in_the_command_table_with_its_flag() {
    for (var targets : CommandHints.foreign().values()) {
      for (var target : targets) {
        var parts = target.split(" (?=--)", -1);
        var help = Run.of(new FakeApi(), parts[0] + " --help").exits(0).out();
        assertThat(parts.length == 1 || help.contains(parts[1] + " ")).as(target).isTrue();
      }
    }
  }
}
