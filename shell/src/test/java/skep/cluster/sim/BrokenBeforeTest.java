package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.AppCell.Traffic;
import skep.cluster.sim.Application.Call;
import skep.cluster.sim.Application.Life;
import skep.cluster.sim.Application.Reply;
import skep.cluster.sim.Application.Trait;

/// What failed before a release, and is no worse after it, never takes that release back, never
/// marks it as bad, and never leads to advice to roll back. It is still reported as failing.
class BrokenBeforeTest {
  private static final String ADVICE = "`skep rollback -p shop` returns to the last good release";
  private static final Application PLAIN = behaving(_ -> Reply.OK);

  @TempDir Path directory;

  private static Application behaving(Function<Call, Reply> behaviour) {
    return new Application(
        "own", "", Optional.empty(), Set.of(), Life.USUAL, Application.USUAL_PAUSE, behaviour);
  }

  private static Application failing(Predicate<Call> condition) {
    return behaving(call -> condition.test(call) ? Reply.status(500) : Reply.OK);
  }

  private static Application row(String name) {
    return Applications.ALL.stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }

  /// Plays `script` after a first release of one replica.
  private void play(
      Application row, AppShape shape, Traffic traffic, Broken broken, Consumer<AppRun> script) {
    var run =
        new AppRun(new AppCell(row, shape, 1, traffic, false, broken), AppTable.SEED, directory);
    var wrongs =
        CompletableFuture.supplyAsync(
                () -> run.run(() -> script.accept(run)), Thread::startVirtualThread)
            .join();
    assertThat(wrongs).withFailMessage(() -> wrongs + "\n" + run.transcript()).isEmpty();
  }

  private static String output(AppRun.Ended command, int exit) {
    assertThat(command.exit()).as("the exit code").isEqualTo(exit);
    return command.output();
  }

  /// Tasks that were told to stop may still run when a command ends.
  private static List<Integer> versions(AppRun run, String service) {
    run.pass(Duration.ofSeconds(3));
    return run.tasks.versions(service);
  }

  private static String status(AppRun run) {
    return run.skep("status shop").output();
  }

  @Test
  void a_release_in_an_outage_fails_and_stays_and_status_follows_the_url() {
    play(
        PLAIN,
        AppShape.ROUTE,
        Traffic.NONE,
        Broken.THIS_URL,
        run -> {
          for (int i = 0; i < 2; i++) {
            assertThat(output(run.up(2), 1))
                .contains(
                    "http://shop.test does not work after 2m0s", "was down before this release")
                .doesNotContain("rollback", "rolled back");
            assertThat(versions(run, AppShape.WEB)).containsExactly(2);
            assertThat(status(run))
                .containsPattern("url +FAILING .*status 500")
                .contains("does not know why", "skep service logs shop_web")
                .doesNotContain("rollback");
          }

          run.tasks.repair();
          run.pass(Duration.ofSeconds(6));
          assertThat(status(run)).containsPattern("url +ok");
          assertThat(output(run.up(2), 0)).contains("its URL answered");
        });
  }

  @Test
  void a_release_after_the_end_of_an_outage_is_blamed_like_any_other() {
    var isBad = new AtomicBoolean();
    play(
        failing(call -> isBad.get() && !call.path().equals(Application.HOME)),
        AppShape.ROUTE,
        Traffic.LITTLE,
        Broken.THIS_URL,
        run -> {
          output(run.up(2), 1);
          run.tasks.repair();
          run.pass(Duration.ofMinutes(70));
          output(run.up(3), 0);
          run.pass(Duration.ofSeconds(10));
          isBad.set(true);
          run.pass(Duration.ofSeconds(25));

          assertThat(status(run)).contains("skep rollback");
        });
  }

  /// The first `up` fails in the outage, and stores a baseline in which all requests fail.
  @ParameterizedTest
  @ValueSource(ints = {8, 30})
  void a_baseline_from_an_outage_excuses_no_release_after_its_end(int calmSeconds) {
    var isDown = new AtomicBoolean();
    var isBad = new AtomicBoolean();
    play(
        failing(call -> isDown.get() || (isBad.get() && !call.path().equals(Application.HOME))),
        AppShape.VOLUME,
        Traffic.MUCH,
        Broken.NOTHING,
        run -> {
          isDown.set(true);
          run.pass(Duration.ofSeconds(30));
          output(run.up(2), 1);
          isDown.set(false);
          run.pass(Duration.ofSeconds(calmSeconds));
          isBad.set(true);

          assertThat(output(run.up(3), 1)).contains("fails its visitors", ADVICE);
        });
  }

  @Test
  void errors_that_the_old_tasks_gave_too_are_not_blamed_on_the_release() {
    play(
        row("bot-mid-release"),
        AppShape.ROUTE,
        Traffic.MUCH,
        Broken.NOTHING,
        run -> {
          output(run.up(2), 0);
          run.pass(Duration.ofSeconds(20));

          assertThat(status(run))
              .contains("requests failed", "does not know why")
              .doesNotContain("rollback");
        });
  }

  @Test
  void a_visitor_who_reloads_a_broken_page_again_fails_no_release() {
    play(
        row("reloads-again"),
        AppShape.VOLUME,
        Traffic.LITTLE,
        Broken.NOTHING,
        run -> {
          output(run.up(2), 0);
          run.visitors.load(Application.BOTS_PAGE, 12);
          run.pass(Duration.ofSeconds(3));

          assertThat(status(run)).contains("requests failed").doesNotContain("rollback");
        });
  }

