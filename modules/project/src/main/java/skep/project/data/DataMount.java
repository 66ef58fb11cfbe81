package skep.project.data;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.Volume.Storage;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.text.ImageName;

/// A local volume at a path of a service.
///
/// @param service its name in the swarm
/// @param target empty if it is not known
/// @param source the volume's name, which may contain the slot's template
/// @param subpath the mounted part of a directory's volume
/// @param image without tag and digest; empty if it is not known
@RecordBuilder
public record DataMount(String service, String target, String source, String subpath, String image)
    implements DataMountBuilder.With {
  static final String SLOT = "{{.Task.Slot}}";

  private static final String NUMBER = "([1-9]\\d*)";
  private static final Pattern ANONYMOUS = Pattern.compile(".*-[0-9a-f]{8}\\.(\\d+|\\{\\{.*)");

  public DataMount {
    target = target.replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
    image = repository(image);
  }

  static String repository(String image) {
    return ImageName.repository(image).replaceFirst("^docker.io/(library/)?", "");
  }

  /// Empty for other mounts, for scratch and shared volumes, and for a directory of the host.
  public static Optional<DataMount> of(String service, String image, Mount mount) {
    var project = ProjectMount.of(mount);
    if (!DataMounts.isNamedVolume(mount)
        || DataMounts.spec(mount).storage() != Storage.LOCAL
        || mount.source().replace(SLOT, "").contains("{{")
        || project.filter(ProjectMount::isHostDirectory).isPresent()) {
      return Optional.empty();
    }
    var subpath = project.map(ProjectMount::subpath).orElse("");
    return Optional.of(new DataMount(service, mount.target(), mount.source(), subpath, image));
  }

  static List<DataMount> of(Service service) {
    var container = service.spec().taskTemplate().containerSpec();
    return container.mounts().stream()
        .flatMap(mount -> of(service.name(), container.image(), mount).stream())
        .toList();
  }

  /// A mount of which only the service is known.
  static DataMount somewhere(String service, String volume) {
    var source =
        ANONYMOUS.matcher(volume).matches() ? volume.replaceFirst("\\d+$", "") + SLOT : volume;
    return new DataMount(service, "", source, "", "");
  }

  /// The slot for which `source` is `volume`; empty text if they are equal.
  static Optional<String> slot(String source, String volume) {
    if (source.equals(volume) || !source.contains(SLOT)) {
      return Optional.of("").filter(_ -> source.equals(volume));
    }
    var match =
        Pattern.compile(Pattern.quote(source).replace(SLOT, "\\E" + NUMBER + "\\Q"))
            .matcher(volume);
    return match.matches() ? Optional.of(match.group(1)) : Optional.empty();
  }

  boolean mounts(String volume) {
    return slot(source, volume).isPresent();
  }

  public boolean overlaps(String otherSource) {
    return mounts(otherSource) || slot(otherSource, source).isPresent();
  }

  boolean isAnonymous() {
    return ANONYMOUS.matcher(source).matches();
  }

  /// Whether the mount is known to be at this path; the name of an anonymous volume tells.
  boolean isAt(String path) {
    return target.isEmpty()
        ? source.equals(DataMounts.anonymousVolume(service, path))
        : target.equals(path);
  }

  boolean mayBeAt(String path) {
    return isAt(path) || (target.isEmpty() && !isAnonymous());
  }

  boolean hasPlaceOf(DataMount other) {
    return service.equals(other.service) && isAt(other.target);
  }

  static String shown(String source) {
    return source.replace(SLOT, "SLOT");
  }
}
