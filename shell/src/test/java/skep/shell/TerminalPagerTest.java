package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.ScreenRows;
import skep.shell.terminal.TerminalPager;

class TerminalPagerTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final ByteArrayOutputStream builtIn = new ByteArrayOutputStream();
  private final Path pages;

  TerminalPagerTest(@TempDir Path directory) {
    pages = directory.resolve("pages");
  }

  /// Prints numbered lines on a terminal with 20 rows and 40 columns.
  private int print(int lines, String pager, boolean isTerminal) {
    var environment =
        Map.of(
            "TERM",
            "xterm",
            "LINES",
            "20",
            "COLUMNS",
            "40",
            "PATH",
            "/usr/bin:/bin",
            "PAGER",
            pager);
    var out = new PrintStream(printed, false, UTF_8);
    var console = new Console(out, out, isTerminal, environment, Keyboard.NOBODY);
    int exit =
        new TerminalPager(() -> builtIn)
            .run(
                console,
                to -> {
                  for (int i = 1; i <= lines; i++) {
                    to.line("line " + i);
                  }
                  to.out().flush();
                  return 3;
                });
    console.out().flush();
    out.flush();
    return exit;
  }

  @Test
  void what_fits_on_the_screen_is_printed() {
    assertThat(print(19, "cat > " + pages, true)).isEqualTo(3);

    assertThat(printed.toString(UTF_8)).startsWith("line 1\n").endsWith("line 19\n");
    assertThat(pages).doesNotExist();
  }

  @Test
  void longer_output_goes_to_the_pager_as_a_whole() throws Exception {
    assertThat(print(20, "cat > " + pages, true)).isEqualTo(3);

    assertThat(printed.size()).isZero();
    assertThat(Files.readAllLines(pages)).hasSize(20).startsWith("line 1");
  }

  @Test
  void there_is_no_pager_without_a_terminal_or_with_cat() {
    print(50, "cat > " + pages, false);
    print(50, "cat", true);

    assertThat(printed.toString(UTF_8).lines()).hasSize(100);
    assertThat(pages).doesNotExist();
  }

  /// As on hosts without `less`.
  @Test
  void a_program_that_is_not_there_is_replaced_by_the_built_in_pager() {
    print(50, "no-such-pager -R", true);

    assertThat(builtIn.toString(UTF_8).lines()).hasSize(50);
  }

  @Test
  void rows_are_counted_as_a_terminal_breaks_them() {
    var rows = new ScreenRows(() -> ScreenRows.size(Map.of("LINES", "20", "COLUMNS", "40")));
    var coloured = "\033[1;31mred\033[0m\n".repeat(15).getBytes(UTF_8);

    assertThat(rows.fits(coloured, 0, coloured.length)).isTrue();
    var wide = "ü".repeat(4 * 40).getBytes(UTF_8);
    assertThat(rows.fits(wide, 0, wide.length)).isTrue();
    assertThat(rows.fits(wide, 0, wide.length)).isFalse();
  }
}
