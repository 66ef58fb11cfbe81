package skep.project.files;

import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import skep.common.ReadingProgram;
import skep.common.UserError;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.Utf8Paths;

/// What git tracks in a directory.
///
/// @param paths relative to it, with their directories, in composed Unicode
/// @param problem why git cannot tell; `paths` is empty then
public record GitFiles(Set<String> paths, Optional<String> problem) {
  static final GitFiles NONE = new GitFiles(Set.of(), Optional.empty());

  /// On macOS git reports names in composed Unicode, and the disk has them as they were written.
  public boolean tracks(String path) {
    return paths.contains(composed(path));
  }

  /// Returns a test for paths in `directory` that git does not track. Git runs at the first test.
  /// If git cannot list the files, as outside a repository, no path counts as untracked.
  public static Predicate<String> untrackedIn(Path directory) {
    var known = new ArrayList<GitFiles>();
    return path -> {
      if (known.isEmpty()) {
        known.add(in(directory));
      }
      return known.getFirst().problem.isEmpty() && !known.getFirst().tracks(path);
    };
  }

  private static String composed(String text) {
    return Normalizer.normalize(text, Normalizer.Form.NFC);
  }

  /// @param directory need not exist
  public static GitFiles in(Path directory) {
    // A process gets its directory in the locale's charset, so git starts where that cannot fail.
    var start = directory;
    while (!Files.isDirectory(start)
        || !Files.isReadable(start)
        || !start.toString().equals(Utf8Paths.text(start))) {
      start = Objects.requireNonNull(start.getParent());
    }
    var prefix = start.equals(directory) ? "" : Utf8Paths.text(start.relativize(directory)) + "/";
    var command =
        List.of("git", "-c", "core.fsmonitor=false", "ls-files", "-z", "--recurse-submodules");
    var git = ReadingProgram.of(command).in(start).timeout(Duration.ofMinutes(5)).run();
    return switch (git.ending()) {
      case EXITED ->
          git.isOk()
              ? tracked(composed(git.stdout()), composed(prefix))
              : unknown(
                  git.stderr().contains("not a git repository")
                      ? "it is in no git repository"
                      : "git says: " + git.why());
      case NOT_RUN -> unknown("git is not installed");
      case TIMED_OUT -> unknown(git.why());
      case INTERRUPTED -> throw UserError.interrupted("interrupted", "nothing was changed");
    };
  }

  private static GitFiles tracked(String listing, String prefix) {
    var paths = new HashSet<String>();
    for (var file : listing.split("\0", -1)) {
      var path = file.startsWith(prefix) ? file.substring(prefix.length()) : "";
      while (!path.isEmpty() && paths.add(path)) {
        path = FileTree.parent(path);
      }
    }
    return new GitFiles(paths, Optional.empty());
  }

  private static GitFiles unknown(String problem) {
    return new GitFiles(Set.of(), Optional.of(problem));
  }
}
