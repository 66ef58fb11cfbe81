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
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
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

    /// Probes all running tasks at the same time.
    ///
    /// @throws AssertionError with the cause, if a host cannot list its tasks or a probe fails
    List<TaskProbe> probe(GeneratedStack stack) {
      var filter = "label=com.docker.stack.namespace=" + stack.name();
      var probes = new ArrayList<Supplier<TaskProbe>>();
      for (var host : List.of(manager, worker)) {
        host.exec("docker", "ps", "--filter", filter, "--format", "{{.Names}}")
            .ok()
            .lines()
            .forEach(container -> probes.add(() -> TaskProbe.run(host, container, stack.names())));
      }
      var results = probes.stream().gather(Gatherers.mapConcurrent(16, Supplier::get)).toList();
      results.forEach(probe -> probe.assertComplete(stack.names()));
      return results;
    }

    /// The manager's account of the stack's tasks, with those that have ended.
    String describeTasks(GeneratedStack stack) {
      var result = manager.exec(program, "stack", "ps", "--no-trunc", stack.name());
      return "%s stack ps:%n%s%s".formatted(program, result.stdout(), result.stderr());
    }
  }

  @BeforeAll
  static void form() {
    var skep = Skep.onFreshHosts(4);
    hosts = Optional.of(skep);
    skep.lab().hosts().forEach(TaskProbe::install);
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

  /// Waits until Docker runs the stack's tasks, and skep's see the same as these. Docker can take
  /// several times 30 seconds, which is both the period and the timeout of its networks' full sync.
  private static void awaitSame(GeneratedStack stack, List<Step> done) {
    try {
      Project.eventually(CONVERGED, () -> assertSame(stack));
    } catch (AssertionError e) {
      var tasks = swarms().stream().map(swarm -> swarm.describeTasks(stack)).toList();
      throw new AssertionError(
          "%s after %s: %s%n%s%n%s"
              .formatted(
                  stack.name(), done, e.getMessage(), String.join("\n", tasks), stack.file(true)),
          e);
    }
  }

  private static void assertSame(GeneratedStack stack) {
    var docker = swarms().getLast().probe(stack);
    assertThat(docker.stream().map(TaskProbe::identity).sorted())
        .as("Docker's running tasks")
        .containsExactlyElementsOf(stack.tasks());
    docker.forEach(probe -> assertFindsItsService(probe, stack));
    var skep = swarms().getFirst().probe(stack);
    assertThat(facts(skep))
        .as("skep's tasks beside Docker's%n%s%s", errors(skep), errors(docker))
        .containsExactlyInAnyOrderElementsOf(facts(docker));
  }

  /// Two probes that found nothing would be equal too.
  private static void assertFindsItsService(TaskProbe probe, GeneratedStack stack) {
    var service = probe.identity().split(" ")[0];
    assertThat(probe.facts())
        .as("Docker's task finds its own service%n%s", probe.errors())
        .contains(
            "name %1$s %1$s".formatted(service),
            "name tasks.%s %d addresses".formatted(service, stack.replicas(service)));
  }

  private static List<String> facts(List<TaskProbe> probes) {
    return probes.stream()
        .flatMap(probe ->
            probe.facts().stream()
                .filter(line -> !isIntended(line))
                .map(line -> probe.identity() + ": " + line))
        .sorted()
        .toList();
  }

  private static String errors(List<TaskProbe> probes) {
    return probes.stream().map(TaskProbe::errors).collect(Collectors.joining());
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
