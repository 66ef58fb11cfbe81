package skep.core.volumes;

import java.util.List;
import java.util.Optional;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.spec.ProjectMount;
import skep.text.Value;

/// A mount as its type defines it. The leader's check, the transfers and the node all read mounts
/// through this, so a source or options of another type have no effect anywhere.
public sealed interface TypedMount {

  /// The mount without the source and the options that its type does not have.
  Mount mount();

  /// The host path without which no container may be created or started.
  default Optional<String> requiredPath() {
    return this instanceof HostBind(var bind)
            && !bind.bindOptions().get("CreateMountpoint").isTrue()
        ? Optional.of(bind.source())
        : ProjectMount.requiredPath(mount());
  }

  /// A path of the host.
  record HostBind(Mount mount) implements TypedMount {}

  /// Read-only project files, which the node unpacks.
  ///
  /// @param tree the id of the files
  /// @param path inside them; empty: all
  record TreeBind(Mount mount, String tree, String path) implements TypedMount {}

  /// A named or anonymous volume.
  record VolumeMount(Mount mount) implements TypedMount {}

  /// A volume that the node creates for a path of a project, or for a directory of the host.
  record ProjectVolumeMount(Mount mount, ProjectMount project) implements TypedMount {}

  record TmpfsMount(Mount mount) implements TypedMount {}

  record ImageMount(Mount mount) implements TypedMount {}

  /// No node creates a container with it.
  record UnknownMount(Mount mount) implements TypedMount {}

  static List<TypedMount> of(ContainerSpec container) {
    return container.mounts().stream().map(TypedMount::of).toList();
  }

  static TypedMount of(Mount given) {
    var type = given.type();
    var none = Value.nothing();
    var mount =
        new Mount(
            type,
            type.equals("tmpfs") ? "" : given.source(),
            given.target(),
            given.readOnly(),
            type.equals("volume") ? given.volumeOptions() : none,
            type.equals("bind") ? given.bindOptions() : none,
            type.equals("tmpfs") ? given.tmpfsOptions() : none,
            type.equals("image") ? given.imageOptions() : none);
    return switch (type) {
      case "bind" ->
          ProjectMount.shippedTree(mount)
              .<TypedMount>map(tree -> new TreeBind(mount, tree, pathIn(tree, mount)))
              .orElseGet(() -> new HostBind(mount));
      case "volume" ->
          ProjectMount.of(mount)
              .<TypedMount>map(project -> new ProjectVolumeMount(mount, project))
              .orElseGet(() -> new VolumeMount(mount));
      case "tmpfs" -> new TmpfsMount(mount);
      case "image" -> new ImageMount(mount);
      default -> new UnknownMount(mount);
    };
  }

  private static String pathIn(String tree, Mount mount) {
    var path = ProjectMount.shippedPath(mount).orElseThrow();
    return path.substring(tree.length()).replaceFirst("^/+", "");
  }

  /// Why the leader does not accept the mount: it has something that its type would ignore.
  static Optional<String> fault(Mount given) {
    var type = Limits.shortened(given.type());
    var typed = of(given);
    if (typed instanceof UnknownMount) {
      return Optional.of(
          "unknown mount type \"%s\" (valid: bind, volume, tmpfs, image)".formatted(type));
    }
    if (!typed.mount().source().equals(given.source())) {
      return Optional.of("a mount of type %s must not have a Source".formatted(type));
    }
    var names = List.of("VolumeOptions", "BindOptions", "TmpfsOptions", "ImageOptions");
    var asked = given.options().toList();
    var kept = typed.mount().options().toList();
    for (int i = 0; i < names.size(); i++) {
      if (isSet(asked.get(i)) && !kept.get(i).isPresent()) {
        return Optional.of("a mount of type %s must not have %s".formatted(type, names.get(i)));
      }
    }
    return Optional.empty();
  }

  /// Clients send empty objects, false and 0 for what nobody has set.
  static boolean isSet(Value value) {
    return value instanceof Value.Fields(var fields)
        ? fields.values().stream().anyMatch(TypedMount::isSet)
        : value.isTrue();
  }
}
