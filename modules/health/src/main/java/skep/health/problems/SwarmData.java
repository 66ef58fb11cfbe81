package skep.health.problems;

import java.util.List;
import java.util.Optional;
import skep.health.OldCopy;
import skep.protocol.DataWarning;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.model.VolumeInfo;

/// The swarm's volumes, warnings of data that has no home, and the images that only its nodes have.
public record SwarmData(
    List<VolumeInfo> volumes, List<DataWarning> warnings, List<ImageUse> images) {
  public static final SwarmData NONE = new SwarmData(List.of(), List.of(), List.of());

  public SwarmData {
    volumes = List.copyOf(volumes);
    warnings = List.copyOf(warnings);
    images = List.copyOf(images);
  }

  /// Returns the old copies of all volumes, by volume.
  public List<OldCopy> oldCopies() {
    return volumes.stream().flatMap(volume -> OldCopy.of(volume).stream()).toList();
  }

  public Optional<VolumeInfo> volume(String name) {
    return volumes.stream().filter(volume -> volume.name().equals(name)).findFirst();
  }

  public List<VolumeInfo> volumesOf(String service) {
    return volumes.stream().filter(volume -> volume.services().contains(service)).toList();
  }
}
