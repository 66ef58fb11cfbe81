package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// When a rollback is advised, what the swarm remembers of it, and where the next one leads.
final class BadReleasesTest {
  private static final String SHOP =
      """
      services:
        db: {<<: *base, volumes: ["data:/data"]}
        web:
          <<: *base
          command: %s
          depends_on: [db]
          deploy:
            <<: *deploy
            restart_policy: {delay: 1ms}
            placement: {constraints: [node.hostname==node1]}
            %s
      volumes: {data: {}}
      """;

  private static String withMigration(int version, String mode) {
    return """
    services:
      migrate: {<<: *base, environment: {VERSION: "%1$d"}, deploy: {mode: %2$s}}
      seed:
        <<: *base
        command: exit 0
        environment: {VERSION: "%1$d"}
        depends_on: {migrate: {condition: service_completed_successfully}}
      web:
        <<: *base
        command: http 80 200 v%1$d
        environment: {LEVEL: '${LEVEL:-info}'}
        depends_on: {seed: {condition: service_completed_successfully}}
    """
        .formatted(version, mode);
  }

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;
  private ComposeDirectory project;

  /// The database runs on node2.
  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager", "manager");
    project = ComposeDirectory.create(directory, "shop");
    swarm.skep("volume create --node node2 shop_data").exits(0);
  }

  private Run skep(String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", project.path().toString()), line);
  }

  private void deploy(int... versions) throws IOException {
    for (int version : versions) {
      project.compose(SHOP.formatted("http 80 200 v" + version, ""));
      skep("up").exits(0);
    }
  }

  private String version() {
    return swarm.container("shop_web").task().spec().containerSpec().args().getLast();
  }

  private void crash() {
    crash("shop_web");
  }

  private void crash(String service) {
    for (int i = 0; i < 2; i++) {
      var container = swarm.container(service);
      container.run("exit 1");
      swarm.awaitContainer(service, List.of(container));
    }
  }

  private String advice() {
    return skep("status").exits(1).out() + skep("why web").out() + skep("doctor").out();
  }

  @ParameterizedTest
  @ValueSource(strings = {"rollback", "service rollback shop_web"})
  void a_blamed_release_that_was_left_is_passed_over(String rollback) throws IOException {
    deploy(1, 2, 3);
    crash();
    assertThat(advice()).contains("the trouble began with release 3", "skep rollback -p shop");

    skep(rollback).exits(0);
    assertThat(version()).isEqualTo("v2");
    assertThat(skep("releases").out()).containsPattern("\n3 .*succeeded in .*, turned out bad");
    assertThat(skep("rollback --dry-run").out()).contains("to release 1:");

    crash();
    assertThat(advice()).doesNotContain("skep rollback", "service rollback");
    skep("rollback --to 3").exits(9);
    assertThat(skep("rollback --yes --to 3").exits(0).err())
        .contains("warning: release 3 of shop turned out bad");
    assertThat(version()).isEqualTo("v3");
  }

  @Test
  void a_blamed_release_that_a_deployment_has_replaced_is_passed_over() throws IOException {
    deploy(1, 2);
    crash();
    deploy(3);

    assertThat(skep("rollback --dry-run").out()).contains("to release 1:");
  }

  @Test
  void a_blamed_release_is_passed_over_after_a_change_of_another_service() throws IOException {
    deploy(1, 2);
    crash();
    project.compose(
        SHOP.formatted("http 80 200 v2", "")
            .replace("*base, vol", "*base, environment: [A=1], vol"));
    skep("up").exits(0);

    assertThat(skep("releases").out())
        .containsPattern("\n2 .*turned out bad")
        .containsOnlyOnce("turned out bad");
    assertThat(skep("rollback --dry-run").out()).contains("to release 1:");

    // The other service was the cure, so release 3 is a good one.
    swarm.pass(Duration.ofMinutes(2));
    deploy(4);
    assertThat(skep("rollback --dry-run").out()).contains("to release 3:");
  }

  @Test
  void a_release_is_not_bad_because_of_a_service_that_it_never_had() throws IOException {
    deploy(1, 2);
    for (int version = 1; version <= 2; version++) {
      var worker = "  worker: {<<: *base, environment: [V=%d]}\nvolumes: {data".formatted(version);
      project.compose(SHOP.formatted("http 80 200 v2", "").replace("volumes: {data", worker));
      skep("up").exits(0);
    }
    crash("shop_worker");
    skep("rollback").exits(0);

    assertThat(skep("releases").out())
        .containsPattern("\n4 .*turned out bad")
        .containsOnlyOnce("turned out bad");
  }

  @Test
  void why_does_not_advise_to_repeat_a_migration() throws IOException {
    project.compose(
        withMigration(1, "replicated")
            .replace("*base, environment", "*base, command: exit 0, environment"));
    skep("up").exits(0);

    assertThat(skep("why shop").out())
        .contains("shop_migrate.1  completed")
        .doesNotContain("start it again");
  }

  @Test
  void a_service_warns_before_it_returns_to_a_bad_version() throws IOException {
    deploy(1, 2);
    crash();
    skep("service rollback shop_web").exits(0);

    assertThat(skep("service rollback --dry-run --to 2 shop_web").err()).contains("turned out bad");
    assertThat(skep("service rollback shop_web").err()).contains("turned out bad");
  }

  @Test
  void an_earlier_release_of_the_same_version_is_passed_over_too() throws IOException {
    deploy(1, 2, 3, 2);
    crash();
    skep("rollback").exits(0);

    assertThat(skep("rollback --dry-run").out()).contains("to release 1:");
  }

  @Test
  void a_second_rollback_undoes_one_that_left_a_release_without_blame() throws IOException {
    deploy(1, 2, 3);
    skep("rollback").exits(0);
    skep("rollback").exits(0);

    assertThat(version()).isEqualTo("v3");
    assertThat(skep("releases").out()).doesNotContain("bad");
  }

  @Test
  void a_host_that_does_not_answer_is_the_cause_before_it_is_down() throws IOException {
    deploy(1, 2);
    swarm.killDaemon(2);
    swarm.pass(Duration.ofSeconds(4));
    crash();

    assertThat(advice())
        .contains("node2 does not answer", "skep node wait node2")
        .doesNotContain("is down", "skep rollback");
  }

  @Test
  void a_stopped_dependency_excuses_the_release() throws IOException {
    deploy(1, 2);
    skep("stop db").exits(0);
    crash();

    assertThat(advice()).contains("skep start shop_db").doesNotContain("skep rollback");
  }

  @Test
  void crashes_that_began_before_a_release_or_long_after_it_are_not_its_fault() throws IOException {
    deploy(1);
    crash();
    deploy(2);
    crash();
    assertThat(advice()).doesNotContain("skep rollback");

    swarm.pass(Duration.ofMinutes(2));
    deploy(3);
    swarm.pass(Duration.ofMinutes(16));
    crash();
    assertThat(advice()).doesNotContain("skep rollback");
  }

  @Test
  void a_rollback_after_a_release_was_taken_back_changes_nothing() throws IOException {
    deploy(1, 2);
    var takenBack = "update_config: {failure_action: rollback, monitor: 5s}";
    project.compose(SHOP.formatted("exit 1", takenBack));
    skep("up").exits(1);

    for (int i = 0; i < 2; i++) {
      var start = swarm.now();
      assertThat(skep("rollback").exits(0).out())
          .contains("The last good release of shop, 2, already runs", "--to");
      assertThat(swarm.now()).isBefore(start.plusSeconds(5));
      assertThat(version()).isEqualTo("v2");
      swarm.pass(Duration.ofMinutes(2));
    }
    skep("rollback --to 1").exits(0);
    assertThat(version()).isEqualTo("v1");
  }

  @Test
  void a_service_that_came_with_the_failed_release_is_no_part_of_the_good_one() throws IOException {
    deploy(1, 2);
    swarm.pass(Duration.ofSeconds(1));
    var takenBack = "update_config: {failure_action: rollback, monitor: 5s}";
    var worker = "  worker: {<<: *base, command: exit 1}\nvolumes: {data";
    project.compose(SHOP.formatted("exit 1", takenBack).replace("volumes: {data", worker));
    skep("up --timeout 30s").exits(1);

    assertThat(skep("rollback").exits(0).out()).contains("2, already runs");
  }

  @Test
  void a_rollback_fails_if_the_release_to_which_skep_has_returned_does_not_run()
      throws IOException {
    deploy(1, 2);
    var takenBack = "update_config: {failure_action: rollback, monitor: 5s}";
    project.compose(SHOP.formatted("exit 1", takenBack));
    skep("up").exits(1);
    swarm.engine(1).refuseStarts("the schema is newer");
    swarm.container("shop_web").run("exit 1");
    swarm.pass(Duration.ofSeconds(1));

    var rollback = skep("rollback").exits(1);

    assertThat(rollback.out()).doesNotContain("already runs");
    assertThat(rollback.err()).contains("shop_web does not run", "skep status -p shop", "--to");
    swarm.engine(1).refuseStarts("");
    swarm.pass(Duration.ofMinutes(5));
    assertThat(version()).isEqualTo("v2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicated", "replicated-job"})
  void an_old_migration_that_fails_in_a_rollback_is_a_warning(String mode) throws IOException {
    for (int version = 1; version <= 2; version++) {
      project.compose(withMigration(version, mode));
      migrating("up", 0).exits(0);
    }

    var rollback = migrating("rollback", 1).exits(0);
    assertThat(rollback.out() + rollback.err()).contains("failed, but is not required");
    assertThat(version()).isEqualTo("v1");
    assertThat(skep("status").out())
        .containsPattern("release +ok")
        .contains("shop_migrate failed in the rollback")
        .doesNotContain("FAILING", "skep rollback");
    skep("env set LEVEL=debug").exits(0);

    migrating("up", 1).exits(1);
    assertThat(skep("status").exits(1).out()).contains("shop_migrate fails");
  }

  private Run migrating(String command, int exitCode) {
    var run = swarm.inBackground(project.line(command));
    swarm.awaitContainer("shop_migrate", List.of()).run("exit " + exitCode);
    return run.join();
  }
}
