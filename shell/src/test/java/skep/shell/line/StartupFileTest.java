package skep.shell.line;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.CommandsForTests;

final class StartupFileTest {
  private final LineWords words = new LineWords(CommandsForTests.table());

  @TempDir Path home;

  private List<String> read(String name, String text, Charset charset) throws IOException {
    var file = home.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text, charset);
    return StartupFile.read(words, Map.of("HOME", home.toString()));
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, '', false", "UTF-8, \ufeff, true", "UTF-16, '', true"})
  void aliases_and_settings_are_read_however_the_file_was_saved(
      Charset charset, String mark, boolean hasCrLf) throws IOException {
    var text = mark + "# mine\n  alias nls='node ls'\t\n\nset editing-mode vi";

    assertThat(read(".config/skep/startup", hasCrLf ? text.replace("\n", "\r\n") : text, charset))
        .isEmpty();
    assertThat(words.expanded("nls -q && nls | wc")).isEqualTo("node ls -q && node ls | wc");
    assertThat(words.setting(LineWords.EDITING_MODE)).contains("vi");
  }

  @Test
  void a_command_is_not_run_and_the_other_lines_count() throws IOException {
    var warnings =
        read(
            ".config/skep/startup",
            "down\nset colour red\nalias a='b'\n!ls",
            StandardCharsets.UTF_8);

    assertThat(warnings).hasSize(3).first().asString().contains("startup:1: only `alias");
    assertThat(words.aliases()).containsOnlyKeys("a");
  }

  @Test
  void the_editing_mode_comes_from_inputrc_unless_it_is_for_another_program() throws IOException {
    read(".inputrc", "$if Bash\nset editing-mode vi\n$endif\n", StandardCharsets.UTF_8);
    assertThat(words.setting(LineWords.EDITING_MODE)).isEmpty();

    read(".inputrc", "set bell-style none\nset editing-mode vi\n", StandardCharsets.UTF_8);
    assertThat(words.setting(LineWords.EDITING_MODE)).contains("vi");
  }
}