  @Test
  void a_version_that_fails_the_other_pages_too_is_taken_back_in_an_outage() {
    play(
        failing(Call::isToNewVersion),
        AppShape.ROUTE,
        Traffic.MUCH,
        Broken.THIS_URL,
        run -> {
          assertThat(output(run.up(2), 1)).contains("the new version failed");
          assertThat(versions(run, AppShape.WEB)).containsExactly(1);
        });
  }

  @Test
  void a_port_that_gave_errors_is_still_a_url_when_the_new_version_closes_its_connections() {
    play(
        row("drops-all"),
        AppShape.PORT,
        Traffic.NONE,
        Broken.THIS_URL,
        run -> assertThat(output(run.up(2), 1)).doesNotContain("no URL", "rollback"));
  }

  @Test
  void an_old_error_page_does_not_make_a_rollback_skip_a_good_release() {
    play(
        PLAIN,
        AppShape.ROUTE,
        Traffic.NONE,
        Broken.ONE_PAGE,
        run -> {
          run.visitors.load(Application.PAGE, 6);
          run.visitors.load(Application.HOME, 200);
          output(run.up(2), 0);
          run.pass(Duration.ofSeconds(70));
          run.visitors.load(Application.HOME, 20);
          run.visitors.load(Application.PAGE, 6);
          run.pass(Duration.ofSeconds(3));

          assertThat(status(run))
              .contains("requests failed", "does not know why")
              .doesNotContain("rollback");
          assertThat(output(run.up(3), 0)).doesNotContain("marked as bad");
          output(run.skep("rollback -p shop"), 0);
          run.pass(Duration.ofSeconds(8)); // The task of version 3 lingers for its files.
          assertThat(versions(run, AppShape.WEB)).containsExactly(2);
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_command_that_leaves_a_release_with_more_errors_says_that_it_is_bad(boolean rollsBack) {
    var row =
        failing(call ->
            call.isToNewVersion() && call.age() > 15 && !call.path().equals(Application.HOME));
    play(
        row,
        AppShape.ROUTE,
        Traffic.LITTLE,
        Broken.NOTHING,
        run -> {
          output(run.up(2), 0);
          run.pass(Duration.ofSeconds(25));
          assertThat(status(run)).contains("the trouble began with release 2", "skep rollback");

          var left = rollsBack ? run.skep("rollback -p shop") : run.up(3);
          assertThat(output(left, 0))
              .containsOnlyOnce("warning: release 2 of shop is marked as bad");
        });
  }

  @Test
  void the_url_of_another_service_is_a_warning() {
    play(
        PLAIN,
        AppShape.ROUTE,
        Traffic.NONE,
        Broken.OTHER_SERVICE,
        run -> {
          for (int i = 0; i < 2; i++) {
            assertThat(output(run.up(2), 0))
                .contains("warning: http://" + Broken.ROUTE + " does not work")
                .doesNotContain("rollback");
          }
          assertThat(status(run))
              .containsPattern("url +FAILING +http://" + Broken.ROUTE)
              .doesNotContain("rollback");
        });
  }

  @Test
  void a_rollback_is_advised_for_a_url_that_the_release_has_broken() {
    play(
        failing(Call::isToNewVersion),
        AppShape.VOLUME,
        Traffic.NONE,
        Broken.NOTHING,
        run -> {
          assertThat(output(run.up(2), 1)).contains(ADVICE);
          assertThat(status(run)).containsPattern("url +FAILING").contains("skep rollback");

          output(run.skep("rollback -p shop"), 0);
          assertThat(versions(run, AppShape.WEB)).containsExactly(1);
          assertThat(status(run)).containsPattern("url +ok");
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"SEVERAL", "PROXY"})
  void a_take_back_returns_the_services_that_stop_first(AppShape shape) {
    play(
        failing(Call::isToNewVersion),
        shape,
        Traffic.NONE,
        Broken.NOTHING,
        run -> {
          assertThat(output(run.up(2), 1)).contains("rolled back").doesNotContain("after 2m0s");
          for (var service : shape.changed()) {
            assertThat(versions(run, service)).containsExactly(1);
          }
          assertThat(status(run)).containsPattern("url +ok");
        });
  }

  @ParameterizedTest
  @CsvSource({"ROUTE, true", "ROUTE, false", "VOLUME, true"})
  void a_fix_that_turns_a_hang_into_an_error_stays(AppShape shape, boolean isImpatient) {
    var row =
        behaving(call ->
            !call.path().equals(Application.API)
                ? Reply.OK
                : call.isToNewVersion() ? Reply.status(503) : new Reply.Hangs());
    play(
        isImpatient ? row.with(Trait.IMPATIENT_VISITORS) : row,
        shape,
        Traffic.MUCH,
        Broken.NOTHING,
        run -> {
          output(run.up(2), 0);
          run.pass(Duration.ofSeconds(20));

          assertThat(versions(run, AppShape.WEB)).containsExactly(2);
          assertThat(status(run)).contains("requests failed").doesNotContain("rollback");
        });
  }

  @Test
  void two_urls_of_one_task_stay_within_its_rate_limit() {
    var row = behaving(call -> call.exceeds(1, 5) ? Reply.status(503) : Reply.OK);
    play(
        row,
        AppShape.ROUTE,
        Traffic.NONE,
        Broken.OTHER_URL,
        run -> {
          run.tasks.repair();
          assertThat(output(run.up(2), 0)).contains("its URLs answered");
        });
  }
}
