package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.shell.command.CommandTable;
import skep.shell.help.ProgramHelp;

final class ProgramHelpTest {
  private static final CommandTable TABLE = CommandsForTests.table();

  /// An alias, and two commands that only programs run.
  private static final List<String> UNNAMED = List.of("top", "daemon", "dial-stdio");

  private static String printed(String line) {
    return Run.of(new FakeApi(), line).exits(0).out();
  }

  @Test
  void the_short_help_fits_40_lines_and_begins_with_the_first_steps() {
    var help = printed("--help");

    assertThat(help.lines()).hasSizeLessThanOrEqualTo(40).allMatch(line -> line.length() <= 80);
    assertThat(help)
        .containsSubsequence("Compose projects", "\n  demo ", "\n  bootstrap ", "\n  up ", "Daily")
        .containsSubsequence("skep help --all", "skep COMMAND --help", "docs/guide.md")
        .isEqualTo(printed("help"))
        .isEqualTo(printed(""));
  }

  @Test
  void the_short_help_names_every_first_word_once() {
    var named = new ArrayList<String>();
    var parts = printed("--help").split("More Commands:", -1);
    for (var row : parts[0].lines().filter(line -> line.matches("  \\S.*")).toList()) {
      named.add(row.strip().split(" ", -1)[0]);
    }
    for (var row : parts[1].lines().filter(line -> line.startsWith("  ")).toList()) {
      named.addAll(List.of(row.replaceFirst(".* {3}", "").split(", ", -1)));
    }
    named.addAll(UNNAMED);

    assertThat(named).containsExactlyInAnyOrderElementsOf(TABLE.firstWords());
    assertThat(named).containsSequence(ProgramHelp.DAILY);
  }

  @Test
  void the_long_help_has_every_command_and_global_option() {
    var help = printed("help --all");

    TABLE
        .commands()
        .forEach(
            command -> assertThat(help).contains("\n  " + String.join(" ", command.path()) + "  "));
    CommandTable.GLOBALS.forEach(option -> assertThat(help).contains(" " + option.name() + " "));
    assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    assertThat(printed("--help --all")).isEqualTo(help);
  }

  @Test
  void help_says_where_the_guide_is() {
    assertThat(printed("help guide")).hasLineCount(1).contains("docs/guide.md");
    assertThat(Path.of("../docs/guide.md")).isRegularFile();
  }
}
