package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Task;
import skep.shell.ClientApi;
import skep.shell.bootstrap.ClusterSwarm.Shape;
import skep.shell.bootstrap.Replication.Build;
import skep.shell.user.SampleKeys;

/// Releases of a cluster whose members' health follows a primary, see [Replication].
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class ClusterReleaseTest {
  private static final String WEB =
      """
      services:
        web:
          image: registry.test/web
          command: idle
          environment: {RELEASE: "%d"}
          deploy: {placement: {constraints: [node.role==manager]}}
      """;

  @TempDir private Path directory;
  private ClusterSwarm db;
  private Replication replication;

  private void start(Shape shape) throws IOException {
    start(shape, text -> text);
  }

  private void start(Shape shape, UnaryOperator<String> edit) throws IOException {
    db = new ClusterSwarm(directory, shape, 3);
    replication = new Replication(db);
    db.write(1, Build.GOOD, edit);
    db.skep("up").exits(0);
    pass(5);
    replication.releaseBegins();
    replication.losePrimaryAt(1);
  }

  @AfterEach
  void close() throws IOException {
    try {
      assertThat(db.violations).as(() -> String.join("\n", db.script)).isEmpty();
    } finally {
      db.close();
    }
  }

  private void pass(int seconds) {
    db.swarm.pass(Duration.ofSeconds(seconds));
  }

  private ScriptedContainer member(String service) {
    return db.members().stream()
        .filter(it -> it.task().serviceName().equals("db_" + service))
        .findFirst()
        .orElseThrow();
  }

  /// The versions of the running containers, of which a crashing one may be missing.
  private List<String> withVersion(int version) {
    return db.versions().stream().filter(("" + version)::equals).toList();
  }

  @ParameterizedTest
  @CsvSource({"CHAINED, CRASHES", "NAMED, ENDS", "REPLICAS, CRASHES", "GLOBAL, NEVER_READY"})
  void a_bad_release_costs_one_member_however_often_it_is_tried_and_a_fix_gets_through(
      Shape shape, Build build) throws IOException {
    start(shape);
    var before = db.members();

    db.write(2, build, text -> text);
    db.skep("up").exits(1);
    pass(10);
    db.skep("up").exits(1);
    pass(120);

    assertThat(db.members())
        .filteredOn(before::contains)
        .hasSize(2)
        .allMatch(ScriptedContainer::isHealthy);
    replication.releaseBegins();
    db.write(3, Build.GOOD, text -> text);
    db.skep("up").exits(0);
    assertThat(db.versions()).containsExactly("3", "3", "3");
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"CHAINED, NEVER_READY", "NAMED, CRASHES", "REPLICAS, ENDS", "REPLICAS, NEVER_READY"})
  void other_bad_releases_cost_one_member(Shape shape, Build build) throws IOException {
    a_bad_release_costs_one_member_however_often_it_is_tried_and_a_fix_gets_through(shape, build);
  }

  @Test
  void only_members_that_turn_unhealthy_before_up_has_changed_anything_are_replaced()
      throws IOException {
    start(Shape.NAMED);
    db.write(2, Build.NEVER_READY, text -> text);

    replication.release(() -> {
      List.of("pg2", "pg3").forEach(name -> replication.sicken(member(name)));
      pass(3);
      db.skep("up --no-wait").exits(0);
    });
    pass(120);

    assertThat(withVersion(2)).hasSize(2);
    assertThat(member("pg1").variable("VERSION")).contains("1");
  }

  @Test
  void the_verdict_names_the_member_that_failed_although_its_name_is_in_the_command()
      throws IOException {
    UnaryOperator<String> named =
        text ->
            text.replace("command: idle", "command: idle pg1 pg2 pg3")
                .replaceAll("pg(\\d)", "redis$1");
    start(Shape.CHAINED, named);

    db.write(2, Build.CRASHES, named);
    var up = db.skep("up").exits(1);

    assertThat(up.out() + up.err())
        .containsPattern("db_redis\\d\\.1 failed")
        .containsPattern("the release has failed on db_redis\\d")
        .doesNotContain("***");
  }

  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void a_failed_release_does_not_stay_armed_and_a_rollback_gets_through(Shape shape)
      throws IOException {
    start(shape);
    db.write(2, Build.NEVER_READY, text -> text);
    db.skep("up").exits(1);
    pass(60);
    var old = db.members().stream().filter(ScriptedContainer::isHealthy).toList();

    old.getFirst().run("exit 1");
    replication.sicken(old.getLast());
    pass(120);

    assertThat(withVersion(1)).hasSize(2);
    replication.heal();
    db.skep("rollback --yes").exits(0);
    assertThat(db.versions()).containsExactly("1", "1", "1");
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void a_failed_release_does_not_stay_armed_in_other_shapes(Shape shape) throws IOException {
    a_failed_release_does_not_stay_armed_and_a_rollback_gets_through(shape);
  }

  @Test
  void a_release_that_was_too_slow_goes_on_only_with_the_next_up() throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    var label = "skep.cluster: pg, skep.compose.start-timeout: 30s";
    db.write(1, "idle", label, text -> text);
    db.skep("up").exits(0);
    db.write(2, "idle", label, text -> text.replace("slow", "manual"));
    db.skep("up").exits(1);

    db.members().forEach(member -> member.run("healthy"));
    pass(120);
    assertThat(withVersion(2)).hasSize(1);

    db.swarm.every(Duration.ofSeconds(3), () -> db.members().forEach(it -> it.run("healthy")));
    db.skep("up").exits(0);
    assertThat(db.versions()).containsExactly("2", "2", "2");
  }

  @Test
  void a_release_that_failed_by_chance_succeeds_with_the_next_up() throws IOException {
    start(Shape.NAMED);
    db.write(2, Build.GOOD, text -> text);
    db.skep("up --no-wait").exits(0);
    db.swarm.await("a new member", () -> !withVersion(2).isEmpty());
    db.members().stream()
        .filter(it -> it.variable("VERSION").orElseThrow().equals("2"))
        .forEach(it -> it.run("exit 1"));
    pass(120);
    assertThat(withVersion(1)).hasSize(2);

    db.skep("up").exits(0);

    assertThat(db.versions()).containsExactly("2", "2", "2");
  }

  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void a_member_that_crashes_while_another_is_on_trial_restarts_with_its_version(Shape shape)
      throws IOException {
    start(shape);
    db.write(2, Build.NEVER_READY, text -> text);
    db.skep("up --no-wait").exits(0);
    db.swarm.await("a new member", () -> !withVersion(2).isEmpty());

    db.members().stream().filter(ScriptedContainer::isHealthy).forEach(it -> it.run("exit 1"));
    pass(25);

    assertThat(withVersion(1)).hasSize(2);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void a_member_restarts_with_its_version_in_other_shapes(Shape shape) throws IOException {
    a_member_that_crashes_while_another_is_on_trial_restarts_with_its_version(shape);
  }

  @ParameterizedTest
  @EnumSource(names = {"NAMED", "GLOBAL"})
  void a_member_whose_host_loses_its_power_meanwhile_returns_with_its_version(Shape shape)
      throws IOException {
    start(shape);
    db.write(2, Build.NEVER_READY, text -> text);
    db.skep("up --no-wait").exits(0);
    db.swarm.await("a new member", () -> !withVersion(2).isEmpty());
    int node = db.on(2).getFirst().isHealthy() ? 2 : 3;

    db.cutPower(node);
    pass(25);
    db.swarm.startDaemon(node);
    pass(20);

    assertThat(withVersion(1)).hasSize(2);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void a_member_returns_with_its_version_in_other_shapes(Shape shape) throws IOException {
    a_member_whose_host_loses_its_power_meanwhile_returns_with_its_version(shape);
  }

  @Test
  void an_automatic_rollback_of_one_member_ends_the_release_for_all() throws IOException {
    UnaryOperator<String> rollsBack =
        text -> text.replace("deploy: {", "deploy: {update_config: {failure_action: rollback}, ");
    start(Shape.CHAINED, rollsBack);

    db.write(2, Build.CRASHES, rollsBack);
    db.skep("up").exits(1);
    pass(120);

    assertThat(db.versions()).containsExactly("1", "1", "1");
    assertThat(db.script).filteredOn(line -> line.contains("starts with version 2")).hasSize(1);
  }

  /// The primary comes second, so the replica that was replaced first turns unhealthy.
  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void a_good_release_succeeds_although_replicas_miss_their_primary(Shape shape)
      throws IOException {
    start(shape);
    replication.losePrimaryAt(2);

    db.write(2, Build.GOOD, text -> text);
    db.skep("up").exits(0);

    assertThat(db.versions()).containsExactly("2", "2", "2");
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void a_good_release_succeeds_in_other_shapes(Shape shape) throws IOException {
    a_good_release_succeeds_although_replicas_miss_their_primary(shape);
  }

  @Test
  void a_fix_reaches_a_broken_member_before_the_one_that_it_depends_on() throws IOException {
    UnaryOperator<String> keeps =
        text -> text.replace("skep.cluster: pg", "skep.cluster: pg, skep.compose.unhealthy: keep");
    start(Shape.CHAINED, keeps);
    replication.sicken(member("pg3"));
    pass(10);

    db.write(2, Build.GOOD, keeps);
    db.skep("up").exits(0);

    assertThat(db.script.stream().filter(line -> line.contains("starts with version 2")))
        .hasSize(3)
        .first()
        .asString()
        .contains("db_pg3.1");
  }

  @Test
  void depends_on_orders_the_first_start_but_no_later_one() throws IOException {
    start(Shape.CHAINED);
    assertThat(
            db.script.stream()
                .filter(line -> line.contains("starts with") || line.contains("becomes"))
                .limit(2))
        .allMatch(line -> line.contains("db_pg1.1"));
    db.skep("stop pg1 pg2 pg3").exits(0);
    db.violations.clear();

    db.skep("start -d pg1 pg2 pg3").exits(0);
    pass(4);

    assertThat(db.members()).hasSize(3).noneMatch(ScriptedContainer::isHealthy);
  }

  @Test
  void a_release_that_adds_a_member_and_changes_the_others_ends() throws IOException {
    UnaryOperator<String> two = text -> text.replaceAll("(?m)^  pg3:.*\n", "");
    start(Shape.CHAINED, two);

    db.write(2, Build.GOOD, text -> text);
    db.skep("up").exits(0);

    assertThat(db.versions()).containsExactly("2", "2", "2");
  }

  @ParameterizedTest
  @CsvSource({"NAMED, true", "REPLICAS, false"})
  void the_flag_replaces_members_that_the_release_has_made_unhealthy(Shape shape, boolean hasFailed)
      throws IOException {
    start(shape);
    db.write(2, Build.NEVER_READY, text -> text);
    var waits = db.skep("up --timeout 25s").exits(5);
    assertThat(waits.err())
        .contains("is not healthy", "--ignore-clusters", "may then lose its majority");

    pass(hasFailed ? 120 : 0);

    db.skep("up --ignore-clusters --no-wait").exits(0);
    pass(50);

    assertThat(withVersion(2)).hasSize(3);
    db.violations.clear();
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"NAMED, false", "REPLICAS, true"})
  void the_flag_replaces_members_in_other_cases(Shape shape, boolean hasFailed) throws IOException {
    the_flag_replaces_members_that_the_release_has_made_unhealthy(shape, hasFailed);
  }

  /// Leaves version 2 on all members, one of them unhealthy, and version 3 in the file.
  private void startWithUnwellMember() throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    for (int version : List.of(1, 2)) {
      db.write(version, "idle");
      db.skep("up").exits(0);
    }
    db.cutPower(4);
    pass(60);
    db.write(3, "idle");
  }

  private long ignoringTasks() {
    return db.swarm.state().all(Task.KIND).values().stream()
        .filter(task -> task.ignoresCluster().isPresent())
        .count();
  }

  @ParameterizedTest
  @CsvSource({"up --no-wait, 3", "compose up -d, 3", "rollback -d --to 1, 1"})
  void the_flag_needs_no_request_after_the_write(String command, int version) throws IOException {
    startWithUnwellMember();
    Consumer<String> cutOff =
        request -> {
          if (request.contains("/tasks/")) {
            throw new UserError(Exit.INTERRUPTED, "cut off by the test", "");
          }
        };

    db.skep(new ClientApi(db.swarm.client(1), cutOff), command + " --ignore-clusters");
    pass(120);

    assertThat(withVersion(version)).hasSize(2);
    db.violations.clear();
  }

  @ParameterizedTest
  @CsvSource({"deploy --stack db, 2", "deploy --stack other, 0", "view --stack db, 0"})
  void the_flag_needs_the_right_to_deploy_the_stack(String grant, int replaced) throws IOException {
    startWithUnwellMember();
    db.skep("up --no-wait").exits(0);
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    db.skep("user add ci --role %s --key %s".formatted(grant, key)).exits(0);

    var run = db.skep(new ClientApi(db.swarm.userClient(1, 1)), "up --no-wait --ignore-clusters");
    pass(120);

    assertThat(withVersion(3)).as(run.err()).hasSize(replaced);
    db.violations.clear();
  }

  @Test
  void the_flag_does_nothing_in_a_dry_run_and_works_for_an_unchanged_stack() throws IOException {
    startWithUnwellMember();
    db.skep("up --no-wait").exits(0);

    db.skep("up --dry-run --ignore-clusters").exits(0);
    db.skep("rollback --to 1 --dry-run --ignore-clusters").exits(0);
    pass(60);
    assertThat(ignoringTasks()).isZero();
    assertThat(withVersion(3)).isEmpty();

    db.skep("up --no-wait --ignore-clusters").exits(0);
    pass(120);
    assertThat(withVersion(3)).hasSize(2);
    db.violations.clear();
  }

  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void the_flag_completes_a_version_that_gets_healthy_only_among_its_own(Shape shape)
      throws IOException {
    db = new ClusterSwarm(directory, shape, 3);
    var label = "skep.cluster: pg, skep.compose.start-timeout: 30s";
    db.write(1, "idle", label, text -> text);
    db.skep("up").exits(0);
    db.write(2, "idle", label, text -> text.replace("slow", "manual"));
    db.skep("up").exits(1);
    db.swarm.every(
        Duration.ofSeconds(3),
        () -> {
          var news =
              db.members().stream()
                  .filter(it -> it.variable("VERSION").orElseThrow().equals("2"))
                  .toList();
          news.forEach(it -> it.run(news.size() == 3 ? "healthy" : "unhealthy"));
        });

    db.skep("up --ignore-clusters").exits(0);

    assertThat(db.skep("status").out()).doesNotContain("FAILING");
    db.violations.clear();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void the_flag_completes_a_version_in_other_shapes(Shape shape) throws IOException {
    the_flag_completes_a_version_that_gets_healthy_only_among_its_own(shape);
  }

  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void the_flag_ends_when_the_release_fails_on_another_member(Shape shape) throws IOException {
    db = new ClusterSwarm(directory, shape, 3);
    var label = "skep.cluster: pg, skep.compose.start-timeout: 30s";
    db.write(1, "idle", label, text -> text);
    db.skep("up").exits(0);
    db.write(2, "idle", label, text -> text.replace("slow", "manual"));
    assertThat(db.skep("up").exits(1).out()).contains("not healthy within 30s");

    db.skep("up --ignore-clusters").exits(1);
    pass(60);

    assertThat(withVersion(1)).hasSize(1);
    db.violations.clear();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void the_flag_ends_in_other_shapes(Shape shape) throws IOException {
    the_flag_ends_when_the_release_fails_on_another_member(shape);
  }

  @ParameterizedTest
  @EnumSource(names = {"GOOD", "CRASHES"})
  void the_label_is_removed_after_the_other_changes_of_its_release(Build build) throws IOException {
    start(Shape.NAMED);
    UnaryOperator<String> unlabelled = text -> text.replace("skep.cluster: pg, ", "");

    db.write(2, build, unlabelled);
    db.skep("up").exits(build == Build.GOOD ? 0 : 1);
    if (build != Build.GOOD) {
      assertThat(withVersion(1)).hasSize(2);
      db.write(3, Build.GOOD, unlabelled);
      db.skep("up").exits(0);
    }

    assertThat(db.skep("status").out()).doesNotContain("members");
    assertThat(db.skep("service inspect db_pg1 --format {{.Spec.Labels}}").exits(0).out())
        .doesNotContain("cluster");
    var members = db.members();
    db.skep("up").exits(0);
    assertThat(db.members()).isEqualTo(members);
  }

  @Test
  void a_global_cluster_shrinks_one_member_at_a_time_while_an_update_waits() throws IOException {
    db = new ClusterSwarm(directory, Shape.GLOBAL, 4);
    db.write(1, "idle");
    db.skep("up").exits(0);
    db.cutPower(2);
    db.skep("node wait --for down node2").exits(0);
    db.skep("node rm --force node2").exits(0);
    db.write(2, "idle");
    db.skep("up --timeout 30s").exits(5);

    db.write(2, "idle", "", text -> text);
    db.skep("up").exits(0);

    assertThat(db.versions()).containsExactly("2", "2", "2");
  }

  @ParameterizedTest
  @EnumSource(names = "NAMED")
  void a_release_of_another_service_succeeds_while_the_cluster_has_a_majority(Shape shape)
      throws IOException {
    start(shape, text -> text.replace("services:\n", WEB.formatted(1)));
    db.cutPower(2);
    pass(60);

    db.write(1, Build.GOOD, text -> text.replace("services:\n", WEB.formatted(2)));
    var up = db.skep("up --timeout 50s").exits(0);

    assertThat(up.err()).contains("warning: the cluster of", "is on node2, which is down");
    db.cutPower(3);
    pass(60);
    db.write(1, Build.GOOD, text -> text.replace("services:\n", WEB.formatted(3)));
    db.skep("up --timeout 50s").exits(5);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = "REPLICAS")
  void a_release_of_another_service_succeeds_in_other_shapes(Shape shape) throws IOException {
    a_release_of_another_service_succeeds_while_the_cluster_has_a_majority(shape);
  }
}
