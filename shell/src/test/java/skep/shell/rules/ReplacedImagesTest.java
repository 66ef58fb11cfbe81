package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.sim.VirtualSwarm;
import skep.core.images.HostPins;
import skep.model.Task;
import skep.shell.Run;

/// An updater replaces the database's container, in a project that runs in place.
final class ReplacedImagesTest {
  private static final String OLD = "sha256:" + "a".repeat(64);
  private static final String NEW = "sha256:" + "b".repeat(64);
  private static final String NOTE = "another tool gave shop_db the image bbbbbbbbbbbb;";
  private static final String SERVICES =
      """
      services:
        db: {<<: *base, restart: always, environment: {LEVEL: '${LEVEL:-info}'}}
        web: {<<: *base, environment: {COLOUR: '${COLOUR:-red}'}}
      """;

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;
  private ComposeDirectory project;
  private Map<String, String> environment = Map.of();

  @BeforeEach
  void deploy() throws IOException {
    swarm = new VirtualSwarm("manager", "manager");
    swarm.shareFiles(3);
    swarm.engine(3).hasImages(OLD, NEW);
    project = ComposeDirectory.create(directory.toRealPath(), "shop").compose(SERVICES);
    environment = Map.of("HOME", "/nowhere", "PWD", project.path().toString());
    skep("up --in-place").exits(0);
  }

  private Run skep(String line) {
    return swarm.skep(environment, line);
  }

  /// @param seconds after each call; with 0 the agent sees none of them
  private void update(String image, int seconds) {
    var engine = swarm.engine(3);
    var task = swarm.container("shop_db").task();
    var copy = task.withSpec(task.spec().withImage(HostPins.of("app", image)));
    for (var call :
        List.<Runnable>of(
            () -> engine.streams().kill(task.id(), "TERM").join(),
            () -> engine.remove(containerOf(task).containerId()).join(),
            () -> engine.create(copy, TaskNetworks.NONE).join(),
            () -> engine.start(containerOf(task).containerId()).join())) {
      call.run();
      if (seconds > 0) {
        swarm.pass(Duration.ofSeconds(seconds));
      }
    }
  }

  private TaskContainer containerOf(Task task) {
    return swarm.engine(3).containerOf(task.id()).join().orElseThrow();
  }

  /// The virtual clock may have stood still since the updater's stop, and the agent takes an exit
  /// with the same timestamp for that stop. So some time has to pass first.
  private void crash() {
    swarm.pass(Duration.ofMillis(1));
    swarm.container("shop_db").run("exit 1");
    swarm.pass(Duration.ofSeconds(70));
  }

