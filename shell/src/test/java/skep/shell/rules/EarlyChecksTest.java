package skep.shell.rules;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiPath;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.Run;

/// Which tasks are checked before the Engine's first check, which comes after 30 s. All times are
/// virtual. `EarlyHealthTest` has the agent's part.
final class EarlyChecksTest {
  private static final String SERVICES =
      """
      x-web: &web
        image: registry.test/app
        restart: always
        command: http 80 200 up
        healthcheck: {test: [CMD, listens]}
      x-socket: &socket {<<: *base, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]}
      services:
      """;
  private static final String SITE =
      "web: {<<: *web, volumes: [/data], labels: {skep.route.%s.test: 80/http}}";

  @AutoClose private static VirtualSwarm swarm;

  private static int projects;

  private final String name = "early" + ++projects;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("worker");
    swarm.skep(swarm.client(1), "swarm update --worker-access full").exits(0);
    swarm.shareFiles(2);
  }

  /// Of the last command.
  private Duration realTime = Duration.ZERO;

  @AfterEach
  void remove() throws IOException {
    skep("down").exits(0);
  }

  private void write(String services) throws IOException {
    ComposeDirectory.create(directory.toRealPath(), name).compose(SERVICES + services.indent(2));
  }

  private Run skep(String line) throws IOException {
    var path = directory.toRealPath().resolve(name).toString();
    long began = System.nanoTime();
    var run = swarm.skep(Map.of("HOME", "/nowhere", "PWD", path), line);
    realTime = Duration.ofNanos(System.nanoTime() - began);
    return run;
  }

  /// The virtual clock also runs while real threads work, so a slow machine gets that time too.
  private void assertBelow(int seconds, Duration time, String what) {
    assertThat(time).as(what).isLessThan(realTime.plusSeconds(seconds));
  }

  private Duration timeOf(String line) throws IOException {
    var began = swarm.now();
    skep(line).exits(0);
    return Duration.between(began, swarm.now());
  }

  private List<Task> tasks() {
    var path = ApiPath.of("tasks").filter("service", name + "_web");
    return ModelJson.readList(Task.class, swarm.client().get(path.toString()).body());
  }

  /// From the creation of the newest task, while the old one still runs, to its first health.
  private Duration startTime() {
    var task = tasks().stream().max(Comparator.comparing(Task::createdAt)).orElseThrow();
    assertThat(task.state()).isEqualTo(TaskState.RUNNING);
    return Duration.between(task.createdAt(), task.status().timestamp());
  }

  private int node() {
    return swarm.engine(1).running().contains(swarm.container(name + "_web")) ? 1 : 2;
  }

  private Health engineHealth() {
    var task = swarm.container(name + "_web").task();
    return swarm.engine(node()).containerOf(task.id()).join().orElseThrow().health();
  }

  @Test
  void a_site_with_a_volume_is_back_within_a_second() throws IOException {
    write(SITE.formatted(name));
    skep("up --start-empty").exits(0);
    assertThat(startTime()).isGreaterThanOrEqualTo(ofSeconds(30));

    write(SITE.formatted(name).replace("*web,", "*web, environment: [V=2],"));
    for (var command : List.of("up", "restart web", "rollback --yes")) {
      assertBelow(10, timeOf(command), command);
      assertBelow(1, startTime(), command);
      assertThat(engineHealth()).isEqualTo(Health.STARTING);
    }

    var volume = swarm.container(name + "_web").volumes().getFirst();
    var before = swarm.container(name + "_web");
    skep("volume mv %s node%d".formatted(volume, 3 - node())).exits(0);
    swarm.awaitContainer(name + "_web", List.of(before));
    swarm.pass(ofSeconds(1));
    assertThat(tasks()).anyMatch(task -> task.state() == TaskState.RUNNING);
    assertThat(engineHealth()).isEqualTo(Health.STARTING);
  }

  @Test
  void the_ports_outlast_a_crash_loop_beyond_the_task_history() throws IOException {
    write("web: {<<: *web, command: idle, volumes: [/data]}");
    skep("up --start-empty --no-wait").exits(0);
    var container = swarm.awaitContainer(name + "_web", List.of());
    container.run("http 80 200 up");
    swarm.pass(ofSeconds(40));

    for (int crash = 0; crash < 8; crash++) {
      container.run("exit 1");
      container = swarm.awaitContainer(name + "_web", List.of(container));
    }
    container.run("http 9090 200 metrics");
    swarm.pass(ofSeconds(5));
    assertThat(tasks()).noneMatch(task -> task.state() == TaskState.RUNNING).hasSize(7);

    container.run("http 80 200 up");
    swarm.pass(ofSeconds(1));
    assertThat(tasks()).anyMatch(task -> task.state() == TaskState.RUNNING).hasSize(6);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | command: idle, healthcheck: {test: [CMD, passes]}                     |
          false | healthcheck: {test: [CMD, listens], start_interval: 30s, start_period: 1m} |
          false | network_mode: host                                                    |
          false | volumes: [/dataVERSION]                                               |
          true  | labels: {traefik.enable: "true"}                                      |
          false | labels: {traefik.enable: "true"}                                      | proxy: *socket
          false | user: web                                                             | proxy: *socket
          true  | deploy: {labels: {skep.compose.discovery: "off"}}                     | proxy: *socket
          """)
  void an_update_is_checked_early_or_keeps_the_files_timing(
      boolean isEarly, String keys, String other) throws IOException {
    var services =
        "web: {<<: *web, environment: [V=VERSION], %s}\n%s"
            .formatted(keys, other == null ? "" : other);
    for (var version : List.of("1", "2")) {
      write(services.replace("VERSION", version));
      skep("up --start-empty").exits(0);
    }

    assertThat(startTime().toSeconds()).isEqualTo(isEarly ? 0 : 30);
  }

  @ParameterizedTest
  @CsvSource({"0, user: web", "30, volumes: [/data]"})
  void a_new_slot_is_checked_early_unless_it_has_a_volume_of_its_own(int seconds, String keys)
      throws IOException {
    write("web: {<<: *web, %s}".formatted(keys));
    skep("up --start-empty").exits(0);

    skep("scale web=2").exits(0);

    assertThat(startTime().toSeconds()).isEqualTo(seconds);
  }

  @Test
  void in_place_a_detached_first_start_does_not_wait_for_a_check() throws IOException {
    write("web: *web");

    skep("compose up -d --in-place --start-empty").exits(0);

    assertThat(engineHealth()).isEqualTo(Health.STARTING);
  }

  @Test
  void in_place_only_wait_waits_for_the_engine() throws IOException {
    write("web: *web\napp: {<<: *base, depends_on: {web: {condition: service_healthy}}}");
    skep("up --start-empty --in-place").exits(0);

    skep("compose stop").exits(0);
    assertBelow(5, timeOf("compose start"), "compose start");
    assertThat(engineHealth()).isEqualTo(Health.STARTING);
    assertThat(skep("compose start --wait --wait-timeout 10").err()).contains("own health check");
    skep("compose start --wait").exits(0);
    assertThat(engineHealth()).isEqualTo(Health.HEALTHY);

    skep("compose up --wait --force-recreate").exits(0);
    assertBelow(1, startTime(), "compose up");
    assertThat(engineHealth()).isEqualTo(Health.HEALTHY);
  }
}
