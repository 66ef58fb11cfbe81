package skep.project.origin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.common.ManagersApi;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.UserDirectories;
import skep.common.UserError.FileTrouble;
import skep.text.Hashes;

/// Remembers on this machine to which swarm a directory last deployed a stack.
///
/// @param file empty for a user without a home directory
public record LastSwarm(Optional<Path> file) {
  /// @param name for people
  public record NamedSwarm(String id, String name) {
    static NamedSwarm of(PlanContext context) {
      var status = context.get(ManagersApi.status());
      var title = context.title();
      var id = status.clusterId();
      return new NamedSwarm(
          id,
          "swarm %s (ID %s)"
              .formatted(
                  title.isEmpty() ? "of " + status.source() : title,
                  id.substring(0, Math.min(12, id.length()))));
    }
  }

  static LastSwarm of(Path directory, String stack, Map<String, String> environment) {
    var places = UserDirectories.of(environment);
    var name = Hashes.sha256Hex(directory + "\0" + stack).substring(0, 32);
    return new LastSwarm(
        Optional.of(places.state().resolve("projects").resolve(name))
            .filter(_ -> environment.containsKey("HOME") && Files.isDirectory(places.home())));
  }

  Optional<NamedSwarm> read() {
    try {
      var lines = file.isEmpty() ? List.<String>of() : Files.readAllLines(file.get());
      return lines.size() == 2
          ? Optional.of(new NamedSwarm(lines.getFirst(), lines.getLast()))
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty(); // never deployed from here
    }
  }

  /// A failure is only a warning, because the deployment is made.
  public void write(ProjectContext context, NamedSwarm swarm) {
    try {
      if (file.isPresent() && !read().equals(Optional.of(swarm))) {
        Directories.createPrivate(file.get().resolveSibling(".").normalize());
        AtomicFile.at(file.get()).concurrent().write(swarm.id() + "\n" + swarm.name() + "\n");
      }
    } catch (IOException e) {
      context.warn("warning: cannot remember the swarm of this project: " + FileTrouble.reason(e));
    }
  }
}
