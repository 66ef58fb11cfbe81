package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.common.ReadingProgram;

/// The planner of `up` only reads, and the executor of steps makes every write to a stack.
final class PlannerTest {
  /// Calls that can reach the daemon, the user, files, the network or other programs.
  private static final String OUTSIDE =
      """
      skep.common.(Api|Pacer|ProjectContext|UserInterface)\\b.* | skep.client.ApiClient\\b.*
      | skep.base.Subprocess.(of|start|kill) | java.lang.(Process\\w*|Runtime|System)\\b.*
      | java.nio.file.(Files|FileSystems?|spi\\.\\w+)\\..* | java.nio.channels\\..*
      | java.io.(File|FileOutputStream|FileWriter|PrintStream|PrintWriter|RandomAccessFile)\\..*
      | javax?.net\\..* | java.lang.foreign\\..* | java.time.\\w+.now
      """;

  /// Those of them that change nothing. The methods of `PlanContext` and `ReadingProgram` refuse
  /// all other requests and programs by themselves.
  private static final String READS =
      """
      skep.common.Api.get | java.lang.System.(arraycopy|getProperty)
      | java.nio.file.Files.(exists|notExists|is[A-Z]\\w+|list|newInputStream|read[A-Z]\\w+|size)
      | java.io.File.(<init>|canExecute|getAbsolutePath|isFile) | java.net.(URI|URLEncoder)\\..*
      """;

  @Test
  void all_code_that_the_planner_reaches_only_reads() {
    assertThat(new PlannerCode().calls())
        .contains(
            "skep.project.files.LocalFiles: java.nio.file.Files.newInputStream",
            "skep.project.env.SwarmVariables: skep.common.PlanContext.get")
        .filteredOn(call -> calls(call, OUTSIDE) && !calls(call, READS))
        .isEmpty();
  }

  @Test
  void the_planner_gets_no_program_that_may_write() {
    for (var line : List.of("git fetch", "git config user.name x", "/bin/docker image rm x")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> ReadingProgram.of(List.of(line.split(" ", -1))));
    }
  }

  @Test
  void only_the_executor_sends_a_write_to_a_stack() {
    assertThat(OwnersTest.calls("skep.project.stack.StackWrite", "send"))
        .containsExactlyInAnyOrder("StackWrite", "StepExecutor");
  }

  private static boolean calls(String call, String regex) {
    return Pattern.compile(regex, Pattern.COMMENTS).matcher(call.split(": ", 2)[1]).matches();
  }
}
