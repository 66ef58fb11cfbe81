package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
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

  static final class PasswordAsker {
    private PasswordAsker() {}

    public static void main(String[] arguments) {
      System.err.println("length=" + new SystemKeyboard().secret("Password: ").length);
    }
  }

  @ParameterizedTest
  @CsvSource({"'', false", "</dev/null >/dev/null, false", "'', true"})
  void a_password_is_not_shown_and_the_modes_come_back(
      String redirection, boolean isInterrupted, @TempDir Path directory) throws IOException {
    var log = directory.resolve("classes");
    var text =
        "trap : INT; old=$(stty -g); %s '%s' %s; test $old = $(stty -g); echo changed=$? end"
            .formatted(Pty.java(log), PasswordAsker.class.getName(), redirection);
    var script = Files.writeString(directory.resolve("script"), text);
    try (var terminal = new Pty(Path.of("/nowhere"), 80, 24, "sh " + script)) {
      terminal.await("Password: ");
      // A background job ignores Ctrl-C, so the input ends too.
      terminal.type(isInterrupted ? "hunter2\003\004" : "hunter2\n");
      terminal.await(" end");

      assertThat(terminal.text()).contains("changed=0").doesNotContain("hunter2");
      assertThat(terminal.text().contains("length=7")).isNotEqualTo(isInterrupted);
    }
    assertThat(Files.readAllLines(log)).noneMatch(line -> line.matches(Pty.LIBRARY_CLASS));
  }
}
