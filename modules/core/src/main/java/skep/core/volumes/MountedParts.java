package skep.core.volumes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.model.MountedPart;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;

/// Finds the parts of a backup's volumes that services mount by themselves, in copied projects and
/// in place. Only the node can tell which of them are files.
public record MountedParts(Service service, List<String> volumes) {

  public static List<MountedPart> of(VolumeFacts facts, BackupSource source) {
    var state = facts.state();
    var users = source.volumes().stream().flatMap(it -> facts.usersIncludingStopped(it).stream());
    var onNode =
        state.tasksOfNode(source.nodeId()).values().stream()
            .flatMap(task -> state.service(task.serviceId()).stream());
    return Stream.concat(users, onNode)
        .distinct()
        .flatMap(service -> new MountedParts(service, source.volumes()).all().stream())
        .distinct()
        .toList();
  }

  private List<MountedPart> all() {
    var excluded = ProjectBackup.exclusions(service.labels());
    var parts = new ArrayList<MountedPart>();
    for (var mount : mounts()) {
      for (var volume : volumes) {
        var subpath = subpath(mount, volume).orElse("");
        if (!subpath.isEmpty() && Collections.disjoint(excluded, ProjectBackup.namesOf(mount))) {
          parts.add(new MountedPart(volume, subpath, shown(mount, subpath), isAlone(mount)));
        }
      }
    }
    return parts;
  }

  private List<Mount> mounts() {
    return service.taskSpec().containerSpec().mounts();
  }

  /// Where the volume has what the service writes to the mount; an empty text for all of it.
  private Optional<String> subpath(Mount mount, String volume) {
    if (mount.readOnly()) {
      return Optional.empty();
    }
    if (DataMounts.isNamedVolume(mount)) {
      return mount.source().equals(volume) ? Optional.of(subpath(mount)) : Optional.empty();
    }
    return InPlaceVolumes.hostDirectory(volume)
        .flatMap(directory -> ProjectBackup.pathIn(directory, mount, service.labels()));
  }

  /// The part of its volume that a mount shows; empty for all of it.
  static String subpath(Mount mount) {
    return ProjectMount.of(mount)
        .map(ProjectMount::subpath)
        .orElse(mount.volumeOptions().get("Subpath").text());
  }

  private boolean isAlone(Mount mount) {
    return mounts().stream()
        .filter(outer -> !outer.equals(mount))
        .filter(outer -> DataMounts.isWithin(mount.target(), outer.target().replaceFirst("/$", "")))
        .max(Comparator.comparingInt(outer -> outer.target().length()))
        .filter(outer -> volumes.stream().anyMatch(volume -> subpath(outer, volume).isPresent()))
        .isEmpty();
  }

  private static String shown(Mount mount, String subpath) {
    var root = ProjectMount.of(mount).map(ProjectMount::path).orElse(mount.source());
    return !DataMounts.isNamedVolume(mount) || ProjectVolume.isOfFile(mount.source())
        ? root
        : root + "/" + subpath;
  }
}
