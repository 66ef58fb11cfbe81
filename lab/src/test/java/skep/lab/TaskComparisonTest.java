package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.lab.GeneratedStack.Step;

/// Takes generated stacks through the same changes on skep and on Docker Swarm, two hosts each, and
/// compares what a probe sees inside every task: names, who responds there, image, environment and
/// mounts. `lab/task-differences` lists the intended differences. `-Dskep.seeds=3,4` replays seeds.
@Tag("lab")
@Tag("slow")
final class TaskComparisonTest {
  private static final Duration CONVERGED = Duration.ofMinutes(3);
  private static final List<String> INTENDED = intended();

  private static Optional<Skep> hosts = Optional.empty();

  /// One of the two swarms.
  ///
  /// @param program that deploys stacks
  private record Swarm(String program, Host manager, Host worker) {
    boolean isSkep() {
      return program.equals("skep");
    }

    void deploy(GeneratedStack stack) {
      write(manager, "stack.yml", stack.file(isSkep()));
      var line = "cd /tmp; %s stack deploy -d -c stack.yml %s".formatted(program, stack.name());
      // Docker removes a stack's networks some time after its services.
      Await.within(CONVERGED, line, () -> manager.exec("sh", "-c", line).exit() == 0);
    }

    void remove(GeneratedStack stack) {
      manager.exec(CONVERGED, program, "stack", "rm", stack.name()).ok();
      var left =
          "docker ps -aq --filter label=com.docker.stack.namespace=%1$s; docker network ls -q --filter name=%1$s_"
              .formatted(stack.name());
      Await.within(
          CONVERGED,
          "the stack is gone",
          () ->
              Stream.of(manager, worker)
                  .allMatch(host -> host.exec("sh", "-c", left).ok().isEmpty()));
    }

    /// What each running task sees, sorted.
    List<List<String>> probe(GeneratedStack stack) {
      var script =
          """
          for id in $(docker ps -q --filter label=com.docker.stack.namespace=%s); do
            docker exec -i $id sh -s %s </tmp/probe.sh | sort >/tmp/seen.$id &
          done
          wait
          for file in /tmp/seen.*; do [ ! -f $file ] || { cat $file; echo; rm $file; }; done
          """
              .formatted(stack.name(), String.join(" ", stack.names()));
      return Stream.of(manager, worker)
          .parallel()
          .flatMap(
              host -> Stream.of(host.exec(CONVERGED, "sh", "-c", script).stdout().split("\n\n")))
          .filter(seen -> !seen.isBlank())
          .sorted()
          .map(seen -> seen.strip().lines().filter(line -> !isIntended(line)).toList())
          .toList();
    }
  }

  @BeforeAll
  static void form() throws IOException {
    var skep = Skep.onFreshHosts(4);
    hosts = Optional.of(skep);
    var probe = Files.readString(Path.of("src/test/resources/task-probe.sh"));
    skep.lab().hosts().forEach(host -> write(host, "probe.sh", probe));
    both(swarm -> write(swarm.manager(), "content", "some content"));
    skep.form("worker");
    var manager = skep.host(3);
    manager.exec("docker", "swarm", "init", "--advertise-addr", manager.address()).ok();
    var token = manager.exec("docker", "swarm", "join-token", "-q", "worker").ok();
    skep.host(4).exec("docker", "swarm", "join", "--token", token, manager.address()).ok();
  }

  @AfterAll
  static void scrap() {
    hosts.ifPresent(skep -> Skep.scrap(skep.lab()));
  }

  @Test
  void tasks_see_the_same_after_each_kind_of_change() {
    compare(1);
  }

  static LongStream moreSeeds() {
    var chosen = System.getProperty("skep.seeds", "");
    return chosen.isEmpty()
        ? LongStream.rangeClosed(2, 42)
        : Stream.of(chosen.split(",")).mapToLong(Long::parseLong);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void with_more_seeds_too(long seed) {
    compare(seed);
  }

  private static void compare(long seed) {
    var stack = new GeneratedStack(seed, skep().image("moving:" + seed));
    var done = new ArrayList<Step>();
    try {
      publish(stack, seed);
      both(swarm -> swarm.deploy(stack));
      awaitSame(stack, done);
      for (var step : stack.steps()) {
        done.add(step);
        stack.apply(step);
        switch (step) {
          case MOVE_TAG -> publish(stack, seed);
          case REMOVE_AND_DEPLOY -> both(swarm -> swarm.remove(stack));
          case RESTART_ENGINE -> both(swarm -> restartEngine(swarm.worker()));
          case UPDATE, SCALE -> {}
        }
        if (step != Step.RESTART_ENGINE) {
          both(swarm -> swarm.deploy(stack));
        }
        awaitSame(stack, done);
      }
    } finally {
      both(swarm -> swarm.manager().exec(swarm.program(), "stack", "rm", "-d", stack.name()));
    }
  }

  /// Points the stack's tag at its version, in the registry only.
  private static void publish(GeneratedStack stack, long seed) {
    var source = skep().image("nginx:" + stack.version());
    skep()
        .shell(
            3,
            "docker pull -q %1$s && docker tag %1$s %2$s && docker push -q %2$s && docker rmi %2$s"
                .formatted(source, skep().image("moving:" + seed)))
        .ok();
  }

  private static void restartEngine(Host host) {
    host.stopEngine();
    host.startEngine();
  }

  /// Waits until Docker runs the stack's tasks, and skep's see the same as these.
  private static void awaitSame(GeneratedStack stack, List<Step> done) {
    Project.eventually(
        () -> {
          var seen = swarms().parallelStream().map(swarm -> swarm.probe(stack)).toList();
          var docker = seen.getLast();
          assertThat(docker.stream().map(TaskComparisonTest::identity).sorted())
              .as("Docker's tasks after %s", done)
              .containsExactlyElementsOf(stack.tasks());
          assertThat(docker).allMatch(TaskComparisonTest::findsItself);
          assertThat(facts(seen.getFirst()))
              .as("%s after %s:%n%s", stack.name(), done, stack.file(true))
              .containsExactlyInAnyOrderElementsOf(facts(docker));
        });
  }

  /// Two probes that found nothing would be equal too.
  private static boolean findsItself(List<String> seen) {
    var service = identity(seen).split(" ")[0];
    return seen.contains("name " + service + " " + service)
        && seen.stream().anyMatch(line -> line.matches("name tasks." + service + " [1-9] .*"));
  }

  private static List<String> facts(List<List<String>> tasks) {
    return tasks.stream()
        .flatMap(task -> task.stream().map(line -> identity(task) + ": " + line))
        .toList();
  }

  private static String identity(List<String> seen) {
    return String.join(
        " ",
        Stream.of("env SERVICE=", "env REVISION=", "image ")
            .flatMap(
                start ->
                    seen.stream()
                        .filter(line -> line.startsWith(start))
                        .map(line -> line.substring(start.length())))
            .toList());
  }

  private static List<String> intended() {
    try (var lines = Files.lines(Path.of("task-differences"))) {
      return lines.filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isIntended(String line) {
    return INTENDED.stream().anyMatch(line::matches);
  }

  private static void write(Host host, String name, String text) {
    host.exec("sh", "-c", "printf %s \"$1\" >/tmp/" + name, "sh", text).ok();
  }

  private static void both(Consumer<Swarm> action) {
    swarms().parallelStream().forEach(action);
  }

  private static List<Swarm> swarms() {
    return List.of(
        new Swarm("skep", skep().host(1), skep().host(2)),
        new Swarm("docker", skep().host(3), skep().host(4)));
  }

  private static Skep skep() {
    return hosts.orElseThrow();
  }
}
