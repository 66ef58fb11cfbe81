package skep.project.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.ComposeProject;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.compose.ProjectOptions.StoredVariables;

/// A project whose directory the shell has entered through a link. For Compose, `..` is then the
/// parent of the link, as in `current/../shared`.
final class LinkedDirectory {
  private static final Pattern UPWARD = Pattern.compile("(?<![\\w./])\\.\\.(?:/[\\w.@+-]+)+");

  private LinkedDirectory() {}

  /// The options with `$PWD` as their directory, if that is another path to it.
  static Optional<ProjectOptions> options(ProjectOptions real) {
    var source = real.source();
    var shown = source.environment().getOrDefault(WorkingDirectory.VARIABLE, "");
    return shown.startsWith("/")
            && !shown.equals(source.directory())
            && isSame(shown, source.directory())
        ? Optional.of(with(real, Path.of(shown).normalize().toString(), source.files()))
        : Optional.empty();
  }

  /// The same, if the files have a path that only the link leads to. Other projects keep the real
  /// directory, which decides whether an absolute mount is a project file or data on a node.
  static Optional<ProjectOptions> ifNeeded(ProjectOptions real) {
    return options(real).filter(linked -> isNeeded(real, linked));
  }

  private static boolean isNeeded(ProjectOptions real, ProjectOptions linked) {
    var byLink = ComposeApp.directory(linked).orElse("");
    var byPath = ComposeApp.directory(real).orElse("");
    return !byLink.isEmpty()
        && !byPath.isEmpty()
        && isSame(byLink, byPath)
        && upwardPaths(linked).stream()
            .anyMatch(path -> exists(byLink, path) && !exists(byPath, path));
  }

  /// From the texts, because a reading fails for the very files that it does not find.
  private static Set<String> upwardPaths(ProjectOptions options) {
    var source = options.source();
    var paths = new TreeSet<String>();
    ComposeProject.Files noting =
        path -> {
          var bytes = source.files().read(path);
          bytes.stream()
              .flatMap(content -> UPWARD.matcher(new String(content, UTF_8)).results())
              .map(MatchResult::group)
              .forEach(paths::add);
          return bytes;
        };
    var _ =
        ComposeConfig.readLeniently(
            with(options, source.directory(), noting).withStored(StoredVariables.NONE));
    return paths;
  }

  private static ProjectOptions with(
      ProjectOptions options, String directory, ComposeProject.Files files) {
    var source = options.source();
    return options.withSource(
        new Source(
            source.composeFiles(), directory, source.environment(), source.profiles(), files));
  }

  private static boolean exists(String directory, String path) {
    return Files.exists(Path.of(directory, path).normalize());
  }

  static boolean isSame(String one, String other) {
    try {
      return Files.isSameFile(Path.of(one), Path.of(other));
    } catch (IOException | InvalidPathException _) {
      return false; // $PWD is outdated, or the link leads into the project.
    }
  }
}
