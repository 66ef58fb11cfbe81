package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.terminal.Console;

/// When `exec` and `run` send input, open a terminal, and warn.
final class ExecStreamsTest {
  @ParameterizedTest
  @CsvSource({
    "'', web sh, true, true, it",
    "'', web -- sh, true, true, it",
    "'', web ls -l, true, true, ''",
    "'', web sh, true, false, ''",
    "'', web sh, false, false, ''",
    "interactive, web sh, true, true, i",
    "tty, web sh, false, false, t",
    "tty=false, web sh, true, true, ''",
    "no-tty, web sh, true, true, i",
    "no-tty interactive, db psql shop, false, false, i",
    "no-tty interactive=false, web sh, true, true, ''",
    "interactive tty, db psql shop, true, false, it",
    "interactive tty, web sh, false, false, the input device is not a TTY",
    "no-tty tty, web sh, true, true, -T and -t exclude each other"
  })
  void flags_decide_before_the_terminal_does(
      String flags, String words, boolean isTerminal, boolean ownsTerminal, String expected) {
    var values = new TreeMap<String, List<String>>();
    for (var flag : flags.split(" ", -1)) {
      values.put("--" + flag.replace("=false", ""), List.of(flag.contains("=") ? "false" : "true"));
    }
    var arguments = new Arguments(ServiceExec.command(), values, List.of(words.split(" ", -1)));
    String result;
    try {
      var streams = ExecStreams.of(arguments, isTerminal, ownsTerminal);
      result = (streams.hasInput() ? "i" : "") + (streams.isTty() ? "t" : "");
    } catch (UserError e) {
      result = e.getMessage();
    }
    assertThat(result).isEqualTo(expected);
  }

  private record FedKeyboard(InputStream input) implements Console.Keyboard {}

  @ParameterizedTest
  @CsvSource({"false, 0, 0, 0", "false, 3, 3, 1", "false, 0, 3, 1", "true, 3, 3, 0"})
  void ignored_input_is_reported_once_also_if_it_comes_late(
      boolean hasInput, int atStart, int atEnd, int warnings) {
    var in = new ByteArrayInputStream(new byte[atEnd]);
    var _ = in.skip((long) atEnd - atStart);
    var printed = new ByteArrayOutputStream();
    var out = new PrintStream(printed, true, UTF_8);

    new ExecStreams(hasInput, false)
        .watching(
            new Console(out, out, false, Map.of(), new FedKeyboard(in)),
            () -> {
              assertThat(in.available()).isEqualTo(atStart);
              in.reset();
              return Exit.OK;
            });

    assertThat(printed.toString(UTF_8).lines()).hasSize(warnings);
    assertThat(in.available()).isEqualTo(atEnd);
  }
}
