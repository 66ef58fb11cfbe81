package skep.project.origin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.common.ReadingProgram;
import skep.common.WorkingDirectory;
import skep.model.RevisionSource;
import skep.model.StackOrigin.OriginLocation;

/// A directory of this machine, with what git says of it.
///
/// @param directory absolute, and through the link by which the user has entered it
/// @param remotes see [GitRemote]; `origin` comes first
/// @param rootCommit empty in a shallow clone, and outside git
/// @param prefix the directory's path within the repository
record Checkout(
    String machine, Path directory, List<String> remotes, String rootCommit, String prefix) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// Git cuts a longer subject. Every service of a release stores it.
  private static final int SUBJECT_COLUMNS = 100;

  /// How a checkout relates to the origin of a stack.
  enum OriginMatch {
    SAME,
    OTHER,
    /// They differ, but may be copies of one project.
    UNCERTAIN
  }

  /// @param real the directory without links
  static Checkout read(Path real, Map<String, String> environment) {
    var machine = ReadingProgram.of(List.of("uname", "-n")).timeout(TIMEOUT).run().stdout().strip();
    var directory = throughLink(real, environment);
    var place = git(real, "rev-parse", "--is-shallow-repository", "--show-prefix");
    if (place.isEmpty()) {
      return new Checkout(machine, directory, List.of(), "", "");
    }
    var remotes = new ArrayList<String>();
    for (var line : git(real, "remote", "-v").orElse("").lines().toList()) {
      var name = GitRemote.name(line.replaceFirst("^\\S+\\t(.*) \\((fetch|push)\\).*", "$1"));
      if (line.contains(" (fetch)") && !name.isEmpty()) {
        remotes.add(line.startsWith("origin\t") ? 0 : remotes.size(), name);
      }
    }
    var lines = place.get().split("\n", 2);
    var root =
        lines[0].equals("true")
            ? ""
            : git(real, "rev-list", "--max-parents=0", "--first-parent", "HEAD", "--").orElse("");
    var prefix = lines.length == 1 ? "" : lines[1].replaceFirst("/$", "");
    return new Checkout(machine, directory, remotes, root, prefix);
  }

  /// The releases behind a link such as `current` are one place.
  private static Path throughLink(Path real, Map<String, String> environment) {
    try {
      var shown = Path.of(environment.getOrDefault(WorkingDirectory.VARIABLE, "/"));
      var path = shown.resolve(shown.toRealPath().relativize(real)).normalize();
      return Files.isSameFile(path, real) ? path : real;
    } catch (IOException | InvalidPathException _) {
      return real;
    }
  }

  /// Empty if git is missing, or fails.
  private static Optional<String> git(Path directory, String... words) {
    var command = new ArrayList<>(List.of("git", "--no-optional-locks"));
    command.addAll(List.of("-c", "core.fsmonitor=false", "-c", "log.showSignature=false"));
    command.addAll(List.of(words));
    var result = ReadingProgram.of(command).in(directory).timeout(TIMEOUT).run();
    return result.isOk() ? Optional.of(result.stdout().stripTrailing()) : Optional.empty();
  }

  /// Identifies this directory on this machine.
  String id() {
    return machine + ":" + directory;
  }

  OriginLocation location() {
    return remotes.isEmpty() && rootCommit.isEmpty()
        ? new OriginLocation("", "", machine, directory.toString())
        : new OriginLocation(remotes.isEmpty() ? "" : remotes.getFirst(), rootCommit, "", prefix);
  }

  /// Asks git for the commit, and for changes in the whole repository.
  ///
  /// @param user who deploys, if the swarm knows them by name
  RevisionSource source(Map<String, String> environment, Supplier<Optional<String>> user) {
    var format = "--format=%%H %%an%%n%%<(%d,trunc)%%s".formatted(SUBJECT_COLUMNS);
    var lines = git(directory, "log", "-1", format).orElse("").split("\n", 2);
    var head = lines[0].split(" ", 2);
    boolean isClean =
        head.length == 2
            && git(directory, "status", "--porcelain").filter(String::isEmpty).isPresent();
    var author =
        isClean
            ? head[1]
            : user.get()
                .or(() -> git(directory, "config", "user.name"))
                .orElse(environment.getOrDefault("USER", System.getProperty("user.name")));
    return new RevisionSource(
        head[0],
        !head[0].isEmpty() && !isClean,
        author,
        false,
        Stream.of(lines).skip(1).findFirst());
  }

  /// A commit is its own ancestor. False if git does not know both, as in a shallow clone.
  boolean isAncestor(String commit, String of) {
    return isCommit(commit)
        && isCommit(of)
        && (commit.equals(of)
            || git(directory, "merge-base", "--is-ancestor", commit, of).isPresent());
  }

  /// Whether `commit` is known not to be an ancestor of `of`. A complete clone has all ancestors of
  /// its commits, so a `commit` that was never fetched is no ancestor. A shallow clone knows the
  /// answer only if `commit` is a descendant of `of`.
  boolean lacks(String commit, String of) {
    return isCommit(commit)
        && isCommit(of)
        && !isAncestor(commit, of)
        && (rootCommit.isEmpty()
            ? isAncestor(of, commit)
            : git(directory, "merge-base", "--is-ancestor", of, of).isPresent());
  }

  private static boolean isCommit(String id) {
    return id.matches("[0-9a-f]{40,64}");
  }

  OriginMatch match(OriginLocation stored) {
    if (!stored.isInGit()) {
      return stored.machine().equals(machine) && isAt(stored.path())
          ? OriginMatch.SAME
          : OriginMatch.UNCERTAIN;
    }
    if (isCloneOf(stored)) {
      return stored.path().equals(prefix) ? OriginMatch.SAME : OriginMatch.OTHER;
    }
    boolean areComparable =
        areBothOnServers(stored) || (!rootCommit.isEmpty() && !stored.rootCommit().isEmpty());
    return areComparable ? OriginMatch.OTHER : OriginMatch.UNCERTAIN;
  }

  /// Projects from one template share their first commit, so it decides only without remotes.
  boolean isCloneOf(OriginLocation stored) {
    if (remotes.contains(stored.repository())) {
      return true;
    }
    return !rootCommit.isEmpty()
        && rootCommit.equals(stored.rootCommit())
        && (!areBothOnServers(stored)
            || GitRemote.path(remotes.getFirst()).equals(GitRemote.path(stored.repository())));
  }

  private boolean areBothOnServers(OriginLocation stored) {
    return GitRemote.isOnServer(stored.repository())
        && GitRemote.isOnServer(location().repository());
  }

  private boolean isAt(String path) {
    try {
      return Files.isSameFile(Path.of(path), directory);
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }
}
