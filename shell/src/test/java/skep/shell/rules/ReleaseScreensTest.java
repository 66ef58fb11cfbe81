package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.health.DisplayWidth;

/// Screens name a release by its commit and subject, and pipes keep the released wording.
final class ReleaseScreensTest {
  @AutoClose private final PlanBench bench;

  ReleaseScreensTest(@TempDir Path directory) throws IOException {
    bench = new PlanBench(directory);
    bench.environment.putAll(Map.of("TERM", "xterm", "COLUMNS", "80", "LINES", "24"));
  }

  /// @return the abbreviated commit
  private String commit(String subject, String command) throws IOException {
    bench.image(subject);
    return commit(subject, command, "");
  }

  private String commit(String subject, String command, String otherService) throws IOException {
    bench
        .here()
        .compose(
            """
            services:
              web:
                build: {dockerfile_inline: FROM scratch}
                command: %s
                environment: {LEVEL: "${LEVEL:-0}"}
                deploy: {update_config: {failure_action: rollback}}
              %s
            """
                .formatted(command, otherService));
    var script =
        """
        git init -q; git add .
        git -c user.name=Ann -c user.email=a@b commit -q --allow-empty -m "$0"
        git rev-parse --short=7 HEAD
        """;
    return Subprocess.of("sh", "-ec", script, subject)
        .in(bench.root.resolve("shop"))
        .run()
        .stdout()
        .strip();
  }

  /// The terminal is wider than skep believes, so a line that is too long stays whole.
  private String screen(String line) {
    var terminal = new RecordingTerminal(1000, 24);
    bench.swarm.onTerminal(bench.environment, line, terminal);
    assertThat(terminal.text())
        .doesNotContainIgnoringCase("revision", "sha256", "what it was before", "\033")
        .as("ids")
        .doesNotContainPattern("\\b(\\p{XDigit}{12}|[a-z0-9]{25})\\b");
    return terminal.text();
  }

  @Test
  void a_release_that_was_taken_back_shows_the_commit_that_failed() throws IOException {
    var good = commit("New banner", "idle");
    screen("up");
    var bad = commit("Cart discount", "exit 3");
    assertThat(screen("up")).contains("image shop-web:latest (another build)", "was rolled back");

    assertThat(screen("releases"))
        .containsPattern("\n1 +" + good + " +\"New banner\" .* still runs\n")
        .containsPattern("\n2 +" + bad + " +\"Cart discount\" .* rolled back\n");
    assertThat(screen("status").replaceAll("\\s+", " "))
        .contains("2 (" + bad + " \"Cart discount\"), ", "shop_web still runs release 1 (" + good);
    assertThat(screen("changes")).contains(bad);
    assertThat(bench.swarm.skep("releases -p shop").out()).startsWith("REVISION   CURRENT");
    assertThat(bench.swarm.skep("status shop").out()).contains("2 (" + good + ", rollback to 1)");

    commit("Fix the cart", "idle");
    screen("up");
    assertThat(screen("rollback --to 2 --dry-run"))
        .as("the commit that would run")
        .contains("release 2 (" + good + " rollback to 1");
    assertThat(screen("rollback --to 9")).contains("project shop has no release 9");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "worker: {<<: *base}"})
  void a_revert_is_not_called_failed_and_ends_the_failure(String added) throws IOException {
    commit("New banner", "idle");
    screen("up");
    var bad = commit("Cart discount", "exit 3", added);
    screen("up");
    assertThat(screen("status").replaceAll("\\s+", " "))
        .contains("FAILING", "Correct the cause and run `skep up`");
    assertThat(bench.swarm.skep("status shop").exits(1).out()).doesNotContain("Correct the");
    assertThat(bench.swarm.skep("releases -p shop").out()).contains(bad, "rolled back");

    var revert = commit("Revert", "idle", added);
    bench.skep("up --no-wait").exits(0);
    assertThat(bench.swarm.skep("releases -p shop").out()).doesNotContain(revert + " failed");
    bench.skep("up").exits(0);
    assertThat(bench.swarm.skep("releases -p shop").out())
        .contains(bad + " failed", "rolled back")
        .doesNotContain(revert + " failed");
    assertThat(screen("releases")).containsPattern(bad + " .*rolled back");
    assertThat(bench.swarm.skep("status shop").out() + screen("status"))
        .doesNotContain("failed", "FAILING", bad);
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 80, 120})
  void a_release_takes_one_line_whatever_its_subject_is(int width) throws IOException {
    bench.environment.put("COLUMNS", "" + width);
    var commit = commit("Tax \033]0;x\007 " + "and more ".repeat(20), "idle");
    screen("up");
    screen("env set LEVEL=1");

    assertThat(screen("rollback").lines().findFirst().orElseThrow())
        .matches("Returning shop to release 1 \\(" + commit + " \"Tax .*\"\\), \\w+ ago:")
        .hasSizeLessThanOrEqualTo(width);
    assertThat(screen("releases").lines().skip(1))
        .hasSize(3)
        .allMatch(line -> line.contains(commit) && DisplayWidth.of(line) <= width);
  }

  @Test
  void a_dry_run_that_has_not_built_does_not_say_up_to_date() throws IOException {
    commit("New banner", "idle");
    screen("up");
    assertThat(screen("up")).contains("shop is up to date");
    commit("Cart discount", "idle");

    assertThat(screen("up --dry-run"))
        .contains("would build", "shop changes only if an image does")
        .doesNotContain("up to date");
  }

  @Test
  void a_rollback_to_a_release_without_git_does_not_name_what_that_release_changed()
      throws IOException {
    for (int level = 1; level <= 3; level++) {
      bench
          .here()
          .compose("services: {web: {<<: *base, environment: {LEVEL: '%d'}}}\n".formatted(level));
      screen("up");
    }

    assertThat(screen("rollback")).containsPattern("^Returning shop to release 2, \\w+ ago:");
  }
}
