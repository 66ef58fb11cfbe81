package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.AppCell.Traffic;
import skep.cluster.sim.Application.Call;
import skep.cluster.sim.Application.Life;
import skep.cluster.sim.Application.Reply;

/// The ways in which real frameworks fail a release: with a status below 500, or by crashing.
class WebReleaseTest {
  private static final String DOWN = "warning: http://shop.test is down: ";
  private static final String WAY_BACK = "run `skep rollback -p shop`";
  private static final String ROLLS_BACK = "update_config: {failure_action: rollback}";

  @TempDir Path directory;

  /// Plays `script` after a first release of one replica.
  private void play(AppShape shape, Function<Call, Reply> behaviour, Consumer<AppRun> script) {
    var row =
        new Application(
            "own", "", Optional.empty(), Set.of(), Life.USUAL, Application.USUAL_PAUSE, behaviour);
    var cell = new AppCell(row, shape, 1, Traffic.LITTLE, false, Broken.NOTHING);
    var run = new AppRun(cell, AppTable.SEED, directory);
    var wrongs =
        CompletableFuture.supplyAsync(
                () -> run.run(() -> script.accept(run)), Thread::startVirtualThread)
            .join();
    if (Boolean.getBoolean("skep.verbose")) {
      System.out.println(run.transcript());
    }
    assertThat(wrongs).withFailMessage(() -> wrongs + "\n" + run.transcript()).isEmpty();
  }

  private static Function<Call, Reply> newGives(Reply reply) {
    return call -> call.isToNewVersion() ? reply : Reply.OK;
  }

  private static Life crashesAt(int seconds) {
    return new Life(Life.USUAL.listensAt(), Optional.of(Duration.ofSeconds(seconds)));
  }

  private static Life listensAt(int seconds) {
    return new Life(Optional.of(Duration.ofSeconds(seconds)), Optional.empty());
  }

  /// @param deploy the `deploy` section of `web`, which has a volume and so is updated stop-first
  private static String file(int version, String deploy, String... others) {
    return """
    name: shop
    volumes: {data: {}}
    services:
      web: {image: 'web:%d', restart: always, volumes: ['data:/data'], labels: {skep.route.shop.test: '80,tls=off'}, deploy: {%s}}
    %s\
    """
        .formatted(version, deploy, String.join("\n", others).indent(2));
  }

  private static String output(AppRun.Ended command, int exit) {
    assertThat(command.exit()).as("the exit code").isEqualTo(exit);
    return command.output();
  }

