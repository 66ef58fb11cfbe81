package skep.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.text.JsonText;
import skep.text.Value;

/// Generates projects with `.env`, `env_file`, an override, `include` and `extends`, and compares
/// what skep reads with `docker-compose config`. `-Dskep.seed=N` replays one.
class ComposeComparisonTest {
  private static final String REFUSED = "refused";
  private static final List<String> NAMES = List.of("A", "B", "C", "D", "OUTER", "UNSET");
  private static final Map<String, String> ENVIRONMENT = Map.of("OUTER", "outer", "HOME", "/none");

  @TempDir Path directory;

  @Test
  void generated_projects_mean_the_same_as_in_compose() throws Exception {
    var seed = Integer.getInteger("skep.seed");
    compare(seed == null ? IntStream.range(0, 30) : IntStream.of(seed));
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void a_thousand_more_do_too() throws Exception {
    compare(IntStream.range(30, 30 + Integer.getInteger("skep.seeds", 1000)));
  }

  private void compare(IntStream seeds) throws Exception {
    int accepted = 0;
    var all = seeds.toArray();
    for (int seed : all) {
      var project = directory.resolve("Project." + seed);
      var files = new Generator(new Random(seed)).project();
      for (var file : files.entrySet()) {
        Files.createDirectories(project.resolve(file.getKey()).getParent());
        Files.writeString(project.resolve(file.getKey()), file.getValue());
      }
      var expected = byCompose(project);
      assertThat(bySkep(project)).as("seed %d: %s", seed, files).isEqualTo(expected);
      accepted += expected.equals(REFUSED) ? 0 : 1;
    }
    assertThat(accepted).isGreaterThanOrEqualTo(all.length / 2);
  }

  private static String bySkep(Path project) {
    var source =
        new Source(
            List.of(),
            project.toString(),
            new TreeMap<>(ENVIRONMENT),
            List.of(),
            ComposeComparisonTest::read);
    try {
      var options = ProjectOptions.of(source);
      return summary(ComposeApp.name(options), ComposeProject.read(options).toValue());
    } catch (ComposeException _) {
      return REFUSED;
    }
  }

  private static Optional<byte[]> read(String path) {
    try {
      return Files.exists(Path.of(path))
          ? Optional.of(Files.readAllBytes(Path.of(path)))
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String byCompose(Path project) throws Exception {
    var program =
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .map(each -> Path.of(each, "docker-compose"))
            .filter(Files::isExecutable)
            .findFirst()
            .orElseGet(() -> abort("docker-compose is not installed"));
    var result =
        Subprocess.of(program.toString(), "config", "--format", "json")
            .onlyEnvironment(ENVIRONMENT)
            .in(project)
            .timeout(Duration.ofSeconds(Await.LIMIT_SECONDS))
            .run()
            .requireExit();
    if (!result.isOk()) {
      return REFUSED;
    }
    var config = JsonText.read(result.stdout());
    return summary(config.get("name").text(), config);
  }

  private static String summary(String name, Value config) {
    var lines = new ArrayList<>(List.of("project " + name));
    new TreeMap<>(config.get("services").fields())
        .forEach((service, keys) -> {
          lines.add(
              "%s %s %s".formatted(service, keys.get("image").text(), keys.get("command").texts()));
          for (var key : List.of("environment", "labels")) {
            new TreeMap<>(keys.get(key).fields())
                .forEach((k, v) -> lines.add("  %s %s=%s".formatted(key, k, JsonText.write(v))));
          }
        });
    return String.join("\n", lines);
  }

  private record Generator(Random random) {
    Map<String, String> project() {
      var files = new TreeMap<String, String>();
      for (var name : List.of(".env", "one.env", "two.env", "sub/one.env", "sub/two.env")) {
        files.put(name, envFile());
      }
      if (random.nextBoolean()) {
        files.put("sub/.env", envFile());
      }
      files.put(
          "sub/base.yml",
          "services:\n"
              + service("root", "")
              + service("base", pick("", "root", "{file: base.yml, service: root}")));
      // An intended difference: skep takes `NAME:` without a value from an included project's
      // variables, which Compose does only for the list form.
      var part = service(pick("part", "part", "part", "db"), "").replace(", D: }", "}");
      files.put("sub/part.yml", "services:\n" + part);
      files.put(
          pick("compose.yaml", "docker-compose.yml"),
          pick("", "", "name: shop\n", "name: ${UNSET:-my}-shop\n")
              + pick(
                  "",
                  "include: [sub/part.yml]\n",
                  "include: [{path: sub/part.yml, env_file: [one.env, two.env]}]\n",
                  "include: [{path: [sub/part.yml], project_directory: .}]\n")
              + "services:\n"
              + service("db", "")
              + service("web", pick("", "db", "{file: sub/base.yml, service: base}")));
      if (random.nextBoolean()) {
        files.put(
            pick("compose.override.yaml", "docker-compose.override.yml"),
            "services:\n" + service("web", ""));
      }
      return files;
    }

    private String service(String name, String base) {
      var text = new StringBuilder("  %s:\n    image: %s\n".formatted(name, name));
      text.append(base.isEmpty() ? "" : "    extends: " + base + "\n");
      text.append(
          pick(
              "",
              "",
              "    env_file: one.env\n",
              "    env_file: [two.env, one.env]\n",
              "    env_file: [{path: two.env}, {path: none.env, required: false}]\n"));
      text.append(pick("", "    command: [run, '%s']\n".formatted(value())));
      // Compose loses an item of `environment` that equals one further down a chain of `extends`.
      var unique = random.nextInt(1_000_000) + value();
      text.append(pick("", "    labels: {%s: '%s'}\n".formatted(name(), value())));
      text.append(
          pick(
              "",
              "    environment: ['A=%s', %s]\n".formatted(unique, pick("B", "OUTER", "UNSET")),
              "    environment: {C: '%s', %s: }\n".formatted(value(), pick("D", "OUTER"))));
      return text.toString();
    }

    private String envFile() {
      var text = new StringBuilder();
      var end = pick("\n", "\n", "\r\n");
      for (int i = random.nextInt(5); i > 0; i--) {
        var name = NAMES.get(random.nextInt(NAMES.size() - 1));
        var value =
            pick(
                value(),
                value(),
                "'" + value() + "'",
                "\"" + value() + pick("", "\\n", "\\\"", "\\$A", "\\\\", "\\x", "\nmore") + "\"",
                pick("", "#x", "a#b", "a'b", "a=b", "a\\nb", "# note"));
        text.append(pick("", "", "", "export ", "  ", "# comment" + end, end))
            .append(name)
            .append(
                random.nextInt(12) == 0
                    ? ""
                    : pick("=", "=", "=", " = ", ": ") + value + pick("", "", "  ", " # note"))
            .append(end);
      }
      return text.toString();
    }

    private String value() {
      var text = new StringBuilder();
      for (int i = 1 + random.nextInt(2); i > 0; i--) {
        text.append(
            pick(
                "v" + random.nextInt(100),
                "a b",
                "ü",
                "$$",
                "$" + name() + "/",
                "${" + name() + "}",
                "${"
                    + name()
                    + pick(":-", "-", ":+", "+")
                    + pick("d", "", "$" + name(), "${" + name() + ":-e}")
                    + "}",
                "${COMPOSE_PROJECT_NAME}"));
      }
      return text.toString();
    }

    private String name() {
      return NAMES.get(random.nextInt(NAMES.size()));
    }

    private String pick(String... choices) {
      return choices[random.nextInt(choices.length)];
    }
  }
}
