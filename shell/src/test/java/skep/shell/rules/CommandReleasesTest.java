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
import skep.core.canary.Trials;
import skep.core.deployments.Deployments;
import skep.model.Service;
import skep.shell.Run;

/// What changes by command do to a project's releases, to their blame and to the next rollback.
final class CommandReleasesTest {

  private static final String SHOP =
      """
      services:
        web:
          image: registry.test/app:v%d
          command: variable RUN
          environment: {RUN: http 80 %d page}
          secrets: [key]
          labels: {skep.route.shop.test: 80/http, skep.route.admin.test: 80/http}
          deploy:
            restart_policy: {delay: 1ms}
            resources: {limits: {memory: 100M}}
            %s
        worker: {<<: *base}
      secrets: {key: {file: ./key}}
      """;

  private static final String STOP_FIRST = "update_config: {order: stop-first}";
  private static final String RESTRICT =
      "service update --label-add skep.route.admin.test=80/http,allow=192.0.2.0/24 shop_web";

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm();
  @TempDir private Path directory;
  private ComposeDirectory project;

  CommandReleasesTest() throws IOException {}

  @BeforeEach
  void start() throws IOException {
    project = ComposeDirectory.create(directory, "shop").write("key", "old");
  }

  private Run skep(String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", project.path().toString()), line);
  }

  private void deploy(int... versions) throws IOException {
    for (int version : versions) {
      project.compose(SHOP.formatted(version, 200, ""));
      skep("up").exits(0);
    }
  }

  private Service web() {
    return swarm.state().service(swarm.state().serviceIds().get("shop_web")).orElseThrow();
  }

  private String image() {
    return web().spec().taskTemplate().containerSpec().image().replaceAll(".*app:|@.*", "");
  }

  private String row(int release) {
    var rows = skep("releases --format '{{.Release}} {{.Author}} | {{.Outcome}} | {{.Summary}}'");
    return rows.out().lines().filter(it -> it.startsWith(release + " ")).findFirst().orElse("");
  }

  /// The running version fails after this time, as with a leak.
  private void failAfter(int minutes) {
    swarm.pass(Duration.ofMinutes(minutes));
    for (int i = 0; i < 2; i++) {
      var container = swarm.container("shop_web");
      swarm.engine(1).killForMemory(container);
      swarm.awaitContainer("shop_web", List.of(container));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "service update --limit-memory 400M shop_web",
        "service update --env-add DEBUG=1 shop_worker",
        "service update --label-add team=red shop_web",
        "scale shop_web=2"
      })
  void a_rollback_after_a_small_change_passes_over_the_blamed_release(String change)
      throws IOException {
    deploy(1, 2);
    failAfter(1);
    skep(change).exits(0);

    var rollback = skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(rollback.out()).contains("to release 1");
    assertThat(rollback.err()).contains("passing over release 2, which skep has blamed");
    assertThat(row(2)).contains("turned out bad");
    assertThat(row(3)).contains("blamed with 2");
    assertThat(skep("rollback").exits(1).err()).contains("--to");
    assertThat(image()).isEqualTo("v1");
  }

  @Test
  void a_small_change_before_the_failure_does_not_take_the_blame() throws IOException {
    deploy(1, 2);
    skep("service update --label-add team=red shop_web").exits(0);
    failAfter(0);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(row(2)).contains("turned out bad");
  }

  @Test
  void a_small_change_does_not_make_an_old_release_a_suspect() throws IOException {
    deploy(1, 2);
    swarm.pass(Duration.ofMinutes(16));
    skep("service update --label-add team=red shop_web").exits(0);
    failAfter(0);

    assertThat(skep("status").exits(1).out()).doesNotContain("skep rollback");
  }

