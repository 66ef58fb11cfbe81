package skep.shell.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import skep.shell.kit.UserError;
import skep.tree.FileTree;
import skep.tree.Utf8Paths;

/// What git tracks in a directory.
///
/// @param paths relative to it, with their directories
/// @param problem why git cannot tell; `paths` is empty then
record GitFiles(Set<String> paths, Optional<String> problem) {
  static final GitFiles NONE = new GitFiles(Set.of(), Optional.empty());

  /// @param directory need not exist
  static GitFiles in(Path directory) {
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
    try {
      var process =
          new ProcessBuilder(command).directory(start.toFile()).redirectErrorStream(true).start();
      process.getOutputStream().close();
      var output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.waitFor() != 0) {
        return unknown(
            output.contains("not a git repository")
                ? "it is in no git repository"
                : "git says: " + output.lines().findFirst().orElse("nothing"));
      }
      var paths = new HashSet<String>();
      for (var file : output.split("\0", -1)) {
        var path = file.startsWith(prefix) ? file.substring(prefix.length()) : "";
        while (!path.isEmpty() && paths.add(path)) {
          path = FileTree.parent(path);
        }
      }
      return new GitFiles(paths, Optional.empty());
    } catch (IOException e) {
      return unknown("git is not installed");
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
  }

  private static GitFiles unknown(String problem) {
    return new GitFiles(Set.of(), Optional.of(problem));
  }
}
