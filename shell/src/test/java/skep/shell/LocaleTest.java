package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.ProcessResult;
import skep.base.Subprocess;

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
                "LAUNCHER", Path.of("../launch.sh").toAbsolutePath().toString(),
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

  @Test
  void an_ascii_locale_does_not_lead_to_the_project_above() throws Exception {
    var result = run("export LC_ALL=C; cd \"$project\"; skep compose config --services");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.stdout()).isEmpty();
    assertThat(result.stderr()).contains(HINT);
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
