package skep.core.volumes;

import java.util.Optional;
import skep.spec.ProjectVolume;

/// The volumes that stand for the writable directories of projects that run in place, such as
/// `in-place--srv--shop--db`. They give the directories backups and a home. No container mounts
/// them: it gets a plain bind mount, so the directory may be deleted and replaced as under Compose.
public final class InPlaceVolumes {
  private static final String PREFIX = ProjectVolume.IN_PLACE_PREFIX;
  private static final String OF_HOST = "host--";

  private InPlaceVolumes() {}

  /// @param directory absolute, and not the root
  public static String name(String directory) {
    return PREFIX + new ProjectVolume(directory, false).name("").substring(OF_HOST.length());
  }

  /// The inverse of [#name].
  public static Optional<String> directory(String volume) {
    return volume.startsWith(PREFIX)
        ? ProjectVolume.parse("", OF_HOST + volume.substring(PREFIX.length()))
            .map(ProjectVolume::path)
        : Optional.empty();
  }

  /// The host directory for which a volume stands, in place or in a copied project.
  public static Optional<String> hostDirectory(String volume) {
    return directory(volume)
        .or(() ->
            ProjectVolume.parse("", volume)
                .filter(ProjectVolume::isOnHost)
                .map(ProjectVolume::path));
  }

  /// Whether the name stands for a path of a project in place.
  public static boolean isOne(String volume) {
    return directory(volume).isPresent();
  }
}
