package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// Updates of a routed service with a volume for uploads, and `skep.volume-writers=many`.
final class SharedVolumeTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "build --help") echo --load ;;
        "image inspect") echo sha256:unknown ;;
        save*) cat "${0%/*}/build.tar" ;;
      esac
      """;
  private static final String GOOD = "http 80 200 ok";
  private static final String CRASHES = "exit 1";
  private static final String ANSWERS_500 = "http 80 500 no";
  private static final String LABEL = "skep.volume-writers=many";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;
  private String source = "image: registry.test/app";
  private String labels = LABEL;
  private String updateConfig = "";
  private String constraints = "";
  private int replicas = 1;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private Run skep(String line) {
    var path = directory + ":/usr/bin:/bin";
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", directory.toString(), "PATH", path), line);
  }

  private void write(int version, String command) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          web:
            %s
            command: %s
            environment: {VERSION: "%d"}
            volumes: [uploads:/uploads]
            labels: [skep.route.shop.test=80/http]
            deploy: {labels: [%s], replicas: %d, update_config: {%s}, placement: {constraints: [%s]}}
        volumes: {uploads: {}}
        """
            .formatted(source, command, version, labels, replicas, updateConfig, constraints));
  }

  private Run up(int version, String command) throws IOException {
    write(version, command);
    return skep("up");
  }

  private List<ScriptedContainer> settled() {
    swarm.pass(Duration.ofMinutes(1));
    return swarm.running("shop_web");
  }

  private List<String> versions() {
    return settled().stream().map(it -> it.variable("VERSION").orElseThrow()).toList();
  }

  private void build() throws IOException {
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(directory.resolve("build.tar"), "base", "app");
    source = "build: .";
  }

  @ParameterizedTest
  @ValueSource(strings = {LABEL, "skep.volume-writers=Many"})
  void the_up_that_adds_the_label_starts_first(String label) throws IOException {
    labels = "a=b";
    up(1, GOOD).exits(0);
    var atStop = new AtomicInteger();
    swarm.engine(1).beforeStop(_ -> atStop.set(swarm.running("shop_web").size()));

    labels = label;
    assertThat(up(2, GOOD).exits(0).out()).contains("start-first: it has a route");

    assertThat(versions()).containsExactly("2");
    assertThat(atStop).hasValue(2);
  }

  @Test
  void in_place_the_up_that_adds_the_label_starts_first_too() throws IOException {
    swarm.shareFiles(1);
    labels = "a=b";
    write(1, GOOD);
    skep("up --in-place").exits(0);
    var atStop = new AtomicInteger();
    swarm.engine(1).beforeStop(_ -> atStop.set(swarm.running("shop_web").size()));

    labels = LABEL;
    up(2, GOOD).exits(0);

    assertThat(versions()).containsExactly("2");
    assertThat(atStop).hasValue(2);
  }

  @ParameterizedTest
  @CsvSource({"1, http 80 500 no, up", "2, exit 1, rollback"})
  void the_old_tasks_serve_on_after_a_failed_release(int count, String bad, String wayOut)
      throws IOException {
    replicas = count;
    up(1, GOOD).exits(0);
    var old = settled();

    var failed = up(2, bad).exits(1);

    assertThat(failed.err())
        .contains(
            count == 1
                ? "old task of shop_web still serves"
                : "2 old tasks of shop_web still serve");
    assertThat(settled()).containsExactlyInAnyOrderElementsOf(old);
    assertThat(old).noneMatch(ScriptedContainer::isToldToStop);
    leave(wayOut);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"1, exit 1, up", "2, http 80 500 no, up", "1, http 80 500 no, rollback"})
  void the_old_tasks_serve_on_in_other_cases(int count, String bad, String wayOut)
      throws IOException {
    the_old_tasks_serve_on_after_a_failed_release(count, bad, wayOut);
  }

  private void leave(String wayOut) throws IOException {
    (wayOut.equals("up") ? up(9, GOOD) : skep("rollback")).exits(0);
    assertThat(versions()).hasSize(replicas).containsOnly(wayOut.equals("up") ? "9" : "1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"up", "rollback"})
  void the_old_task_also_outlasts_two_failed_releases(String wayOut) throws IOException {
    up(1, GOOD).exits(0);
    var old = settled();

    up(2, ANSWERS_500).exits(1);
    assertThat(skep("up").exits(1).err()).contains("old task of shop_web still serves");
    assertThat(up(3, CRASHES).exits(1).err()).contains("old task of shop_web still serves");

    assertThat(settled()).isEqualTo(old);
    leave(wayOut);
  }

  @ParameterizedTest
  @ValueSource(strings = {CRASHES, ANSWERS_500})
  void a_file_that_asks_for_a_rollback_gets_it(String bad) throws IOException {
    updateConfig = "failure_action: rollback";
    up(1, GOOD).exits(0);
    var old = settled();

    up(2, bad).exits(1);

    assertThat(settled()).isEqualTo(old);
    old.getFirst().run(CRASHES);
    assertThat(versions()).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({"1, rollback", "2, up"})
  void the_version_that_has_served_on_outlasts_a_crash(int count, String wayOut)
      throws IOException {
    replicas = count;
    up(1, GOOD).exits(0);
    up(2, ANSWERS_500).exits(1);

    settled().getFirst().run(CRASHES);

    assertThat(versions()).hasSize(count).containsOnly("1");
    leave(wayOut);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"1, up", "2, rollback"})
  void the_version_outlasts_a_crash_in_other_cases(int count, String wayOut) throws IOException {
    the_version_that_has_served_on_outlasts_a_crash(count, wayOut);
  }

  @Test
  void an_old_task_that_ends_beside_its_successor_is_not_started_again() throws IOException {
    up(1, GOOD).exits(0);
    var old = settled();
    write(2, "idle");
    skep("up --no-wait").exits(0);
    var successor = swarm.awaitContainer("shop_web", old);

    old.getFirst().run(CRASHES);
    swarm.pass(Duration.ofSeconds(2));
    successor.run(CRASHES);

    assertThat(versions()).containsExactly("2");
    leave("rollback");
  }

  @Test
  void the_version_that_has_served_on_outlasts_a_reboot() throws IOException {
    swarm.close();
    swarm = new VirtualSwarm("worker", "manager");
    constraints = "node.role == worker";
    up(1, GOOD).exits(0);
    up(2, ANSWERS_500).exits(1);

    swarm.shutDownHost(2);
    swarm.startDaemon(2);

    assertThat(versions()).containsExactly("1");
    leave("rollback");
  }

  @Test
  void the_old_task_serves_on_beside_a_version_that_never_gets_ready() throws IOException {
    labels += ", skep.compose.start-timeout=20s";
    up(1, GOOD).exits(0);
    var old = settled();

    assertThat(up(2, "idle").exits(1).err()).contains("old task of shop_web still serves");

    assertThat(settled()).isEqualTo(old);
    assertThat(old).noneMatch(ScriptedContainer::isToldToStop);
    leave("up");
  }

  @Test
  void the_first_plan_of_a_built_service_names_the_label_and_obeying_it_works() throws IOException {
    build();
    labels = "a=b";
    write(1, GOOD);
    assertThat(skep("up --dry-run").exits(0).err()).contains(LABEL);
    assertThat(skep("up").exits(0).err())
        .containsOnlyOnce(LABEL)
        .contains("note: shop_web", "deploy.labels", "all of the service's volumes", "SQLite");

    var second = up(2, GOOD).exits(0);
    assertThat(second.out()).contains("stop-first: it has a writable volume");
    assertThat(second.err()).doesNotContain(LABEL);

    labels = LABEL;
    var third = up(3, GOOD).exits(0);
    assertThat(third.out()).contains("start-first: it has a route");
    assertThat(third.err()).doesNotContain(LABEL);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          build: .                 | a=b                      | order: stop-first | up
          build: .                 | skep.volume-writers=one  | monitor: 1s       | up
          build: .                 | skep.volume-writers=many | monitor: 1s       | up
          build: .                 | a=b                      | monitor: 1s       | compose up -d
          image: registry.test/app | a=b                      | monitor: 1s       | up
          """)
  void other_plans_have_no_note(String from, String label, String config, String command)
      throws IOException {
    build();
    source = from;
    labels = label;
    updateConfig = config;
    write(1, GOOD);

    assertThat(skep(command).exits(0).err()).doesNotContain("SQLite");
  }
}
