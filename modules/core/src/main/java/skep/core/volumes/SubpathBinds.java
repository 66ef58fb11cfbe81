package skep.core.volumes;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.model.Node;

/// Engines before 26 cannot mount a part of a volume, so a node gives them a bind mount below the
/// volume's directory. They follow links in its path on the host, at each start and each `cp`. So
/// whoever can replace a directory of that path can reach any file of the host.
public final class SubpathBinds {
  /// The first Engine that mounts a part of a volume itself.
  public static final int NATIVE_SINCE = 26;

  private SubpathBinds() {}

  /// True also for an unknown version.
  public static boolean areUsedBy(String engineVersion) {
    var major = engineVersion.replaceFirst("(?s)\\D.*", "");
    return !major.matches("\\d{1,9}") || Integer.parseInt(major) < NATIVE_SINCE;
  }

  /// The embedded engine mounts nothing.
  public static boolean areUsedOn(Node node) {
    var version = node.description().engine().engineVersion();
    return !version.startsWith("embedded-") && areUsedBy(version);
  }

  /// The names that lead from the volume's root to the part that such an Engine mounts. It ignores
  /// Docker's own `Subpath`.
  public static List<String> path(TypedMount mount) {
    return mount instanceof ProjectVolumeMount(_, var project) && !project.isHostDirectory()
        ? Stream.of(project.subpath().split("/", -1))
            .filter(name -> !name.isEmpty() && !name.equals("."))
            .toList()
        : List.of();
  }

  /// The path that a container with `writer` can replace, if it is that of `part`. Both mount the
  /// same volume.
  public static Optional<String> replaceable(TypedMount part, TypedMount writer) {
    var inner = path(part);
    var outer = path(writer);
    return !writer.mount().readOnly()
            && outer.size() < inner.size()
            && inner.subList(0, outer.size()).equals(outer)
        ? Optional.of(String.join("/", inner))
        : Optional.empty();
  }
}
