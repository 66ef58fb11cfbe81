package skep.project.files;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.project.files.ServiceMounts.BindMount;
import skep.protocol.tree.Utf8Paths;

/// Decides which volume holds each path, so that all mounts of a path see the same files. Pure.
///
/// The outermost writable path gets a volume, and paths inside it are parts of that volume. A
/// volume that exists keeps its path: data does not move when a mount is added above or below it.
final class MountLayout {
  private final NavigableSet<Path> writable;
  private final NavigableSet<Path> roots = new TreeSet<>();

  /// A part of a volume, mounted in a container.
  ///
  /// @param root the path that the volume stands for
  /// @param source the root, or a path below it
  record VolumePart(BindMount bind, Path root, Path source, Path target) {
    String subpath() {
      return Utf8Paths.text(root.relativize(source));
    }
  }

  /// @param writable sources of writable mounts, absolute
  /// @param existing paths that have a volume
  MountLayout(Collection<Path> writable, Collection<Path> existing) {
    this.writable = new TreeSet<>(writable);
    for (var path : this.writable) {
      roots.add(
          above(existing, path)
              .max(Comparator.naturalOrder())
              .or(() -> above(writable, path).min(Comparator.naturalOrder()))
              .orElse(path));
      existing.stream().filter(each -> each.startsWith(path)).forEach(roots::add);
    }
  }

  private static Stream<Path> above(Collection<Path> paths, Path path) {
    return paths.stream().filter(path::startsWith);
  }

  /// The path whose volume holds `path`; empty if no service can write it.
  Optional<Path> rootOf(Path path) {
    return above(writable, path)
        .findAny()
        .flatMap(_ -> above(roots, path).max(Comparator.naturalOrder()));
  }

  /// The volume mounts that replace or complete a bind mount: its own, if its source is in a
  /// volume, and one for each path inside it that lies in another volume.
  List<VolumePart> parts(BindMount bind, Path source) {
    var parts = new ArrayList<VolumePart>();
    rootOf(source).ifPresent(root -> parts.add(new VolumePart(bind, root, source, bind.target())));
    var inner = new TreeSet<>(writable);
    inner.addAll(roots);
    for (var path : inner) {
      var root = rootOf(path);
      if (path.startsWith(source)
          && !path.equals(source)
          && root.isPresent()
          && !root.equals(rootOf(path.resolve("..").normalize()))) {
        var target = bind.target().resolve(source.relativize(path));
        if (!bind.service().hides(bind, target)) {
          parts.add(new VolumePart(bind, root.get(), path, target));
        }
      }
    }
    return parts;
  }
}
