package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/// Types generated sequences of `docker compose` and plain `docker` commands on two hosts: skep is
/// the plugin on one, and Docker Compose on the other. After each command both must print the same
/// facts (see `compose-sequences/step`), except those of `intended.txt`.
///
/// `-Dskep.first=100` begins with that seed, and `-Dskep.seeds=3,4` takes just those.
@Tag("lab")
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ComposeSequencesTest {
  private static final Path FILES = Path.of("src/test/resources/compose-sequences");
  private static final String UP = "docker compose up -d";
  private static final int STEPS_MIN = 8;

  /// Sequences mostly wait, so several run at once, each as a project of its own.
  private static final int AT_ONCE = 4;

  /// After these commands the facts are taken later than skep's delay of a restart.
  private static final Pattern STOPS = Pattern.compile("docker (compose )?(stop|kill|rm)\\b.*");

  /// A line is one command, or several that manuals type in a row. `@` is a service, and `#` the
  /// number of the step.
  private static final List<String> PHRASES =
      """
      docker compose up -d
      docker compose up -d @
      docker compose stop
      docker compose stop @ | docker compose start @
      docker compose stop @
      docker compose start
      docker compose restart
      docker compose restart @
      docker compose kill @
      docker compose down
      docker compose down -v
      docker compose stop @ | docker compose rm -f
      docker compose create
      docker compose run --rm @ sh -c 'echo run# >>/data/log; sleep 2'
      docker compose exec @ sh -c 'echo exec# >>/notes/log; echo exec# >>/data/log'
      docker compose exec @ sh -c 'echo exec# >>/notes/log' | docker compose restart @
      echo in# >sent && docker compose cp sent @:/notes/sent
      docker compose cp @:/notes/starts site/fetched
      sed -i 's/REVISION: @[0-9]*/REVISION: @#/' compose.yaml | docker compose up -d
      sed -i 's/REVISION: @[0-9]*/REVISION: @#/' compose.yaml
      docker tag $IMAGE:2 $IMAGE:local-$P | docker compose up -d
      docker stop $P-@-1
      docker stop $P-@-1 | docker start $P-@-1
      docker start $P-@-1
      docker kill $P-@-1
      docker kill -s HUP $P-@-1
      docker restart $P-@-1
      docker rm -f $P-@-1
      docker volume rm ${P}_data
      docker compose down | docker volume rm ${P}_data | FILL | docker compose up -d
      docker stop $P-db-1 | FILL | docker start $P-db-1
      """
          .replace(
              "FILL",
              "docker volume create ${P}_data && docker run --rm -v ${P}_data:/to $IMAGE:1 sh -c 'echo fill# >/to/log'")
          .lines()
          .toList();

  /// Added to every third sequence, with the service of `once.yaml`. `END` makes it exit by itself.
  private static final List<String> PHRASES_OF_ONCE =
      """
      END | docker start $P-once-1
      END | docker compose start
      END | docker compose restart once
      END | docker compose up -d
      END | docker compose stop
      END | docker rm $P-once-1
      END
      """
          .replace("END", "docker exec $P-once-1 sh -c 'echo CODE >/notes/exit' && sleep 2")
          .lines()
          .toList();

  /// What another tool does on the host. Each sequence gets one of these, in turn. `update` and
  /// `crash` are scripts beside `step`, and `real-compose` is Docker Compose on both hosts.
  private static final List<String> PHRASES_OF_OTHERS =
      """
      update $P-@-1
      UP | update $P-@-1 && crash $P-@-1 | crash $P-@-1 | UP --force-recreate
      UP | docker rm -f $P-db-1 $P-web-1 | real-compose up -d db web | skep start -d ${P}_db && sleep 8 | real-compose rm -sf db web && UP
      UP | docker compose stop web && TAKE_PORT
      UP | update $P-@-1 | docker compose restart @ | UP --no-recreate
      docker stop $P-web-1 | TAKE_PORT
      UP | real-compose up -d --no-recreate
      docker compose down | real-compose up -d | real-compose down | UP
      """
          .replace("TAKE_PORT", "docker run --rm -p $PORT:80 $IMAGE:1 sh -c :")
          .replace("UP", UP)
          .lines()
          .toList();

  private record Intended(String command, String fact) {}

  /// @param name of its project
  /// @param replay the arguments that run it again
  private record Sequence(String name, List<String> commands, String replay) {}

  private final Skep skep = Skep.onNewHosts(2);
  private final List<Intended> intended = new ArrayList<>();

  @BeforeAll
  void form() throws IOException {
    for (var row : Files.readAllLines(FILES.resolve("intended.txt"))) {
      if (!row.startsWith("#")) {
        var cells = row.split(" ; ", -1);
        assertThat(cells).as("command, fact and reason").hasSize(3);
        intended.add(new Intended(cells[0], cells[1]));
      }
    }
    DockerCompose.installOn(skep.host(2));
    for (var host : List.of(skep.host(1), skep.host(2))) {
      for (var file :
          List.of("compose.yaml", "hooks.yaml", "once.yaml", "step", "update", "crash")) {
        host.install(FILES.resolve(file), "/srv/sequences/" + file);
      }
      host.install(DockerCompose.program(), "/srv/sequences/real-compose");
      host.exec("sh", "-ec", "docker pull $0:1; docker pull $0:2", skep.image("nginx")).ok();
    }
    skep.form();
    skep.ok(1, "compose", "install", "--system");
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  void three_sequences_agree() {
    compare(generated(1, 3));
  }

  @Test
  @Tag("long")
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void thirty_sequences_agree() {
    compare(generated(4, 30));
  }

  @Test
  void hooks_run_when_compose_runs_them() {
    var hooks =
        """
        cp /srv/sequences/hooks.yaml compose.override.yaml && docker compose up -d
        docker compose down
        docker compose up -d
        docker compose restart web
        docker compose stop
        docker compose start
        docker stop $P-web-1
        docker start $P-web-1
        docker compose kill web
        docker compose up -d
        """;
    var failing =
        """
        docker compose up -d
        sed -i '/post_start/,+1d' compose.yaml && docker compose up -d
        echo 'services: {web: {post_start: [{command: "sh -c \\"exit 3\\""}]}}' >failing.yaml && docker compose -f compose.yaml -f failing.yaml up -d
        """;
    var replay = "#hooks_run_when_compose_runs_them";
    compare(
        List.of(
            new Sequence("hooks", hooks.lines().toList(), replay),
            new Sequence("failing", failing.lines().toList(), replay)));
  }

  private static List<Sequence> generated(long defaultFirst, int count) {
    var chosen = System.getProperty("skep.seeds", "");
    long first = Long.getLong("skep.first", defaultFirst);
    var seeds =
        chosen.isEmpty()
            ? LongStream.range(first, first + count)
            : Stream.of(chosen.split(",", -1)).mapToLong(Long::parseLong);
    return seeds.mapToObj(ComposeSequencesTest::generated).toList();
  }

  /// Commands that fail are welcome: they must fail under both.
  private static Sequence generated(long seed) {
    // The first numbers of neighbouring seeds are alike.
    var random = new Random(new Random(seed).nextLong());
    var commands = new ArrayList<>(List.of(random.nextInt(8) == 0 ? "docker compose create" : UP));
    while (commands.size() < STEPS_MIN) {
      var phrase =
          commands.getLast().contains(" down") && random.nextInt(3) > 0
              ? UP
              : PHRASES.get(random.nextInt(PHRASES.size()));
      var filled =
          phrase
              .replace("@", random.nextBoolean() ? "db" : "web")
              .replace("#", String.valueOf(commands.size()));
      commands.addAll(List.of(filled.split(" \\| ", -1)));
    }
    if (seed % 3 == 0) {
      addOnce(commands, random);
    }
    var other =
        PHRASES_OF_OTHERS
            .get(Math.floorMod(seed, PHRASES_OF_OTHERS.size()))
            .replace("@", random.nextBoolean() ? "db" : "web");
    commands.addAll(1 + random.nextInt(commands.size()), List.of(other.split(" \\| ", -1)));
    if (!commands.getLast().equals(UP)) {
      commands.add(UP);
    }
    return new Sequence("seed" + seed, commands, "#three_sequences_agree -Dskep.seeds=" + seed);
  }

  /// Draws after all other commands, so that those of a seed do not depend on these phrases.
  private static void addOnce(List<String> commands, Random random) {
    for (int index : List.of(1 + random.nextInt(commands.size()), 1)) {
      var phrase =
          PHRASES_OF_ONCE
              .get(random.nextInt(PHRASES_OF_ONCE.size()))
              .replace("CODE", random.nextBoolean() ? "0" : "3");
      commands.addAll(index, List.of(phrase.split(" \\| ", -1)));
    }
    commands.set(0, "cp /srv/sequences/once.yaml compose.override.yaml && " + commands.getFirst());
  }

  private void compare(List<Sequence> sequences) {
    try (var threads = Executors.newFixedThreadPool(AT_ONCE)) {
      var runs =
          sequences.stream()
              .map(sequence -> CompletableFuture.supplyAsync(() -> run(sequence), threads))
              .toList();

      assertThat(runs.stream().flatMap(run -> run.join().stream()).toList()).isEmpty();
    }
  }

  private Optional<String> run(Sequence sequence) {
    var name = sequence.name();
    var setUp =
        "cp /srv/sequences/compose.yaml . && mkdir site && docker tag $IMAGE:1 $IMAGE:local-$P";
    both(name, 0, setUp).forEach(result -> assertThat(facts(result)).containsEntry("exit", "0"));
    var fault = firstDifference(sequence);
    System.out.println(fault.orElse(name + " agrees"));
    both(name, 0, "docker compose down -v; rm -r /srv/$P").forEach(Result::ok);
    return fault;
  }

  private Optional<String> firstDifference(Sequence sequence) {
    var script = new StringBuilder();
    for (var command : sequence.commands()) {
      var results = both(sequence.name(), STOPS.matcher(command).matches() ? 8 : 1, command);
      var ofSkep = facts(results.getFirst());
      var ofCompose = facts(results.getLast());
      script.append("  %s  # exit %s\n".formatted(command, ofCompose.get("exit")));
      var differences = differences(command, ofSkep, ofCompose);
      // Two hosts on which nothing works would agree too.
      if (command.endsWith(UP)
          && !ofCompose.getOrDefault("running", "").matches("db (once )?web")) {
        differences.add("Compose runs only: " + ofCompose.get("running"));
      }
      if (!differences.isEmpty()) {
        return Optional.of(
            "\n%s differs after:\n%s%s\nskep said:\n%sCompose said:\n%sreplay: -Dtest=ComposeSequencesTest%s\n"
                .formatted(
                    sequence.name(),
                    script,
                    String.join("\n", differences),
                    results.getFirst().stderr().indent(2),
                    results.getLast().stderr().indent(2),
                    sequence.replay()));
      }
    }
    return Optional.empty();
  }

  private List<String> differences(
      String command, SortedMap<String, String> ofSkep, SortedMap<String, String> ofCompose) {
    var names = new TreeSet<>(ofSkep.keySet());
    names.addAll(ofCompose.keySet());
    var differences = new ArrayList<String>();
    for (var fact : names) {
      var own = ofSkep.getOrDefault(fact, "absent");
      var other = ofCompose.getOrDefault(fact, "absent");
      if (!own.equals(other)
          && intended.stream()
              .noneMatch(row -> command.matches(row.command()) && fact.matches(row.fact()))) {
        differences.add("%s: '%s' under skep, '%s' under Compose".formatted(fact, own, other));
      }
    }
    return differences;
  }

  private static SortedMap<String, String> facts(Result result) {
    var facts = new TreeMap<String, String>();
    result.ok().lines().map(line -> line.split("=", 2)).forEach(row -> facts.put(row[0], row[1]));
    return facts;
  }

  /// The results under skep and under Compose.
  private List<Result> both(String project, int seconds, String command) {
    var words =
        new String[] {
          "env",
          "IMAGE=" + skep.image("nginx"),
          "/srv/sequences/step",
          project,
          "" + seconds,
          command
        };
    var limit = Duration.ofMinutes(4);
    var ofCompose =
        CompletableFuture.supplyAsync(
            () -> skep.host(2).exec(limit, words), Thread::startVirtualThread);
    return List.of(skep.host(1).exec(limit, words), ofCompose.join());
  }
}
