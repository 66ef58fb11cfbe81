package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.core.routing.IngressRouter;
import skep.ingress.table.IngressTable.Backend;
import skep.model.Task.TaskState;

/// A replaced version still serves its static files for 5 s after it has left the route's backends.
/// No command waits for that time.
final class LingeringTasksTest {
  private static final Duration PROMISED = Duration.ofSeconds(5);

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;

  /// When each version last served pages, and last offered files. The keys are `VERSION=n`.
  private final Map<String, Instant> lastPage = new ConcurrentHashMap<>();

  private final Map<String, Instant> lastFile = new ConcurrentHashMap<>();

  private volatile boolean isSampling = true;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
    swarm.every(Duration.ofMillis(50), this::sample);
  }

  /// Sampling has to end first, because the clock still runs while the managers stop.
  @AfterEach
  void stopSampling() {
    isSampling = false;
    swarm.pass(Duration.ofMillis(50));
  }

  private void sample() {
    if (!isSampling) {
      return;
    }
    for (var route : IngressRouter.httpRoutes(swarm.state())) {
      var canaries = route.canary().stream().flatMap(it -> it.backends().stream());
      record(Stream.concat(route.backends().stream(), canaries), lastPage);
      record(route.versions().stream().flatMap(it -> it.backends().stream()), lastFile);
    }
  }

  private void record(Stream<Backend> backends, Map<String, Instant> times) {
    backends
        .flatMap(backend -> swarm.state().task(backend.taskId()).stream())
        .flatMap(task -> task.spec().containerSpec().env().stream())
        .forEach(variable -> times.put(variable, swarm.now()));
  }

  private ComposeDirectory shop(int version, String deploy) throws IOException {
    return ComposeDirectory.create(directory, "shop")
        .compose(
            """
            services:
              web:
                image: registry.test/app
                command: http 80 200 ok
                environment: {VERSION: "%d"}
                labels: {skep.route.shop.test: 80/http}
                deploy: {%s}
            """
                .formatted(version, deploy));
  }

  private Duration sinceLastPage(int version) {
    return Duration.between(lastPage.get("VERSION=" + version), swarm.now());
  }

  private void assertLingered(int version) {
    swarm.pass(Duration.ofSeconds(15));
    var key = "VERSION=" + version;
    assertThat(Duration.between(lastPage.get(key), lastFile.getOrDefault(key, Instant.EPOCH)))
        .isBetween(PROMISED, Duration.ofSeconds(8));
    assertThat(leaving()).isZero();
  }

  private long leaving() {
    return swarm.state().tasks().values().stream()
        .filter(task -> !task.isLive() && task.state() == TaskState.RUNNING)
        .count();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replicas: 1",
        "replicas: 3",
        "replicas: 3, update_config: {parallelism: 1}",
        "mode: global"
      })
  void in_an_update_and_a_rollback(String deploy) throws IOException {
    swarm.skep(shop(1, deploy).line("up")).exits(0);

    swarm.skep(shop(2, deploy).line("up")).exits(0);
    assertThat(sinceLastPage(1)).isLessThan(Duration.ofSeconds(2));
    assertLingered(1);

    swarm.skep("stack rollback shop").exits(0);
    assertThat(sinceLastPage(2)).isLessThan(Duration.ofSeconds(2));
    assertLingered(2);
  }

  @Test
  void after_a_canary_was_promoted() throws IOException {
    swarm.skep(shop(1, "replicas: 2").line("up")).exits(0);

    swarm.skep(shop(2, "replicas: 2").line("up --canary 10s")).exits(0);

    assertLingered(1);
  }

  @Test
  void when_a_version_that_has_served_is_taken_back() throws IOException {
    var deploy = "update_config: {monitor: 1m}";
    swarm.skep(shop(1, "").line("up")).exits(0);
    swarm.skep(shop(2, deploy).line("up --no-wait")).exits(0);
    swarm.await("version 2 serves", () -> lastPage.containsKey("VERSION=2"));

    swarm.skep("stack rollback shop").exits(0);

    assertLingered(2);
  }

  @Test
  void in_a_start_first_update_of_a_swarm_service() {
    swarm
        .skep(
            "service create -q --name web --replicas 2 --update-order start-first --env VERSION=1 --publish shop.test:80/http registry.test/app http 80 200 ok")
        .exits(0);

    swarm.skep("service update --env-add VERSION=2 web").exits(0);

    assertLingered(1);
  }

  @Test
  void no_task_lingers_beside_a_stop_first_version_or_after_a_removal() throws IOException {
    swarm.skep(shop(1, "").line("up")).exits(0);
    swarm.skep(shop(2, "").line("up")).exits(0);
    assertThat(leaving()).isOne();

    swarm.skep(shop(3, "update_config: {order: stop-first}").line("up")).exits(0);
    assertThat(lastFile.get("VERSION=2")).isBeforeOrEqualTo(lastPage.get("VERSION=2"));
    assertThat(lastFile).doesNotContainKey("VERSION=3");

    swarm.skep(shop(4, "").line("up")).exits(0);
    assertThat(leaving()).isOne();
    swarm.skep("stack rm shop").exits(0);
    swarm.await("all tasks have ended", () -> leaving() == 0);
    assertThat(sinceLastPage(3)).isLessThan(PROMISED);
  }
}
