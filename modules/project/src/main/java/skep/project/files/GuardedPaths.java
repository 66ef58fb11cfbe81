package skep.project.files;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.Node;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.Utf8Paths;

/// The paths that a project mounts with `create_host_path: false`. A guard holds for every mount at
/// or below its path, because any of them could create the path for the guarded service.
///
/// @param paths absolute
public record GuardedPaths(List<Path> paths) {

  static GuardedPaths of(ComposeApp app) {
    var project = Utf8Paths.of(app.directory());
    return new GuardedPaths(
        app.mounts().guardedPaths().stream()
            .map(path -> project.resolve(Utf8Paths.of(path)).normalize())
            .toList());
  }

  GuardedPaths map(UnaryOperator<Path> change) {
    return new GuardedPaths(paths.stream().map(change).toList());
  }

  /// The innermost guarded path that contains `source`. A system path such as `/` guards only
  /// itself.
  Optional<Path> covering(Path source) {
    return paths.stream()
        .filter(
            path -> HostMounts.isSystemPath(path) ? source.equals(path) : source.startsWith(path))
        .max(Comparator.comparingInt(Path::getNameCount));
  }

  /// The volume mount of a host directory, with the path that its node has to check.
  MountJson guard(MountJson mount, Path source) {
    return covering(source).map(mount::requiring).orElse(mount);
  }

  /// @throws UserError if this machine lacks the path that guards `source`
  void requireHere(LocalFiles local, Path source) {
    var absent = covering(source).filter(local::isMissing);
    if (absent.isPresent()) {
      throw missing(Utf8Paths.text(absent.get()), "this machine");
    }
  }

  /// @throws UserError unless the node says that it has the guarded path
  public static void requireOn(ProjectContext context, Node node, String path) {
    var sources = new NodeReader(context).sources(List.of(path), List.of()).get(node.id());
    if (sources == null || sources.at(path).filter(found -> found.exists()).isEmpty()) {
      throw missing(path, node.name());
    }
  }

  static UserError missing(String path, String place) {
    return new UserError(
        Exit.CONFLICT,
        "%s was not found on %s, and has `create_host_path: false`".formatted(path, place),
        "mount its disk, or create it; nothing was changed");
  }
}
