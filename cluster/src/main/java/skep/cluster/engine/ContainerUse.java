package skep.cluster.engine;

import java.time.Duration;
import java.util.Optional;
import skep.model.ContainerSpec.HealthConfig;

/// Whether somebody works in a container, with `exec` or `cp`.
///
/// @param idle time since the last known use, zero during one; empty if none is known
/// @param check the container's health check, which may be its image's; empty if not known
public record ContainerUse(Optional<Duration> idle, Optional<HealthConfig> check) {
  public static final ContainerUse NONE = new ContainerUse(Optional.empty(), Optional.empty());
}