  private static List<Integer> web(AppRun run) {
    run.pass(Duration.ofSeconds(8));
    return run.tasks.versions(AppShape.WEB);
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 404})
  void a_version_that_refuses_everybody_is_taken_back_before_a_visitor_sees_it(int status) {
    var asked = new AtomicInteger();
    play(
        AppShape.ROUTE,
        call -> {
          asked.addAndGet(call.isToNewVersion() && call.path().equals(Application.API) ? 1 : 0);
          return newGives(Reply.status(status)).apply(call);
        },
        run -> {
          assertThat(output(run.up(2), 1))
              .contains("but not with the new version: it answers with status " + status)
              .doesNotContain(DOWN);
          assertThat(web(run)).containsExactly(1);
          assertThat(asked).hasValue(0);
          assertThat(run.skep("status shop").output()).containsPattern("url +ok");
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"ROUTE", "PORT", "SEVERAL"})
  void no_rollback_is_advised_while_the_old_tasks_fail_too(AppShape shape) {
    play(
        shape,
        call ->
            call.sinceNewVersion() > 0.2 && call.sinceNewVersion() < 5
                ? Reply.status(500)
                : Reply.OK,
        run -> assertThat(output(run.up(2), 0)).contains("status 500").doesNotContain(WAY_BACK));
  }

  @Test
  void a_refusing_version_that_stops_first_is_reported_until_the_advised_rollback() {
    play(
        AppShape.VOLUME,
        newGives(Reply.status(400)),
        run -> {
          assertThat(output(run.up(2), 1))
              .contains(DOWN + "it answers with status 400", WAY_BACK)
              .contains("may not accept this host name", "`skep rollback -p shop` returns");
          run.pass(Duration.ofSeconds(30));
          assertThat(output(run.skep("status shop"), 1))
              .containsPattern("url +FAILING .*status 400");

          // A stack keeps only ten deployments, so the good release's HTTP status has to be
          // remembered after its deployment is dropped.
          for (int version = 2; version < 14; version++) {
            assertThat(run.up(file(version, ""), "--timeout 10s").exit()).isEqualTo(1);
          }

          output(run.skep("rollback -p shop"), 0);
          assertThat(web(run)).containsExactly(1);
          assertThat(run.skep("status shop").output()).containsPattern("url +ok");
        });
  }

  @Test
  void a_labelled_path_replaces_the_url_and_is_named_in_the_error() {
    play(
        AppShape.ROUTE,
        call ->
            call.path().equals(call.isToNewVersion() ? "/healthz" : Application.HOME)
                ? Reply.OK
                : Reply.status(404),
        run -> {
          var file = AppShape.ROUTE.composeFile(2, 1, false, Broken.NOTHING);
          var typo =
              file.replace("{skep.compose.", "{skep.compose.check-url: /helthz, skep.compose.");

          assertThat(output(run.up(typo, ""), 1)).contains("/helthz answers with status 404");
          assertThat(web(run)).containsExactly(1);

          output(run.up(typo.replace("/helthz", "/healthz"), ""), 0);
          assertThat(web(run)).containsExactly(2);

          // The last good release had no status for `/`, and its tasks respond with 404 there.
          output(run.up(3), 0);
        });
  }

  @Test
  void a_rollback_may_return_to_a_url_that_answered_404() {
    play(
        AppShape.ROUTE,
        call -> call.isToNewVersion() ? Reply.OK : Reply.status(404),
        run -> {
          output(run.up(2), 0);
          output(run.skep("rollback -p shop"), 0);
          assertThat(web(run)).containsExactly(1);
          assertThat(run.skep("status shop").output()).containsPattern("url +ok");
        });
  }

  /// gunicorn opens its port, and exits some seconds later if a module is missing.
  @Test
  void three_late_crashes_fail_the_release_and_each_repetition_until_the_cause_is_gone() {
    var life = new AtomicInteger(7);
    play(
        AppShape.VOLUME,
        call -> call.isToNewVersion() && life.get() > 0 ? new Reply.Hangs() : Reply.OK,
        run -> {
          run.tasks.script("web:2", () -> life.get() > 0 ? crashesAt(life.get()) : Life.USUAL);

          var up = run.up(file(2, ""), "");

          assertThat(output(up, 1))
              .contains("shop_web.1 exited with 1\n", "shop_web.1 has crashed 3 times")
              .contains(DOWN + "no task of shop_web serves: shop_web.1 exited with 1", WAY_BACK)
              .doesNotContain("must listen");
          assertThat(up.time()).isLessThan(Duration.ofSeconds(45));
          assertThat(output(run.up(file(2, ""), ""), 1)).contains("has crashed 4 times");
          assertThat(run.tasks.hasOldVersionReturned()).isFalse();

          life.set(0);
          output(run.up(file(2, ""), ""), 0);
        });
  }

  @Test
  void a_release_does_not_succeed_while_one_of_its_replicas_waits_for_its_restart() {
    play(
        AppShape.VOLUME,
        call ->
            call.sinceNewVersion() >= 0 && call.sinceNewVersion() < 13
                ? Reply.status(503)
                : Reply.OK,
        run -> {
          output(run.up(file(1, "replicas: 2"), ""), 0);
          var starts = new AtomicInteger();
          run.tasks.script(
              "web:2", () -> starts.incrementAndGet() == 2 ? Life.USUAL : crashesAt(12));

          assertThat(output(run.up(file(2, "replicas: 2"), ""), 1)).contains("has crashed 3 times");
        });
  }

  @Test
  void failure_action_takes_three_late_crashes_back_in_stop_first_order() {
    play(
        AppShape.VOLUME,
        newGives(new Reply.Hangs()),
        run -> {
          run.tasks.script("web:2", () -> crashesAt(7));

          assertThat(output(run.up(file(2, ROLLS_BACK), ""), 1))
              .contains("rolled back: shop_web.1 has crashed 3 times");

          assertThat(web(run)).containsExactly(1);
          assertThat(run.skep("releases").output()).contains("rolled back");
          assertThat(run.skep("status shop").output()).containsPattern("url +ok");
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 7})
  void a_service_that_crashed_before_the_release_is_not_taken_back(int seconds) {
    play(
        AppShape.VOLUME,
        call -> call.isAfterFirstRelease() ? new Reply.Hangs() : Reply.OK,
        run -> {
          run.tasks.script("web:2", () -> crashesAt(seconds));
          run.tasks.script("web:3", () -> crashesAt(seconds));
          output(run.up(file(2, ""), ""), 1);

          assertThat(output(run.up(file(3, ROLLS_BACK), ""), 1))
              .doesNotContain("rolled back", WAY_BACK);

          assertThat(run.skep("service ls").output()).contains("web:3");
        });
  }

  @Test
  void a_new_service_is_observed_as_long_as_an_updated_one_and_a_repetition_sees_its_crash() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          var life = new AtomicInteger(3);
          run.tasks.script("mailer:1", () -> crashesAt(life.get()));
          var file = file(1, "", "mailer: {image: 'mailer:1', restart: always}");

          assertThat(output(run.up(file, ""), 1))
              .contains("shop_mailer.1 has crashed 3 times")
              .doesNotContain(DOWN);

          // Each repeated `up` begins while a task is running, and must wait for that task's crash.
          for (int seconds : List.of(4, 7, 12)) {
            life.set(seconds);
            run.awaitTask("mailer");
            output(run.up(file, ""), 1);
          }
        });
  }

  /// The database has no health check, and is new, so nothing but its port tells that it is ready.
  @Test
  void an_application_may_wait_for_its_new_database_by_crashing() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          run.tasks.script("db:1", () -> listensAt(70));
          run.tasks.script("web:2", () -> run.tasks.listens("db") ? Life.USUAL : crashesAt(1));

          assertThat(output(run.up(file(2, ROLLS_BACK, "db: {image: 'db:1'}"), ""), 0))
              .contains("shop_web.1 exited with 1");

          assertThat(run.skep("status shop").output()).doesNotContain("skep rollback");
          assertThat(web(run)).containsExactly(2);
        });
  }

  @Test
  void compose_up_does_not_turn_a_release_that_still_crashes_into_a_success() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          run.tasks.script("mailer:1", () -> crashesAt(3));
          output(run.up(file(1, "", "mailer: {image: 'mailer:1'}"), ""), 1);

          run.skep("compose up --detach --wait --pull never");

          output(run.skep("stack wait shop"), 1);
        });
  }

  @Test
  void a_release_during_maintenance_does_not_make_its_status_the_good_one() {
    play(
        AppShape.ROUTE,
        newGives(Reply.status(400)),
        run -> {
          output(run.skep("maintenance on"), 0);
          assertThat(output(run.up(2), 0)).contains("was not checked");
          output(run.skep("maintenance off"), 0);

          assertThat(output(run.up(3), 1)).contains("status 400");
        });
  }

  @Test
  void a_mistyped_path_alone_fails_the_release_but_does_not_call_the_site_down() {
    play(
        AppShape.VOLUME,
        call -> call.path().equals("/helthz") ? Reply.status(404) : Reply.OK,
        run -> {
          output(run.up(file(1, ""), ""), 0);

          assertThat(output(run.up(file(1, "labels: {skep.compose.check-url: /helthz}"), ""), 1))
              .contains("/helthz answers with status 404")
              .doesNotContain(DOWN);
        });
  }

  @Test
  void crashes_count_once_the_new_database_listens() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          run.tasks.script("db:1", () -> listensAt(1));
          run.tasks.script("api:1", () -> crashesAt(2));
          var api = "api: {image: 'api:1', restart: always}";

          var up = run.up(file(1, "", "db: {image: 'db:1'}", api), "");

          assertThat(output(up, 1)).contains("shop_api.1 has crashed 4 times");
          assertThat(up.time()).isLessThan(Duration.ofMinutes(1));
        });
  }

  @Test
  void a_new_service_that_never_listens_excuses_crashes_for_two_minutes() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          run.tasks.script("api:1", () -> crashesAt(2));
          var api = "api: {image: 'api:1', restart: always}";

          var up = run.up(file(1, "", "worker: {image: 'worker:1'}", api), "");

          assertThat(output(up, 1)).contains("shop_api.1 has crashed");
          assertThat(up.time()).isGreaterThan(Duration.ofMinutes(2));
        });
  }

  @Test
  void a_long_gap_is_reported_and_a_brief_one_is_not() {
    play(
        AppShape.VOLUME,
        _ -> Reply.OK,
        run -> {
          assertThat(output(run.up(2), 0)).doesNotContain(DOWN);
          run.tasks.script("web:3", () -> listensAt(40));
          assertThat(output(run.up(3), 0)).contains(DOWN + "no task of shop_web serves", WAY_BACK);
        });
  }

  @Test
  void the_old_tasks_of_a_route_do_not_wait_for_a_worker_that_finishes_its_job() {
    play(
        AppShape.SEVERAL,
        _ -> Reply.OK,
        run -> {
          var grace = "'worker:%d', stop_grace_period: 60s";
          var first = AppShape.SEVERAL.composeFile(1, 1, false, Broken.NOTHING);
          output(run.up(first.replace("'worker:1'", grace.formatted(1)), ""), 0);
          run.tasks.keepBusy(AppShape.WORKER, Duration.ofSeconds(40));
          var seen = run.versionsAfter(AppShape.WEB, Duration.ofSeconds(20));
          var file = AppShape.SEVERAL.composeFile(2, 1, false, Broken.NOTHING);

          var up = run.up(file.replace("'worker:2'", grace.formatted(2)), "");

          output(up, 0);
          assertThat(up.time()).isGreaterThan(Duration.ofSeconds(40));
          assertThat(seen).containsExactly(2);
        });
  }
}
