package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.shell.names.CurrentProject;

/// Paths beyond ASCII where no UTF-8 locale is set. A shell makes them, because this JVM may be
/// unable to.
@EnabledOnOs(OS.LINUX)
class LocaleTest {
  private static final String HINT = "set LC_ALL=C.UTF-8";

  @TempDir Path home;

  /// Runs the script beside the project `$project`, which is inside another one.
  private ProcessResult run(String script) throws Exception {
    var setup =
        """
        skep() { sh "$LAUNCHER" "$@"; }
        project=$(printf 'caf\\303\\251')
        mkdir "$project"
        echo 'services: {outer: {image: a}}' >compose.yaml
        echo 'services: {inner: {image: a}}' >"$project/compose.yaml"
        """;
    return Subprocess.of("sh", "-ec", setup + script)
        .in(home)
        .onlyEnvironment(
            Map.of(
                "PATH", System.getenv("PATH"),
                "HOME", home.toString(),
                "JAVA_HOME", System.getProperty("java.home"),
                "LAUNCHER", Pty.LAUNCHER.toString(),
                "SKEP_JAR", System.getProperty("java.class.path"),
                "SKEP_HOST", "unix://" + home.resolve("none.sock"),
                "SKEP_AOT", "0"))
        .timeout(Duration.ofSeconds(60))
        .run()
        .requireExit();
  }

  @Test
  void without_a_locale_names_are_utf8() throws Exception {
    var result = run("cd \"$project\"; skep compose config --services");

    assertThat(result.stdout()).as(result.stderr()).isEqualTo("inner\n");
  }

  /// SSH forwards the client's locale, which a server may lack. The JVM then uses ASCII.
  @ParameterizedTest
  @ValueSource(strings = {"LC_ALL=C", "LANG=xx_XX.UTF-8", "LC_CTYPE=UTF-8"})
  void an_ascii_locale_does_not_lead_to_the_project_above(String locale) throws Exception {
    var result = run("export " + locale + "; cd \"$project\"; skep compose config --services");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.stdout()).isEmpty();
    assertThat(result.stderr()).contains(HINT);
  }

  @Test
  void an_ascii_locale_does_not_take_short_names_from_the_project_above() throws Exception {
    var script =
        """
        export LC_ALL=C
        name() { "$JAVA_HOME/bin/java" -cp "$SKEP_JAR" '%s'; }
        echo 'name: outer' >>compose.yaml
        name; cd "$project"; name
        """
            .formatted(PrintProject.class.getName());

    var result = run(script);

    assertThat(result.stdout()).as(result.stderr()).isEqualTo("outer\nnone\n");
  }

  static final class PrintProject {
    public static void main(String[] args) {
      System.out.println(CurrentProject.name(System.getenv()).orElse("none"));
    }
  }

  @Test
  void an_ascii_locale_is_named_as_the_cause() throws Exception {
    var result = run("export LC_ALL=C; skep middleware import \"$project/compose.yaml\"");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.stderr()).contains(HINT).doesNotContain("bug");
  }

  @Test
  void an_absolute_path_does_not_need_the_working_directory() throws Exception {
    var result =
        run("export LC_ALL=C; cd \"$project\"; skep compose -f ~/compose.yaml config --services");

    assertThat(result.stdout()).as(result.stderr()).isEqualTo("outer\n");
  }
}
