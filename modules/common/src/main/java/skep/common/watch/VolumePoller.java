package skep.common.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.VolumesApi;
import skep.health.OldCopy;
import skep.health.problems.SwarmData;
import skep.health.problems.ViewPart;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopySize;

/// Reads the volumes and pushed images for a [SwarmWatch]. A node walks a volume's files to measure
/// it, so sizes are requested rarely and in the background. Used by one thread.
final class VolumePoller {
  private static final Duration SIZE_INTERVAL = Duration.ofMinutes(5);

  /// While no node has answered for some volume.
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(20);

  private final ApiClient client;
  private final ViewReader reader;
  private final boolean wantsSizes;
  private volatile List<CopySize> sizes = List.of();
  private Instant measuredAt = Instant.EPOCH;
  private List<OldCopy> oldCopies = List.of();

  VolumePoller(ApiClient client, ViewReader reader, boolean wantsSizes) {
    this.reader = reader;
    this.wantsSizes = wantsSizes;
    this.client = client;
  }

  /// Returns nothing if the daemon refuses to list the volumes, so that the view keeps the last
  /// known ones.
  Optional<SwarmData> poll() {
    var data = reader.beginData().get();
    if (reader.unread().containsKey(ViewPart.VOLUMES)) {
      return Optional.empty();
    }
    // Measure again when the old copies change: a new old copy was last measured while a service
    // still wrote to it.
    var found = data.oldCopies();
    if (!found.equals(oldCopies)) {
      oldCopies = found;
      sizes = List.of();
      measuredAt = Instant.EPOCH;
    }
    var volumes = data.volumes().stream().map(volume -> volume.withSizes(sizes)).toList();
    var interval = volumes.stream().allMatch(this::isMeasured) ? SIZE_INTERVAL : RETRY_INTERVAL;
    if (wantsSizes && !volumes.isEmpty() && Instant.now().isAfter(measuredAt.plus(interval))) {
      measuredAt = Instant.now();
      Thread.ofPlatform().daemon(true).name("skep-volume-sizes").start(this::measure);
    }
    return Optional.of(new SwarmData(volumes, data.warnings(), data.images()));
  }

  private boolean isMeasured(VolumeInfo volume) {
    return volume.copies().stream()
            .noneMatch(copy -> copy.exists() && copy.nodeState().equals(CopyInfo.READY))
        || sizes.stream().anyMatch(size -> size.name().equals(volume.name()));
  }

  private void measure() {
    try {
      sizes = VolumesApi.sizes(Optional.empty()).from(client);
    } catch (ApiException | UnreachableException | IllegalArgumentException _) {
      // The last sizes stay; the watch itself reports a lost daemon.
    }
  }
}
