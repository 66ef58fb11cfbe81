package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// `up` tells the user before it deploys an override file that it has found automatically.
final class OverrideFilesTest {
  private static final String OVERRIDE = "compose.override.yaml";
  private static final String HINT =
      "hint:  without --dry-run, the command would ask; to leave it out, add -f compose.yaml, or rename the file; to deploy it, add --yes\n";
  private static final String FIRST =
      "warning: this release includes compose.override.yaml, which often has settings for development\n"
          + HINT;
  private static final String NEW =
      "warning: this release includes compose.override.yaml, which the last release did not use\n"
          + HINT;
  private static final String USED =
      "note: this release includes compose.override.yaml, as the last one did\n";

  @AutoClose private VirtualSwarm swarm;
  private ComposeDirectory project;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    swarm = new VirtualSwarm();
    project =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {web: {<<: *base}, worker: {<<: *base}}")
            .write(OVERRIDE, "services: {web: {environment: {DEBUG: '1'}}}");
  }

  private Run skep(String line, String... typed) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", project.path().toString()), line, typed);
  }

  private boolean runsDebug() {
    return skep("service inspect shop_web")
        .exits(0)
        .out()
        .replaceFirst("(?s)PreviousSpec.*", "")
        .contains("DEBUG=1");
  }

  @Test
  void in_a_script_it_stops_until_a_flag_agrees_and_then_names_the_file() {
    skep("up --dry-run").exits(0).complains(FIRST);
    assertThat(skep("up").exits(9).err()).contains(OVERRIDE, "nothing was changed", "add --yes");
    assertThat(swarm.state().services()).isEmpty();
    skep("up --yes").exits(0);
    skep("up").exits(0).complains(USED);

    assertThat(runsDebug()).isTrue();
  }

  @Test
  void on_a_terminal_it_asks_and_a_no_changes_nothing() {
    assertThat(skep("up --no-in-place", "n").exits(9).err())
        .contains(OVERRIDE, "nothing was changed");
    assertThat(swarm.state().services()).isEmpty();

    skep("up --no-in-place --dry-run", "n").exits(0);
    assertThat(skep("up --no-in-place", "y").exits(0).err()).containsOnlyOnce(OVERRIDE);
    skep("up", "n").exits(0);
    assertThat(runsDebug()).isTrue();
  }

  @Test
  void the_hint_works_and_forgetting_it_is_noticed() {
    skep("up -f compose.yaml").exits(0).complains("");
    skep("up", "n").exits(9);
    assertThat(runsDebug()).isFalse();

    skep("up --yes", "n").exits(0);
    assertThat(runsDebug()).isTrue();
  }

  @Test
  void a_rollback_makes_the_file_new_again() {
    skep("up -f compose.yaml").exits(0);
    skep("up").exits(9);
    skep("compose up -d").exits(9);
    assertThat(runsDebug()).isFalse();
    skep("up --yes").exits(0);
    skep("rollback").exits(0);
    assertThat(runsDebug()).isFalse();

    skep("up --dry-run").exits(0).complains(NEW);
  }

  @Test
  void the_file_stays_known_through_env_set_and_is_new_after_down() throws IOException {
    project.compose(
        "services: {web: {<<: *base, environment: {A: '${A:-}'}, volumes: ['d:/d']}}\nvolumes: {d: {}}");
    skep("up --yes").exits(0);
    skep("env set A=1").exits(0);
    skep("up --dry-run").exits(0).complains(USED);
    skep("down").exits(0);

    skep("up --dry-run").exits(0).complains(FIRST);
  }

  @Test
  void a_file_of_the_running_release_is_not_left_out_by_omission() throws IOException {
    Files.move(project.path().resolve(OVERRIDE), project.path().resolve("production.yaml"));
    skep("up -f compose.yaml -f production.yaml").exits(0);

    assertThat(skep("up").exits(9).err()).contains("includes production.yaml", "-f compose.yaml");
    Files.delete(project.path().resolve("production.yaml"));
    skep("up").exits(9);
    assertThat(runsDebug()).isTrue();

    skep("up -f compose.yaml").exits(0);
    assertThat(runsDebug()).isFalse();
    Files.move(
        project.path().resolve("compose.yaml"), project.path().resolve("docker-compose.yml"));
    skep("up").exits(0);
  }

  @Test
  void the_hint_is_right_in_a_subdirectory() throws IOException {
    var below =
        Map.of(
            "HOME",
            "/nowhere",
            "PWD",
            Files.createDirectory(project.path().resolve("src")).toString());

    assertThat(swarm.skep(below, "up --dry-run").err()).contains("add -f ../compose.yaml");
    swarm.skep(below, "up -f ../compose.yaml").exits(0).complains("");
    assertThat(runsDebug()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "compose.override.yml",
        "docker-compose.override.yml",
        "docker-compose.override.yaml"
      })
  void each_of_composes_names_counts(String name) throws IOException {
    Files.move(project.path().resolve(OVERRIDE), project.path().resolve(name));

    skep("up --dry-run").exits(0).complains(FIRST.replace(OVERRIDE, name));
  }

  @Test
  void files_that_the_user_has_named_need_no_warning() throws IOException {
    skep("up --dry-run -f compose.yaml -f " + OVERRIDE).exits(0).complains("");
    project.write(".env", "COMPOSE_FILE=compose.yaml:" + OVERRIDE);
    skep("up --dry-run").exits(0).complains("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose up -d --no-in-place", "compose up -d", "up --in-place"})
  void compose_and_projects_in_place_behave_as_compose_does(String line) {
    swarm.shareFiles(1);

    var run = skep(line).exits(0);

    assertThat(run.out() + run.err()).doesNotContain(OVERRIDE);
    assertThat(runsDebug()).isTrue();
  }
}
