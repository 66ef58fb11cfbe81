package skep.shell.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.names.CurrentProject;

/// In the tables, `¶` is a line feed, `←` a carriage return, `¤` a byte order mark and `·` a space.
/// `APP` is a line with a service, `RUN` a service up to its last value, and `KEY` and `REPO` are
/// the added lines.
final class SetupFileTest {
  @TempDir Path directory;

  private static String text(String row) {
    return row.replace("APP", "services: {a: {image: b}}")
        .replace("RUN", "services:\n a:\n  image: b\n  working_dir:")
        .replace("KEY", "x-skep-backup:")
        .replace("REPO", "  repo: /b")
        .replace('¶', '\n')
        .replace('←', '\r')
        .replace('¤', '\ufeff')
        .replace('·', ' ');
  }

  private Path file() {
    return directory.resolve("compose.yml");
  }

  private SetupFile setup() {
    return new SetupFile(CurrentProject.options(Map.of("PWD", directory.toString())));
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
          APP¶                      => APP¶¶KEY¶REPO¶                      => false
          APP # grüß                => APP # grüß¶¶KEY¶REPO¶               => false
          APP←¶                     => APP←¶←¶KEY←¶REPO←¶                  => false
          APP←                      => APP←←KEY←REPO←                      => false
          ¤APP¶                     => ¤APP¶¶KEY¶REPO¶                     => false
          APP¶...                   => APP¶¶KEY¶REPO¶...                   => true
          APP←¶... # a←¶# b←¶       => APP←¶←¶KEY←¶REPO←¶... # a←¶# b←¶    => true
          ¤# a¶¶··APP¶              => ¤# a¶¶··APP¶¶··KEY¶··REPO¶          => true
          %YAML 1.2¶--- # a¶·APP¶   => %YAML 1.2¶--- # a¶·APP¶¶·KEY¶·REPO¶ => true
          APP¶x-a: |¶··...¶         => APP¶x-a: |¶··...¶¶KEY¶REPO¶         => false
          RUN |+¶···b¶              => RUN |+¶···b¶KEY¶REPO¶               => true
          RUN |¶···b                => RUN |¶···b¶¶KEY¶REPO¶               => false
          RUN |+¶···b               => RUN |+¶···b¶KEY¶REPO¶               => false
          RUN >¶···b                => RUN >¶···b¶¶KEY¶REPO¶               => false
          RUN ${UNSET:?}¶           => RUN ${UNSET:?}¶¶KEY¶REPO¶           => false
          """)
  void the_lines_follow_the_layout_of_the_file(String before, String after, boolean needsEdit)
      throws IOException {
    var lines = text("¶KEY¶REPO¶");
    Files.writeString(file(), text(before));

    setup().check();
    assertThat(setup().wouldBreakWith(lines)).isEqualTo(needsEdit);
    setup().add(lines);

    assertThat(Files.readString(file())).isEqualTo(text(after));
    assertThat(directory.toFile().list()).containsExactly("compose.yml");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
          {"services": {}}     => it is JSON, or YAML in flow style
          ¤# a¶--- {APP}       => it is JSON, or YAML in flow style
          APP¶---¶APP¶         => not YAML
          ¶                    => the file has no keys
          """)
  void other_files_are_refused(String content, String error) throws IOException {
    Files.writeString(file(), text(content));

    assertThatThrownBy(setup()::check).hasMessageContaining(error);
  }

  @Test
  void a_key_that_would_have_no_effect_is_refused() throws IOException {
    Files.writeString(file(), text("APP¶"));
    Files.writeString(directory.resolve("compose.override.yml"), text("KEY !reset {}¶"));

    assertThatThrownBy(setup()::check).hasMessageContaining("would not read back");
  }

  @Test
  void other_encodings_are_refused() throws IOException {
    Files.writeString(file(), text("APP¶"), UTF_16);
    assertThatThrownBy(setup()::check).hasMessageContaining("save it as UTF-8");

    Files.writeString(file(), text("APP # grüß¶"), ISO_8859_1);
    assertThatThrownBy(setup()::check).hasMessageContaining("not UTF-8");
  }
}
