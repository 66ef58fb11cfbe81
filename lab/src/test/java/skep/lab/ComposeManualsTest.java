package skep.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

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

  private static final String NEW_IN_PLACE =
      """
      cp /srv/manuals/in-place.yaml compose.yaml
      echo COMPOSE_PROJECT_NAME=${PWD##*/} >.env
      mkdir conf
      echo old | tee a.conf >conf/b
      """;

  /// `publish` moves a tag in the registry, and leaves no trace in the host's Engine. `move` leaves
  /// that Engine's own tag as it is.
  private static String prelude(String image, String yes, String project) {
    return """
      set -o pipefail
      export IMAGE=%1$s MOVING=%1$s:moving-$(hostname) DOCKER_BUILDKIT=0 YES=%2$s
      publish() {
        { docker pull $IMAGE:$1; docker tag $IMAGE:$1 $MOVING; docker push $MOVING; docker rmi $MOVING; } >&2
      }
      move() { old=$(docker images -q $MOVING); publish $1; [ -z "$old" ] || docker tag $old $MOVING; }
      mkdir -p /srv/%3$s && cd /srv/%3$s || exit
      exec </dev/null
      """
        .formatted(image, yes, project);
  }

  private record Line(int exit, String output, String text) {}

  /// @param yes the flag that answers skep's question before it deletes data
  /// @param setUp fills a new project's directory
  private record Side(Host host, String program, String yes, String setUp) {}

  @Test
  void each_line_has_the_same_effect_and_exit_code() throws IOException {
    var projects = projects("lines.txt");
    assertThat(projects.values().stream().flatMap(List::stream)).hasSizeGreaterThanOrEqualTo(40);
    var chosen = System.getProperty("skep.projects", "");
    projects.keySet().removeIf(name -> !chosen.isEmpty() && !chosen.contains(name));
    var program = dockerCompose();
    var skep = Skep.onFreshHosts();
    try {
      skep.host(3).install(program.toRealPath(), "/usr/local/bin/docker-compose");
      var sides =
          List.of(
              new Side(skep.host(1), "skep compose", "--yes", NEW_PROJECT),
              new Side(skep.host(3), "docker-compose", "", NEW_PROJECT));
      for (var file : List.of("compose.yaml", "images.yaml", "tests.yaml")) {
        sides.forEach(side -> side.host().install(FILES.resolve(file), "/srv/manuals/" + file));
      }
      skep.form("worker");
      assertSameEffects(projects, sides, skep.image("nginx"));
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  /// The faults of a project whose directory is a copy, and of containers that Docker cannot find.
  @Test
  void as_dockers_plugin_it_has_the_effects_of_compose() throws IOException {
    var program = dockerCompose();
    var skep = Skep.onFreshHosts(2);
    try {
      skep.host(2)
          .install(program.toRealPath(), "/usr/local/lib/docker/cli-plugins/docker-compose");
      var sides = new ArrayList<Side>();
      for (var host : List.of(skep.host(1), skep.host(2))) {
        host.install(FILES.resolve("in-place.yaml"), "/srv/manuals/in-place.yaml");
        sides.add(new Side(host, "docker compose", "", NEW_IN_PLACE));
      }
      skep.form();
      skep.ok(1, "compose", "install", "--system");
      var image = skep.image("nginx");

      var foreign =
          skep.host(1)
              .exec(
                  LIMIT,
                  "bash",
                  "-c",
                  prelude(image, "", "foreign")
                      + NEW_IN_PLACE
                      + """
                  docker create -l com.docker.compose.project=foreign -l com.docker.compose.config-hash=1 $IMAGE
                  docker compose up -d
                  """);
      assertSameEffects(projects("in-place.txt"), sides, image);
      assertThat(foreign.stderr()).contains("Docker Compose has made containers");
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  @Test
  void gitea_goes_through_its_manual_with_postgres_in_a_directory() {
    followManual("gitea", "postgres");
  }

  @Test
  void wordpress_goes_through_its_manual() {
    followManual("wordpress", "mariadb");
  }

  @Test
  void rabbitmq_goes_through_its_manual() {
    followManual("rabbitmq");
  }

  /// Installs the first image's application, saves it with `tar`, loses, restores and upgrades it.
  private static void followManual(String... images) {
    var names = List.of(images);
    var missing = applicationImages(List.of("missing"), names);
    assumeTrue(missing.isEmpty(), "needs `lab/application-images fetch`");
    var skep = Skep.onFreshHosts(1);
    try {
      applicationImages(List.of("push", skep.lab().registry()), names);
      for (var file : List.of("manual.sh", names.getFirst() + ".yaml")) {
        skep.host(1)
            .install(FILES.resolve("applications/" + file), "/srv/manuals/applications/" + file);
      }
      skep.form();
      skep.ok(1, "compose", "install", "--system");

      skep.host(1)
          .exec(
              LIMIT.multipliedBy(3),
              "env",
              "REGISTRY=" + skep.lab().registry(),
              "bash",
              "/srv/manuals/applications/manual.sh",
              names.getFirst())
          .ok();
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private static String applicationImages(List<String> words, List<String> names) {
    var command = Stream.of(List.of("./application-images"), words, names).flatMap(List::stream);
    return Result.of(LIMIT, command.toList()).ok();
  }

  private static Path dockerCompose() {
    return Stream.of(System.getenv("PATH").split(":", -1))
        .map(directory -> Path.of(directory, "docker-compose"))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseGet(() -> abort("docker-compose is not in the path"));
  }

  private static void assertSameEffects(
      Map<String, List<Line>> projects, List<Side> sides, String image) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var runs = new ArrayList<CompletableFuture<List<String>>>();
      projects.forEach(
          (name, lines) ->
              sides.forEach(
                  side ->
                      runs.add(
                          CompletableFuture.supplyAsync(
                              () -> faults(side, image, name, lines), threads))));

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

  private static List<String> faults(Side side, String image, String project, List<Line> lines) {
    var prelude = prelude(image, side.yes(), project);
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
        "[%s] %s: %d of %d lines differ%n", project, side.program(), faults.size(), lines.size());
    return faults;
  }
}
