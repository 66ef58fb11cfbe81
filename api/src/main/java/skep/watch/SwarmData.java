package skep.watch;

import java.util.List;
import java.util.Optional;
import skep.client.DataWarning;
import skep.model.VolumeInfo;

/// The swarm's volumes, and warnings of data that has no home.
public record SwarmData(List<VolumeInfo> volumes, List<DataWarning> warnings) {
  public static final SwarmData NONE = new SwarmData(List.of(), List.of());

  public SwarmData {
    volumes = List.copyOf(volumes);
    warnings = List.copyOf(warnings);
  }

  public Optional<VolumeInfo> volume(String name) {
    return volumes.stream().filter(volume -> volume.name().equals(name)).findFirst();
  }

  public List<VolumeInfo> volumesOf(String service) {
    return volumes.stream().filter(volume -> volume.services().contains(service)).toList();
  }
}
