package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.model.Task;
import skep.model.Task.TaskState;

/// How long a command takes that replaces the replicas of a service, in virtual time.
final class DeployTimeTest {
  private static final Duration START = Duration.ofSeconds(2);
  private static final Duration MONITOR = Duration.ofSeconds(5);
  private static final Duration STEP = Duration.ofMillis(100);

  /// For the intervals of probes, early checks and polls.
  private static final Duration MARGIN = Duration.ofSeconds(2);

  private static final Duration TOGETHER = START.multipliedBy(2).plus(MONITOR);

  private final VirtualSwarm swarm = new VirtualSwarm();
  private final List<ScriptedContainer> listening = new ArrayList<>();

  private String healthcheck = "{disable: true}";

  @TempDir Path directory;

  DeployTimeTest() throws IOException {}

  @AfterEach
  void closeSwarm() throws IOException {
    swarm.close();
  }

  private ComposeDirectory shop(int version, int replicas, String deploy) throws IOException {
    return ComposeDirectory.create(directory, "shop")
        .compose(
            """
            services:
              web:
                image: registry.test/app
                environment: {VERSION: "%d", LEVEL: "${LEVEL:-0}"}
                expose: [80]
                ports: ["8080:80"]
                healthcheck: %s
                deploy: {replicas: %d, %s}
            """
                .formatted(version, healthcheck, replicas, deploy));
  }

  /// Runs a command while each new container listens after [#START]. Requests go to the tasks that
  /// run and are meant to, so only those that listen may be such.
  private Duration timeOf(String line) {
    var old = backends();
    var begin = swarm.now();
    var startedAt = new HashMap<ScriptedContainer, Instant>();
    var command = swarm.inBackground(line);
    while (!command.isDone()) {
      swarm.pass(STEP);
      var starting = new ArrayList<>(swarm.running("shop_web"));
      starting.removeAll(listening);
      starting.removeIf(
          it -> swarm.now().isBefore(startedAt.computeIfAbsent(it, _ -> swarm.now()).plus(START)));
      if (!old.isEmpty() && !starting.isEmpty()) {
        assertThat(backends()).isSubsetOf(serving());
      }
      for (var container : starting) {
        container.run("http 80 200 ok");
        listening.add(container);
      }
      assertThat(serving()).hasSizeGreaterThanOrEqualTo(old.size());
    }
    var time = Duration.between(begin, swarm.now());
    command.join().exits(0);
    assertThat(backends()).noneMatch(old::contains).isSubsetOf(serving());
    return time;
  }

  private List<String> serving() {
    return listening.stream().filter(it -> !it.isToldToStop()).map(it -> it.task().id()).toList();
  }

  private List<String> backends() {
    return swarm.client().tasks().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .map(Task::id)
        .toList();
  }

  /// The virtual clock also runs while real threads work, so a slow machine gets that time too. The
  /// old containers end only after the command, which must not wait for them.
  private void assertTogether(String line) {
    var old = swarm.running("shop_web").stream().filter(it -> !it.isToldToStop()).toList();
    old.forEach(container -> container.run("linger"));
    long begin = System.nanoTime();
    var time = timeOf(line);
    var margin = MARGIN.plusNanos(System.nanoTime() - begin);
    assertThat(time).as(line).isBetween(TOGETHER, TOGETHER.plus(margin));
    swarm.await("the old tasks stop", () -> old.stream().allMatch(ScriptedContainer::isToldToStop));
    old.forEach(container -> container.run("exit 0"));
  }

  private void assertOneByOne(String line, int replicas) {
    assertThat(timeOf(line)).as(line).isGreaterThan(START.plus(MONITOR).multipliedBy(replicas));
    swarm.await("the old tasks end", () -> swarm.running("shop_web").size() == replicas);
  }

  @ParameterizedTest
  @CsvSource({"2, false", "2, true", "6, true"})
  void each_command_takes_two_starts_and_one_monitor_time(int replicas, boolean isChecked)
      throws IOException {
    if (isChecked) {
      // Docker's default interval is 30 s.
      healthcheck = "{test: [CMD, listens]}";
    }
    timeOf(shop(1, replicas, "").line("up"));

    assertTogether(shop(2, replicas, "").line("up"));
    assertTogether("restart shop_web");
    assertTogether("env set -p shop LEVEL=1");
    assertTogether("rollback -p shop");
  }

  @Test
  void only_a_chosen_parallelism_makes_replicas_go_one_by_one() throws IOException {
    var open = "update_config: {monitor: 5s}, rollback_config: {parallelism: 1}";
    var written = "update_config: {monitor: 5s, parallelism: 1}, rollback_config: {parallelism: 1}";
    timeOf(shop(1, 2, written).line("up"));
    assertOneByOne(shop(2, 2, written).line("up"), 2);

    // The same as the first `up` after an upgrade from a version without the label.
    var revisions = swarm.skep("service revisions --format {{.Revision}} shop_web").exits(0).out();
    var tasks = backends();
    swarm.skep(shop(2, 2, open).line("up")).exits(0);
    assertThat(swarm.skep("service revisions --format {{.Revision}} shop_web").out())
        .isEqualTo(revisions);
    assertThat(backends()).containsExactlyInAnyOrderElementsOf(tasks);

    assertTogether(shop(3, 2, open).line("up"));
    assertOneByOne("rollback -p shop", 2);
    assertTogether("restart shop_web");
    swarm.skep("service update --update-parallelism 1 shop_web").exits(0);
    assertOneByOne("restart shop_web", 2);
  }
}
