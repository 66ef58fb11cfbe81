package skep.project.image;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.Node;
import skep.text.Failures;
import skep.text.ImageName;

/// Pulls and builds images into this host's Engine, with the user's `docker` and its logins.
///
/// @param builds those that are also among `pulls` are built only if their pull fails
public record HostWork(
    ComposeApp app, Node node, SortedSet<String> pulls, SortedSet<String> builds) {
  /// Compose's variable for the number of pulls at a time.
  public static final String LIMIT = "COMPOSE_PARALLEL_LIMIT";

  private static final int PULLS_AT_ONCE = 4;

  /// Whose output is shown only if it fails.
  public record Quiet(boolean pulls, boolean builds) {}

  public static HostWork ofAllBuilds(ComposeApp app, Node node) {
    var names = new TreeSet<>(BuildGraph.of(app).builds().keySet());
    return new HostWork(app, node, new TreeSet<>(), names);
  }

  /// @param buildNode the node that the user has chosen for builds
  /// @throws UserError if there is one, and something is to be built
  public void requireNoOther(Optional<String> buildNode) {
    if (buildNode.isPresent() && !builds.isEmpty()) {
      throw UserError.usage(
          "cannot build on %s: %s runs in place, so it uses the images of this host"
              .formatted(buildNode.get(), app.name()),
          "leave out --build-on, and unset SKEP_BUILD_ON; nothing was changed");
    }
  }

  public boolean isEmpty() {
    return pulls.isEmpty() && builds.isEmpty();
  }

  /// The lines of a dry run.
  public List<String> describe() {
    return Stream.concat(
            pulls.stream().map("pull "::concat),
            builds.stream().filter(name -> !pulls.contains(name)).map("build "::concat))
        .map("would %s on this host, and update its services if it has changed"::formatted)
        .toList();
  }

  /// @return by name, the image's id; empty if only the node can get it, as with the swarm's login
  public Map<String, Optional<String>> run(ProjectContext context, Quiet quiet) {
    var ids = new TreeMap<String, Optional<String>>();
    var failures = pull(context, pulls, quiet.pulls());
    var open = new TreeSet<>(builds);
    open.removeIf(name -> pulls.contains(name) && !failures.containsKey(name));
    try (var docker = new DockerCli(context)) {
      for (var failure : failures.entrySet()) {
        var name = failure.getKey();
        var error = "cannot pull %s: %s".formatted(name, failure.getValue());
        if (canNodeGet(context, app.name(), name)) {
          context.warn("note: %s; the node gets it instead".formatted(error));
          ids.put(name, Optional.empty());
          open.remove(name);
        } else if (BuildGraph.of(app).builds().containsKey(name)
            && (open.contains(name) || docker.hasImage(name))) {
          context.warn("warning: " + error);
        } else {
          throw new UserError(
              Exit.FAILED, error, "check its name and your `docker login`; no service was changed");
        }
      }
      build(context, docker, open, !quiet.builds());
      for (var name : Stream.concat(pulls.stream(), open.stream()).toList()) {
        if (!ids.containsKey(name)) {
          ids.put(name, Optional.of(docker.imageId(name)));
        }
      }
      return ids;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private static boolean canNodeGet(ProjectContext context, String stack, String name) {
    return new StackImages(context, stack).has(name)
        || ImageResolver.ofRegistry(context, name, "")
            .filter(found -> !found.digest().isEmpty())
            .isPresent();
  }

  /// @return by name, why a pull has failed
  public static SortedMap<String, String> pull(
      ProjectContext context, Collection<String> names, boolean isQuiet) {
    var failures = new TreeMap<String, String>();
    var limit = context.environment().getOrDefault(LIMIT, "");
    int atOnce = limit.matches("[1-9]\\d{0,8}") ? Integer.parseInt(limit) : PULLS_AT_ONCE;
    try (var docker = new DockerCli(context)) {
      names.stream()
          .gather(
              Gatherers.mapConcurrent(atOnce, name -> Map.entry(name, pull(docker, name, isQuiet))))
          .forEach(each -> each.getValue().ifPresent(why -> failures.put(each.getKey(), why)));
    } catch (IOException | UncheckedIOException e) {
      throw failed(e);
    }
    return failures;
  }

  private static Optional<String> pull(DockerCli docker, String name, boolean isQuiet) {
    if (!docker.isInstalled()) {
      return Optional.of("the docker program is not installed");
    }
    try {
      var arguments = List.of("pull", "--", name);
      var result =
          isQuiet
              ? docker.run(arguments, Map.of(), false)
              : docker.follow(arguments, Map.of(), ImageName.withoutDigest(name) + "  ");
      return result.isOk()
          ? Optional.empty()
          : Optional.of(result.output().lines().reduce("docker pull failed", (_, last) -> last));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void build(
      ProjectContext context, DockerCli docker, SortedSet<String> names, boolean isShown)
      throws IOException {
    if (names.isEmpty()) {
      return;
    }
    var graph = BuildGraph.of(app).wanting(names);
    var platforms = new LinkedHashMap<SharedBuild, String>();
    for (var build : graph.inOrder()) {
      platforms.put(build, ImageBuild.platforms(build, List.of(node)).getFirst());
    }
    try (var localNames = new LocalNames(docker)) {
      // The containerd store drops the image whose name a build takes, although a restart or a
      // rollback needs it. An image that loses its last name to `docker tag` stays as a dangling
      // one.
      var aliases = new TreeMap<String, String>();
      for (var name : names) {
        if (docker.hasImage(name)) {
          aliases.put(name, localNames.alias(name));
        }
      }
      var builder = new ImageBuilder(context, docker, localNames, graph, isShown, true);
      try {
        for (var build : platforms.entrySet()) {
          builder.build(build.getKey(), build.getValue());
        }
      } finally {
        for (var alias : aliases.entrySet()) {
          var _ = docker.run("tag", alias.getKey(), alias.getValue());
        }
      }
    }
  }

  private static UserError failed(Exception e) {
    return new UserError(
        Exit.FAILED, "cannot run docker: " + Failures.message(e), "no service was changed");
  }
}
