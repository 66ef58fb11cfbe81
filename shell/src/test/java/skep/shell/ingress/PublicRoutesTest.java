package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.ClusterObject.Version;
import skep.model.Middleware;
import skep.model.RouteLabels;
import skep.model.RouteSpec;

/// Counts the Traefik routes of published stacks that their labels close. Each line of
/// `public-routes.txt` has a repository of `public-stacks.txt`, the directory of its Traefik files
/// (`-`: none), and three results: routes, closed without those files, closed with them.
///
/// `-Dskep.stacks=DIRECTORY` has the repositories as `OWNER/NAME`, at the commits of that list;
/// `-Dskep.rewrite=true` writes the results.
@Tag("slow")
@Tag("long")
class PublicRoutesTest {
  private static final Path STACKS =
      Path.of("../modules/compose/src/test/resources/compose/public-stacks.txt");
  private static final Path RESULTS = Path.of("src/test/resources/public-routes.txt");
  private static final Pattern WITHOUT_DEFAULT =
      Pattern.compile("(?<!\\$)\\$(?:([A-Z][A-Z_0-9]*)|\\{([A-Z][A-Z_0-9]*)(?:}|:?\\?))");

  @Test
  void few_published_routes_are_closed() throws IOException {
    var root = System.getProperty("skep.stacks", "");
    assumeTrue(!root.isEmpty(), "-Dskep.stacks=DIRECTORY has the repositories");
    var results = new ArrayList<String>();
    for (var line : Files.readAllLines(RESULTS)) {
      var words = line.split(" ", -1);
      var home = Path.of(root, words[0]);
      var services = services(words[0], home);
      var shared = new TreeMap<String, String>();
      services.forEach(labels -> shared.putAll(RouteLabels.shared(labels)));
      int closedBefore = closed(services, shared).size();
      shared.putAll(words[1].equals("-") ? Map.of() : imported(home.resolve(words[1])));
      var closed = closed(services, shared);
      closed.forEach(
          route -> System.out.println(words[0] + " " + route.match() + ": " + route.closed()));
      results.add(
          "%s %s %d %d %d"
              .formatted(
                  words[0],
                  words[1],
                  routes(services, shared).size(),
                  closedBefore,
                  closed.size()));
    }
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.write(RESULTS, results);
    }

    assertThat(results).isEqualTo(Files.readAllLines(RESULTS));
  }

  private static List<RouteSpec> routes(
      List<SortedMap<String, String>> services, SortedMap<String, String> shared) {
    return services.stream()
        .flatMap(labels -> RouteLabels.read(labels, shared).routes().stream())
        .toList();
  }

  private static List<RouteSpec> closed(
      List<SortedMap<String, String>> services, SortedMap<String, String> shared) {
    return routes(services, shared).stream().filter(route -> !route.closed().isEmpty()).toList();
  }

  /// The labels of the services in all listed files of a repository.
  private static List<SortedMap<String, String>> services(String repository, Path home)
      throws IOException {
    var services = new ArrayList<SortedMap<String, String>>();
    for (var line : Files.readAllLines(STACKS)) {
      var words = line.split(" ", -1);
      if (words[0].equals(repository) && !words[3].equals("refused")) {
        var environment = madeUp(Files.readString(home.resolve(words[2])));
        var source =
            new Source(
                List.of(words[2]), home.toString(), environment, List.of(), PublicRoutesTest::read);
        try {
          for (var service :
              StackSpecs.read("demo", ProjectOptions.of(source)).services().values()) {
            var labels = new TreeMap<String, String>();
            service.get("Labels").fields().forEach((name, value) -> labels.put(name, value.text()));
            services.add(labels);
          }
        } catch (ComposeException e) {
          throw new AssertionError(line, e);
        }
      }
    }
    return services;
  }

  /// A number is also a valid name, image, address or path.
  private static SortedMap<String, String> madeUp(String text) {
    var environment = new TreeMap<>(Map.of("HOME", "/root"));
    var variables = WITHOUT_DEFAULT.matcher(text);
    while (variables.find()) {
      environment.putIfAbsent(
          variables.group(variables.start(1) < 0 ? 2 : 1),
          Integer.toString(2000 + environment.size()));
    }
    return environment;
  }

  /// Files that a repository leaves to its user are made up.
  private static Optional<byte[]> read(String path) {
    try {
      return Optional.of(
          Files.isRegularFile(Path.of(path))
              ? Files.readAllBytes(Path.of(path))
              : "A=made up\n".getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SortedMap<String, String> imported(Path directory) throws IOException {
    var labels = new TreeMap<String, String>();
    try (var files = Files.list(directory)) {
      for (var file : files.filter(each -> each.toString().matches(".*\\.(ya?ml|toml)")).toList()) {
        TraefikFile.read(file.toString(), Files.readString(file), Map.of(), _ -> Optional.empty())
            .middlewares()
            .forEach((name, options) ->
                labels.putAll(
                    new Middleware(name, Version.NONE, Instant.EPOCH, options).asLabels()));
      }
    }
    return labels;
  }
}
