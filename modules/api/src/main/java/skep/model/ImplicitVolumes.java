package skep.model;

import io.avaje.jsonb.Json;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;

/// The volumes that skep mounts for a service although its spec does not name them. Each keeps the
/// data of an image's `VOLUME`, of an anonymous volume, or of a bind mount of a local directory.
///
/// @param mounts one for each path in the container that a node has reported so far
@Json
public record ImplicitVolumes(@Json.Property("Mounts") List<KeptMount> mounts) {
  public static final ImplicitVolumes NONE = new ImplicitVolumes(List.of());

  public ImplicitVolumes {
    mounts = Fields.list(mounts);
  }

  /// The volume for one path in the container.
  ///
  /// @param directory the host directory, if the volume takes the place of a bind mount
  @Json
  public record KeptMount(
      @Json.Property("Volume") Mount volume,
      @Json.Property("Directory") Optional<String> directory) {

    public KeptMount {
      volume = Fields.need(volume, "Volume");
      directory = Fields.option(directory);
    }

    private boolean isAt(Mount mount) {
      return normalized(volume.target()).equals(normalized(mount.target()));
    }

    /// Returns the mount to use for `given`, which the spec has at the same path.
    private Mount replacing(Mount given) {
      if (directory.isEmpty()) {
        return isAnonymous(given) ? given.withSource(volume.source()) : given;
      }
      return isPlainBind(given) && directory.get().equals(normalized(given.source()))
          ? volume
          : given;
    }
  }

  /// Returns `template` with the volumes. Any other mount of the template hides a volume.
  public TaskSpec appliedTo(TaskSpec template) {
    if (mounts.isEmpty()) {
      return template;
    }
    var all = new ArrayList<>(template.containerSpec().mounts());
    for (var kept : mounts) {
      all.replaceAll(given -> kept.isAt(given) ? kept.replacing(given) : given);
      if (kept.directory().isEmpty() && all.stream().noneMatch(kept::isAt)) {
        all.add(kept.volume());
      }
    }
    return template.withContainerSpec(template.containerSpec().withMounts(all));
  }

  /// Returns these volumes and `added`, which replace earlier volumes at their paths.
  public ImplicitVolumes plus(List<KeptMount> added) {
    var others = mounts.stream().filter(old -> added.stream().noneMatch(it -> it.isAt(old.volume)));
    return new ImplicitVolumes(Stream.concat(others, added.stream()).toList());
  }

  /// Returns only the volumes that do not stand for a host directory.
  public ImplicitVolumes withoutDirectories() {
    return new ImplicitVolumes(mounts.stream().filter(kept -> kept.directory().isEmpty()).toList());
  }

  /// Returns only the volumes that `task` mounts.
  ImplicitVolumes usedBy(Task task) {
    var own = task.spec().containerSpec().mounts();
    return new ImplicitVolumes(
        mounts.stream()
            .filter(kept ->
                own.stream()
                    .anyMatch(it -> kept.isAt(it) && it.source().equals(kept.volume.source())))
            .toList());
  }

  /// Whether the mount is a writable volume without a name.
  public static boolean isAnonymous(Mount mount) {
    return mount.type().equals("volume") && mount.source().isEmpty() && !mount.readOnly();
  }

  /// Whether the mount is a writable bind without options that a volume could not reproduce.
  public static boolean isPlainBind(Mount mount) {
    var options = mount.bindOptions();
    return mount.type().equals("bind")
        && !mount.readOnly()
        && List.of("", "private", "rprivate").contains(options.get("Propagation").text())
        && !options.get("NonRecursive").isTrue();
  }

  /// Returns the path as an absolute one, without `.`, `..` and surplus slashes.
  public static String normalized(String path) {
    var parts = new ArrayDeque<String>();
    for (var part : path.split("/", -1)) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.addLast(part);
      }
    }
    return "/" + String.join("/", parts);
  }
}
