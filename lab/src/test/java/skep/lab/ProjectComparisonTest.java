package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.lab.GeneratedProject.Step;
import skep.lab.ProjectRunner.Fact;
import skep.lab.ProjectRunner.Tool;

/// Takes generated projects through the same steps under `skep up` on two hosts and under Docker
/// Compose on a third, and compares what a probe sees in every container: start order, names, host
/// names, addresses and mounts, and the command's exit code. `-Dskep.seeds=3,4` replays seeds.
@Tag("slow")
final class ProjectComparisonTest {
  private static Optional<Skep> hosts = Optional.empty();

  @BeforeAll
  static void form() throws IOException {
    var skep = Skep.onFreshHosts();
    hosts = Optional.of(skep);
    DockerCompose.installOn(skep.host(3));
    for (var file : List.of("run", "probe", "mark", "cgi-bin/ask")) {
      for (int number : List.of(1, 3)) {
        skep.host(number)
            .install(Path.of("src/test/resources/project-probe", file), "/srv/probe/" + file);
      }
    }
    skep.form("worker");
  }

  @AfterAll
  static void scrap() {
    hosts.ifPresent(skep -> Skep.scrap(skep.lab()));
  }

  @Test
  void containers_see_the_same_after_each_kind_of_step() {
    compare(1, 6);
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
    compare(seed, 4);
  }

  private static void compare(long seed, int steps) {
    var lab = hosts.orElseThrow();
    var project = new GeneratedProject(seed, lab.image("nginx"));
    var skep = new ProjectRunner(Tool.SKEP, lab, List.of(1, 2), project);
    var compose = new ProjectRunner(Tool.COMPOSE, lab, List.of(3), project);
    var both = List.of(skep, compose);
    try {
      for (var step : project.steps(steps)) {
        project.apply(step);
        both.parallelStream().forEach(runner -> runner.run(step));
        Project.eventually(() ->
            assertThat(differences(project, step, skep, compose))
                .as("after %s:%n%s%n%s%n%s", step, project.file(), skep.output(), compose.output())
                .isEmpty());
        System.out.println(Instant.now() + " the same after " + step);
        both.parallelStream().forEach(runner -> runner.mark(step));
      }
    } finally {
      both.parallelStream().forEach(ProjectRunner::remove);
    }
  }

  /// Empty once the containers are ready and see the same.
  private static List<String> differences(
      GeneratedProject project, Step step, ProjectRunner skep, ProjectRunner compose) {
    var seen = Stream.of(skep, compose).parallel().map(ProjectRunner::facts).toList();
    var differences = new ArrayList<String>();
    differences.addAll(onlyIn(Tool.SKEP, seen.getFirst(), seen.getLast(), project, step));
    differences.addAll(onlyIn(Tool.COMPOSE, seen.getLast(), seen.getFirst(), project, step));
    // Two probes that found nothing would be equal too.
    var ready =
        seen.getFirst().stream().filter(fact -> fact.text().equals("ready")).map(Fact::service);
    if (!ready.toList().equals(project.containers())) {
      differences.add("not all containers are ready under skep");
    }
    Stream.of(
            new Fact("", "exit code " + (step == Step.FAIL ? 1 : 0)),
            new Fact("app", "revision " + project.serving(step)))
        .filter(fact -> !seen.getFirst().contains(fact))
        .forEach(fact -> differences.add("missing under skep, " + fact));
    return differences;
  }

  private static List<String> onlyIn(
      Tool tool, List<Fact> own, List<Fact> other, GeneratedProject project, Step step) {
    var rest = new ArrayList<>(own);
    other.forEach(rest::remove);
    return rest.stream()
        .filter(fact -> !IntendedDifference.covers(project.file(), step, tool, fact))
        .map(fact -> "only under " + tool + ", " + fact)
        .toList();
  }
}