  private String image() {
    return containerOf(swarm.container("shop_db").task()).image().orElseThrow().id();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 25})
  void the_image_outlasts_more_crashes_than_the_history_of_tasks(int seconds) {
    update(NEW, seconds);

    for (int count = 0; count < 7; count++) {
      crash();
      assertThat(image()).isEqualTo(NEW);
    }
    assertThat(skep("changes").out()).containsOnlyOnce("gave it the image bbbbbbbbbbbb");
  }

  @Test
  void the_copy_is_adopted_at_once() {
    update(NEW, 1);

    assertThat(skep("status").out()).contains(NOTE).doesNotContain("stopped by hand");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ps", "compose ps"})
  void tables_for_people_show_the_image_that_runs(String line) {
    update(NEW, 1);

    var screen = new ByteArrayOutputStream();
    swarm.onTerminal(environment, line, screen).exits(0);
    assertThat(screen.toString(StandardCharsets.UTF_8)).containsOnlyOnce(" bbbbbbbbbbbb ");
    assertThat(skep(line).out()).doesNotContain("bbbbbbbbbbbb");
  }

  @Test
  void a_copy_with_the_same_image_is_no_news() {
    update(OLD, 1);

    assertThat(skep("status").out()).doesNotContain("another tool");
  }

  @Test
  void a_job_of_run_gets_it() {
    update(NEW, 1);
    swarm.engine(3).hasImages(OLD);
    var refused = skep("run db exit 0");
    assertThat(refused.out() + refused.err()).contains("no such image");

    swarm.engine(3).hasImages(OLD, NEW);
    skep("run db exit 0").exits(0);
  }

  @Test
  void its_crashes_are_not_blamed_on_the_last_release() {
    skep("env set LEVEL=debug").exits(0);
    update(NEW, 1);
    for (int count = 0; count < 3; count++) {
      swarm.awaitContainer("shop_db", List.of()).run("exit 1");
      swarm.pass(Duration.ofSeconds(2));
    }

    assertThat(skep("status").exits(1).out()).doesNotContain("skep rollback");
  }

  @Test
  void no_rollback_is_advised_that_would_undo_it_after_up_has_taken_it() throws IOException {
    update(NEW, 1);
    project.compose(
        SERVICES.replace("restart: always", "image: 'registry.test/app:2'").replace("red", "blue"));
    skep("up").exits(0);
    for (int count = 0; count < 3; count++) {
      swarm.awaitContainer("shop_web", List.of()).run("exit 1");
      swarm.pass(Duration.ofSeconds(2));
    }

    assertThat(skep("status").exits(1).out()).doesNotContain("skep rollback");
  }

  @Test
  void a_start_that_waits_for_it_is_one_failure() {
    update(NEW, 1);
    skep("stop db").exits(0);
    swarm.engine(3).hasImages(OLD);
    skep("start -d db").exits(0);
    swarm.pass(Duration.ofSeconds(5));

    assertThat(skep("status").out()).contains("waits for the image").containsOnlyOnce("FAILING");
  }

  @Test
  void the_updater_can_go_back() {
    update(NEW, 1);
    update(OLD, 1);
    crash();

    assertThat(image()).isEqualTo(OLD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_reboot_before_any_report_keeps_it(boolean hasSuccessor) throws IOException {
    swarm.killDaemon(3);
    update(NEW, 0);
    crash();
    if (hasSuccessor) {
      swarm.skep(swarm.client(2), "service update -d --force shop_db").exits(0);
    }
    swarm.startDaemon(3);
    swarm.pass(Duration.ofSeconds(60));

    assertThat(image()).isEqualTo(NEW);
    assertThat(skep("status").out()).contains(NOTE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "restart db",
        "stop db;start db",
        "env set LEVEL=debug",
        "up web",
        "compose up -d --no-recreate"
      })
  void commands_that_choose_no_image_keep_it(String lines) {
    update(NEW, 1);

    List.of(lines.split(";")).forEach(line -> skep(line).exits(0));

    assertThat(image()).isEqualTo(NEW);
  }

  @ParameterizedTest
  @CsvSource({"COLOUR=blue, up", "COLOUR=blue, rollback", "LEVEL=debug, rollback"})
  void up_and_rollback_decide_again_and_say_so(String variable, String line) {
    skep("env set " + variable).exits(0);
    update(NEW, 1);

    var run = skep(line).exits(0);

    assertThat(run.out() + run.err()).contains("shop_db returns to its deployed image");
    assertThat(image()).isEqualTo(OLD);
    assertThat(skep("status").out()).doesNotContain("another tool");
    crash();
    assertThat(image()).isEqualTo(OLD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_missing_image_is_awaited_until_it_is_back_or_up_decides(boolean comesBack) {
    update(NEW, 1);
    swarm.engine(3).hasImages(OLD);
    crash();

    assertThat(swarm.running("shop_db")).isEmpty();

    assertThat(skep("status").exits(1).out()).contains("waits for the image bbbbbbbbbbbb");
    assertThat(skep("why db").out()).contains("waits for the image bbbbbbbbbbbb");

    if (comesBack) {
      swarm.engine(3).hasImages(OLD, NEW);
      swarm.pass(Duration.ofSeconds(15));
    } else {
      skep("up").exits(0);
    }
    assertThat(image()).isEqualTo(comesBack ? NEW : OLD);
  }
}
