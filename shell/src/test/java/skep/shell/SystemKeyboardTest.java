package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.terminal.SystemKeyboard;

/// The questions of a single command, in a pseudo-terminal.
final class SystemKeyboardTest {
  /// Asks once a whole line has been typed ahead.
  static final class Asker {
    private Asker() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      while (System.in.available() == 0) {
        Thread.sleep(5);
      }
      System.out.println("agreed=" + new SystemKeyboard().confirms("Go on? ") + " end");
    }
  }

  @ParameterizedTest
  @CsvSource({"'', false", "y, true"})
  void only_an_answer_after_the_question_counts(String answer, boolean isAgreed)
      throws IOException {
    var command =
        "'%s/bin/java' -cp '%s' '%s'"
            .formatted(
                System.getProperty("java.home"),
                System.getProperty("java.class.path"),
                Asker.class.getName());
    try (var terminal = new Pty(Path.of("/nowhere"), 80, 24, command)) {
      terminal.type("y\ny");
      terminal.await("Go on? ");

      terminal.type(answer + "\n");
      terminal.await(" end");

      assertThat(terminal.text()).contains("is ignored", "agreed=" + isAgreed);
    }
  }
}
