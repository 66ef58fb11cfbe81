package skep.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/// Types lines from applications' manuals under skep on two hosts, and under Docker Compose on a
/// third. Both must give the exit code and the output that the files of `compose-manuals` have for
/// each line. skep runs as `skep compose`, and as Docker's plugin.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ComposeManualsTest {
  private static final Path FILES = Path.of("src/test/resources/compose-manuals");
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static final String NEW_PROJECT =
      """
      mkdir uploads
      cp /srv/manuals/*.yaml .
      echo hush >token.txt
      printf 'export BY_ENTRYPOINT=set\\nexec "$@"\\n' >entrypoint.sh
      printf 'FROM %s:1\\nARG WORD=default\\nRUN echo $WORD >/word\\n' "$IMAGE" >Dockerfile
      """;

  private static final String NEW_IN_PLACE =
      """
      cp /srv/manuals/in-place.yaml compose.yaml
      echo COMPOSE_PROJECT_NAME=${PWD##*/} >.env
      mkdir conf
      echo old | tee a.conf >conf/b
      """;

  /// `publish` moves a tag in the registry, and leaves no trace in the host's Engine. `move` leaves
  /// that Engine's own tag as it is.
  private String prelude(String yes, String project) {
    return """
    set -o pipefail
    export IMAGE=%1$s MOVING=%1$s:moving-%3$s-$(hostname) DOCKER_BUILDKIT=0 YES=%2$s
    publish() {
      { docker pull $IMAGE:$1; docker tag $IMAGE:$1 $MOVING; docker push $MOVING; docker rmi $MOVING; } >&2
    }
    move() { old=$(docker images -q $MOVING); publish $1; [ -z "$old" ] || docker tag $old $MOVING; }
    mkdir -p /srv/%3$s && cd /srv/%3$s || exit
    exec </dev/null
    """
        .formatted(skep.image("nginx"), yes, project);
  }

  private record Line(int exit, String output, String text) {}

  /// @param yes the flag that answers skep's question before it deletes data
  /// @param setUp fills a new project's directory
  private record Side(Host host, String program, String yes, String setUp) {}

  private final Skep skep = Skep.onFreshHosts();

  @BeforeAll
  void form() throws IOException {
    DockerCompose.installOn(skep.host(3));
    for (var host : List.of(skep.host(1), skep.host(3))) {
      for (var file : List.of("compose.yaml", "images.yaml", "tests.yaml", "in-place.yaml")) {
        host.install(FILES.resolve(file), "/srv/manuals/" + file);
      }
    }
    skep.form("worker");
    skep.ok(1, "compose", "install", "--system");
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  void each_line_has_the_same_effect_and_exit_code() throws IOException {
    var projects = projects("lines.txt");
    assertThat(projects.values().stream().flatMap(List::stream)).hasSizeGreaterThanOrEqualTo(40);

    assertSameEffects(
        projects,
        new Side(skep.host(1), "skep compose", "--yes", NEW_PROJECT),
        new Side(skep.host(3), "docker compose", "", NEW_PROJECT));
  }

  /// The faults of a project whose directory is a copy, and of containers that Docker cannot find.
  @Test
  void as_dockers_plugin_it_has_the_effects_of_compose() throws IOException {
    assertSameEffects(
        projects("in-place.txt"),
        new Side(skep.host(1), "docker compose", "", NEW_IN_PLACE),
        new Side(skep.host(3), "docker compose", "", NEW_IN_PLACE));
  }

  @Test
  void the_plugin_refuses_a_project_that_has_containers_of_compose() {
    var script =
        """
        docker create -l com.docker.compose.project=foreign -l com.docker.compose.config-hash=1 $IMAGE
        docker compose up -d
        """;

    var refused = skep.host(1).exec("bash", "-c", prelude("", "foreign") + NEW_IN_PLACE + script);

    assertThat(refused.stderr()).contains("Docker Compose has made containers");
  }

  /// `-Dskep.projects=daily,tests` takes only those.
  private void assertSameEffects(Map<String, List<Line>> projects, Side... sides) {
    var chosen = System.getProperty("skep.projects", "");
    projects.keySet().removeIf(name -> !chosen.isEmpty() && !chosen.contains(name));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var runs = new ArrayList<CompletableFuture<List<String>>>();
      for (var side : sides) {
        projects.forEach((name, lines) ->
            runs.add(CompletableFuture.supplyAsync(() -> faults(side, name, lines), threads)));
      }

      assertThat(runs.stream().flatMap(run -> run.join().stream()).toList()).isEmpty();
    }
  }

  private static Map<String, List<Line>> projects(String file) throws IOException {
    var projects = new LinkedHashMap<String, List<Line>>();
    for (var row : Files.readAllLines(FILES.resolve(file))) {
      if (row.startsWith("[")) {
        projects.put(row.substring(1, row.length() - 1), new ArrayList<>());
      } else if (!row.isBlank() && !row.startsWith("#")) {
        var cells = row.split("\\|", 3);
        var line = new Line(Integer.parseInt(cells[0].strip()), cells[1].strip(), cells[2].strip());
        projects.lastEntry().getValue().add(line);
      }
    }
    return projects;
  }

  private List<String> faults(Side side, String project, List<Line> lines) {
    var prelude = prelude(side.yes(), project);
    side.host().exec("bash", "-c", prelude + side.setUp()).ok();
    var faults = new ArrayList<String>();
    for (var line : lines) {
      var text = line.text().replace("docker compose", side.program());
      var seconds = String.valueOf(LIMIT.toSeconds());
      var result =
          side.host().exec(LIMIT.multipliedBy(2), "timeout", seconds, "bash", "-c", prelude + text);
      var output = result.stdout().lines().map(String::strip).collect(joining(";"));
      if (result.exit() != line.exit() || !output.equals(line.output())) {
        faults.add(
            "%n[%s] %s%nwanted %d '%s', got %d '%s'%n%s"
                .formatted(
                    project + " on " + side.host().name(),
                    text,
                    line.exit(),
                    line.output(),
                    result.exit(),
                    output,
                    result.stderr()));
        System.out.println(faults.getLast());
      }
    }
    System.out.printf(
        "[%s] on %s: %d of %d lines differ%n",
        project, side.host().name(), faults.size(), lines.size());
    return faults;
  }
}
