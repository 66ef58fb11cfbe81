package skep.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiException;
import skep.client.DataWarning;
import skep.client.PushedImages;
import skep.client.PushedImages.ImageUse;
import skep.client.UnreachableException;
import skep.model.ModelJson;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.CopySize;
import skep.view.OldCopy;

/// Reads the volumes and pushed images for a [SwarmWatch]. A node walks a volume's files to measure
/// it, so sizes are requested rarely and in the background. Used by one thread.
final class VolumePoller {
  private static final Duration SIZE_INTERVAL = Duration.ofMinutes(5);

  /// While no node has answered for some volume.
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(20);

  private final ApiClient client;
  private final boolean wantsSizes;
  private volatile List<CopySize> sizes = List.of();
  private Instant measuredAt = Instant.EPOCH;
  private List<OldCopy> oldCopies = List.of();

  VolumePoller(ApiClient client, boolean wantsSizes) {
    this.wantsSizes = wantsSizes;
    this.client = client;
  }

  /// Empty if the daemon refuses, or is of a version without volumes.
  Optional<SwarmData> poll() {
    var all = client.begin("/skep/volumes?files=1");
    var warnings = client.begin("/skep/data-warnings");
    var images = client.begin(PushedImages.PATH);
    try {
      var read = list(VolumeInfo.class, all);
      // A copy that has just become old was last measured while a service still wrote to it.
      var found = new SwarmData(read, List.of()).oldCopies();
      if (!found.equals(oldCopies)) {
        oldCopies = found;
        sizes = List.of();
        measuredAt = Instant.EPOCH;
      }
      var volumes = read.stream().map(volume -> volume.withSizes(sizes)).toList();
      var interval = volumes.stream().allMatch(this::isMeasured) ? SIZE_INTERVAL : RETRY_INTERVAL;
      if (wantsSizes && !volumes.isEmpty() && Instant.now().isAfter(measuredAt.plus(interval))) {
        measuredAt = Instant.now();
        Thread.ofPlatform().daemon(true).name("skep-volume-sizes").start(this::measure);
      }
      return Optional.of(new SwarmData(volumes, list(DataWarning.class, warnings), images(images)));
    } catch (ApiException _) {
      return Optional.empty();
    }
  }

  /// None from a daemon of a version without pushed images.
  private static List<ImageUse> images(Supplier<ApiAnswer> response) {
    try {
      return list(ImageUse.class, response);
    } catch (ApiException e) {
      if (e.status() != 404) {
        throw e;
      }
      return List.of();
    }
  }

  private boolean isMeasured(VolumeInfo volume) {
    return volume.copies().stream()
            .noneMatch(copy -> copy.exists() && copy.nodeState().equals(CopyInfo.READY))
        || sizes.stream().anyMatch(size -> size.name().equals(volume.name()));
  }

  private void measure() {
    try {
      sizes = list(CopySize.class, client.begin("/skep/volume-sizes"));
    } catch (ApiException | UnreachableException | IllegalArgumentException _) {
      // The last sizes stay; the watch itself reports a lost daemon.
    }
  }

  private static <T> List<T> list(Class<T> type, Supplier<ApiAnswer> response) {
    return ModelJson.readList(type, response.get().bytes());
  }
}