  @Test
  void the_blame_outlasts_the_problem() throws IOException {
    deploy(1, 2);
    failAfter(0);
    swarm.pass(Duration.ofHours(2));
    assertThat(skep("status").out()).doesNotContain("skep rollback");
    deploy(3);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void a_release_with_the_blamed_image_is_good_after_twice_the_time(int minutes)
      throws IOException {
    deploy(1, 2);
    failAfter(2);
    skep("service update --limit-memory 400M shop_web").exits(0);
    assertThat(row(3)).contains("blamed with 2");
    swarm.pass(Duration.ofMinutes(minutes));
    deploy(4);

    var rollback = skep("rollback").exits(0);

    assertThat(image()).isEqualTo(minutes < 4 ? "v1" : "v2");
    assertThat(rollback.err().contains("release 3, which has an image or a value of"))
        .isEqualTo(minutes < 4);
    assertThat(row(2)).contains("turned out bad");
  }

  @Test
  void a_failure_that_returns_keeps_the_blame() throws IOException {
    deploy(1, 2);
    failAfter(10);
    skep("service update --limit-memory 400M shop_web").exits(0);
    failAfter(18);

    assertThat(skep("status").exits(1).out()).contains("skep rollback");
    swarm.pass(Duration.ofMinutes(25));
    deploy(4);
    assertThat(skep("rollback --dry-run").out()).contains("to release 1");
  }

  @Test
  void the_rollback_of_a_service_passes_over_its_blamed_version() throws IOException {
    deploy(1, 2);
    failAfter(1);
    skep("service update --limit-memory 400M shop_web").exits(0);

    assertThat(skep("service rollback shop_web").exits(0).err())
        .contains("revision 2 of shop_web turned out bad, so the rollback returns to revision 1");

    assertThat(image()).isEqualTo("v1");
    assertThat(row(4)).contains("succeeded", "rollback");
    assertThat(skep("service rollback shop_web").exits(4).err()).contains("--to");
  }

  @Test
  void a_rollback_says_that_it_keeps_the_images() throws IOException {
    deploy(1, 2);
    skep("service update --limit-memory 400M shop_web").exits(0);

    assertThat(skep("rollback").exits(0).err())
        .contains("release 2 has the images that run now; `--to 1`");
  }

  @Test
  void many_changes_keep_the_last_good_release_with_another_image() throws IOException {
    deploy(1, 2);
    for (int i = 0; i < 12; i++) {
      skep("service update --env-add N=%d shop_web".formatted(i)).exits(0);
    }

    assertThat(row(1)).contains("succeeded in");
    skep("rollback --to 1").exits(0);
    assertThat(image()).isEqualTo("v1");
  }

  @Test
  void changes_without_new_tasks_push_no_judged_release_out() throws IOException {
    deploy(1, 2);
    for (int i = 0; i < 30; i++) {
      skep("service update --detach --label-add n=%d shop_web".formatted(i)).exits(0);
      if (i == 5) {
        skep("service update --env-add A=1 shop_worker").exits(0);
      }
    }

    assertThat(List.of(row(1), row(2), row(9))).allMatch(it -> it.contains("succeeded in"));
    assertThat(row(33)).matches("33 \\S+.* \\| applied \\| .*web.*");
    assertThat(row(15)).isEmpty();
    assertThat(Deployments.of(swarm.state(), "shop")).hasSize(3);
    assertThat(skep("status").exits(10).out()).containsPattern("release +ok +9");
  }

  @Test
  void a_release_that_was_taken_back_keeps_its_row() throws IOException {
    deploy(1);
    skep("service update --env-add 'RUN=http 80 500 oops' shop_web").exits(1);
    var row = row(2);
    assertThat(row).matches("2 \\S+.* \\| rolled back after .* tried .*RUN.*");

    skep("up").exits(0);

    assertThat(row(2)).isEqualTo(row);
    skep("status").exits(10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", STOP_FIRST})
  void small_changes_neither_end_a_failing_release_nor_go_with_it(String order) throws IOException {
    project.compose(SHOP.formatted(1, 200, order));
    skep("up").exits(0);
    project.compose(SHOP.formatted(2, 500, order));
    var up = swarm.inBackground(project.line("up"));
    swarm.await("the release begins", () -> image().equals("v2"));
    swarm.pass(Duration.ofSeconds(8));

    skep(RESTRICT).exits(0);
    skep("scale --detach shop_web=2").exits(0);

    up.join().exits(1);
    assertThat(row(2)).contains("rolled back after");
    assertThat(row(4)).contains("applied");
    assertThat(skep("rollback").exits(0).out()).contains("already runs");
    assertThat(image()).isEqualTo("v1");
    assertThat(web().labels().get("skep.route.admin.test")).contains("allow=");
    assertThat(web().spec().mode().replicas()).isEqualTo(2);
  }

  @Test
  void a_good_release_stays_good_through_a_small_change() throws IOException {
    deploy(1);
    project.compose(SHOP.formatted(2, 200, ""));
    var up = swarm.inBackground(project.line("up"));
    swarm.await("the release begins", () -> image().equals("v2"));
    skep(RESTRICT).exits(0);
    up.join().exits(0);
    deploy(3);

    assertThat(skep("rollback --dry-run").out()).contains("to release 3");
    assertThat(skep("rollback --dry-run --to 2").err()).doesNotContain("warning");
  }

  @Test
  void a_take_back_does_not_open_a_route_that_its_command_has_closed() throws IOException {
    deploy(1);

    skep(RESTRICT + " --label-rm skep.route.shop.test --env-add 'RUN=http 80 500 oops'").exits(1);

    assertThat(swarm.container("shop_web").variable("RUN")).contains("http 80 200 page");
    assertThat(web().labels()).doesNotContainKey("skep.route.shop.test");
    assertThat(web().labels().get("skep.route.admin.test")).contains("allow=");
  }

  @Test
  void a_take_back_names_the_service_with_data_that_keeps_the_rejected_version()
      throws IOException {
    for (int version = 1; version <= 2; version++) {
      var worker =
          "{<<: *base, environment: [V=%d], volumes: ['data:/data']}\nvolumes: {data: {}}"
              .formatted(version);
      project.compose(
          SHOP.formatted(version, version == 1 ? 200 : 500, "").replace("{<<: *base}", worker));
      assertThat(
              skep("up")
                  .exits(version - 1)
                  .err()
                  .contains("shop_worker still runs the rejected version"))
          .isEqualTo(version == 2);
    }

    skep("rollback").exits(0);

    assertThat(swarm.container("shop_worker").variable("V")).contains("1");
  }

  @Test
  void a_rollback_keeps_a_restriction() throws IOException {
    deploy(1, 2);
    skep(RESTRICT).exits(0);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(web().labels().get("skep.route.admin.test")).contains("allow=");
  }

  @Test
  void a_rollback_does_not_bring_back_a_removed_route() throws IOException {
    deploy(1, 2);
    skep("service update --label-rm skep.route.admin.test shop_web").exits(0);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(web().labels())
        .containsKey("skep.route.shop.test")
        .doesNotContainKey("skep.route.admin.test");
  }

  @Test
  void a_rollback_keeps_the_route_that_has_replaced_a_removed_one() throws IOException {
    deploy(1, 2);
    skep("service update --label-rm skep.route.shop.test --label-add skep.route.new.test=80/http shop_web")
        .exits(0);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(web().labels())
        .containsKey("skep.route.new.test")
        .doesNotContainKey("skep.route.shop.test");
  }

  @Test
  void a_rollback_does_not_bring_back_a_removed_port() throws IOException {
    for (int version = 1; version <= 2; version++) {
      project.compose(
          SHOP.formatted(version, 200, "").replace("secrets: [key]", "ports: ['8080:80']"));
      skep("up").exits(0);
    }
    skep("service update --publish-rm 80 shop_web").exits(0);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
    assertThat(web().spec().endpointSpec().ports()).isEmpty();
  }

  @Test
  void a_rollback_of_the_service_undoes_the_removal_of_a_route() throws IOException {
    deploy(1, 2);
    skep("service update --label-rm skep.route.admin.test shop_web").exits(0);

    skep("service rollback shop_web").exits(0);

    assertThat(image()).isEqualTo("v2");
    assertThat(web().labels()).containsKey("skep.route.admin.test");
  }

  @Test
  void a_route_without_tasks_is_not_shown_as_serving() throws IOException {
    deploy(1);
    assertThat(skep("route ls").out()).contains("serving");

    skep("stop shop_web").exits(0);

    assertThat(skep("route ls").out()).doesNotContain("serving");
    assertThat(skep("route inspect --pretty shop.test").out()).doesNotContain("serving");
  }

  @Test
  void ps_obeys_a_filter_of_the_desired_state() throws IOException {
    deploy(1, 2);

    assertThat(skep("ps --filter desired-state=shutdown").exits(0).out())
        .contains("app:v1")
        .doesNotContain("app:v2");
    assertThat(skep("ps --filter desired-state=bogus").exits(1).err()).contains("bogus");
  }

  @ParameterizedTest
  @ValueSource(strings = {"down -p shop -f typo.yaml", "rollback -p shop -f typo.yaml"})
  void a_missing_file_is_refused_beside_a_name(String line) throws IOException {
    deploy(1, 2);

    assertThat(skep(line).exits(1).err()).contains("typo.yaml");

    assertThat(image()).isEqualTo("v2");
  }

  @Test
  void a_failing_version_does_not_become_good_by_losing_its_routes() throws IOException {
    deploy(1);
    skep("service update --detach --env-add 'RUN=http 80 500 oops' shop_web").exits(0);
    swarm.pass(Duration.ofSeconds(8));
    skep("service update --label-rm skep.route.shop.test --label-rm skep.route.admin.test shop_web")
        .exits(0);
    deploy(4);

    assertThat(skep("rollback --dry-run").out()).contains("to release 1");
  }

  @Test
  void the_routes_of_a_broken_site_can_be_removed() throws IOException {
    project.compose(SHOP.formatted(1, 500, ""));
    skep("up --timeout 20s").exits(1);

    skep("service update --label-rm skep.route.shop.test shop_web").exits(0);
    skep("service update --label-rm skep.route.admin.test shop_web").exits(0);

    assertThat(web().labels()).doesNotContainKeys("skep.route.shop.test", "skep.route.admin.test");
  }

  @Test
  void an_image_that_has_never_run_is_no_target_of_a_rollback() throws IOException {
    deploy(1);
    skep("stop shop_web").exits(0);
    skep("service update --image registry.test/app:v2 shop_web").exits(0);
    deploy(3);

    skep("rollback").exits(0);

    assertThat(image()).isEqualTo("v1");
  }

  @Test
  void a_change_by_command_starts_no_canary() throws IOException {
    project.compose(
        SHOP.formatted(1, 200, "")
            .replace("    secrets: [key]", "    secrets: [key]\n    x-skep-canary: 1h"));
    skep("up").exits(0);

    var update = skep("service update --env-add A=1 shop_web").exits(0);

    assertThat(Trials.canaries(swarm.state())).isEmpty();
    assertThat(update.out()).contains("overall progress: 1 out of 1 tasks").endsWith("converged\n");
  }

  @Test
  void status_shows_that_a_failed_roll_has_left_the_old_data() throws IOException {
    project
        .compose(SHOP.formatted(1, 200, "").replace("variable RUN", "secret key"))
        .write("key", "http 80 200 page");
    skep("up").exits(0);

    skep("secret update --roll shop_key " + project.write("next", "exit 3").path().resolve("next"))
        .exits(1);

    assertThat(swarm.container("shop_web").secret("key")).isEqualTo("http 80 200 page");
    assertThat(skep("status").exits(1).out())
        .containsPattern("GAP .*shop_key.*shop_web")
        .contains("--roll shop_key FILE");
  }

  @Test
  void a_rollback_keeps_a_rotated_secret() throws IOException {
    deploy(1, 2);
    var next = project.write("next", "new").path().resolve("next");
    skep("secret update --roll shop_key " + next).exits(0);

    var rollback = skep("rollback").exits(0);

    assertThat(rollback.err())
        .contains("secret shop_key was rotated, so its earlier data does not return");
    assertThat(image()).isEqualTo("v1");
    assertThat(swarm.container("shop_web").secret("key")).isEqualTo("new");
    skep("service rollback --to 2 shop_web").exits(0);
    assertThat(swarm.container("shop_web").secret("key")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose up -d --wait", "stack deploy --detach=false -c FILE shop"})
  void dockers_commands_take_nothing_back(String template) throws IOException {
    var command = template.replace("FILE", project.path().resolve("compose.yaml").toString());
    project.compose(SHOP.formatted(1, 200, ""));
    skep(command).exits(0);
    project.compose(SHOP.formatted(2, 200, "").replace("http 80 200 page", "exit 3"));

    skep(command).exits(1);

    swarm.pass(Duration.ofMinutes(1));
    assertThat(web().rollout().isPaused()).isTrue();
  }
}
