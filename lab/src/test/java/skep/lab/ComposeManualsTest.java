package skep.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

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
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Types the lines of `compose-manuals/lines.txt` under `skep compose` on two hosts, and under
/// Docker Compose on a third. Both must give the exit code and the output of each line.
/// `-Dskep.projects=daily,tests` takes only those.
@Tag("lab")
@Tag("slow")
@DeletesHosts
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

  /// `publish` moves a tag in the registry, and leaves no trace in the host's Engine.
  private static String prelude(String image, String yes, String project) {
    return """
      set -o pipefail
      export IMAGE=%1$s MOVING=%1$s:moving-$(hostname) DOCKER_BUILDKIT=0 YES=%2$s
      publish() {
        { docker pull $IMAGE:$1; docker tag $IMAGE:$1 $MOVING; docker push $MOVING; docker rmi $MOVING; } >&2
      }
      mkdir -p /srv/%3$s && cd /srv/%3$s || exit
      exec </dev/null
      """
        .formatted(image, yes, project);
  }

  private record Line(int exit, String output, String text) {}

  /// @param yes the flag that answers skep's question before it deletes data
  private record Side(Host host, String program, String yes) {}

  @Test
  void each_line_has_the_same_effect_and_exit_code() throws IOException {
    var projects = projects();
    assertThat(projects.values().stream().flatMap(List::stream)).hasSizeGreaterThanOrEqualTo(40);
    var chosen = System.getProperty("skep.projects", "");
    projects.keySet().removeIf(name -> !chosen.isEmpty() && !chosen.contains(name));
    var program =
        Stream.of(System.getenv("PATH").split(":", -1))
            .map(directory -> Path.of(directory, "docker-compose"))
            .filter(Files::isExecutable)
            .findFirst()
            .orElseGet(() -> abort("docker-compose is not in the path"));
    var skep = Skep.onFreshHosts();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      skep.host(3).install(program.toRealPath(), "/usr/local/bin/docker-compose");
      var sides =
          List.of(
              new Side(skep.host(1), "skep compose", "--yes"),
              new Side(skep.host(3), "docker-compose", ""));
      for (var file : List.of("compose.yaml", "images.yaml", "tests.yaml")) {
        sides.forEach(side -> side.host().install(FILES.resolve(file), "/srv/manuals/" + file));
      }
      skep.form("worker");
      var image = skep.image("nginx");
      var runs = new ArrayList<CompletableFuture<List<String>>>();
      projects.forEach(
          (name, lines) ->
              sides.forEach(
                  side ->
                      runs.add(
                          CompletableFuture.supplyAsync(
                              () -> faults(side, image, name, lines), threads))));

      assertThat(runs.stream().flatMap(run -> run.join().stream()).toList()).isEmpty();
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private static Map<String, List<Line>> projects() throws IOException {
    var projects = new LinkedHashMap<String, List<Line>>();
    for (var row : Files.readAllLines(FILES.resolve("lines.txt"))) {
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

  private static List<String> faults(Side side, String image, String project, List<Line> lines) {
    var prelude = prelude(image, side.yes(), project);
    side.host().exec("bash", "-c", prelude + NEW_PROJECT).ok();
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
                    project,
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
        "[%s] %s: %d of %d lines differ%n", project, side.program(), faults.size(), lines.size());
    return faults;
  }
}
